package mon

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"

	"github.com/quorate/quorate/pkg/sys/bounded"
)

// called is a program in a script, by its path.
var called = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile("(?:^|[\\s;&|(`])((?:/[\\w.-]+)*/s?bin/([\\w.-]+))") })

// calls says, before the alert is wanted, that a script calls programs where nothing is
// which are installed elsewhere. It takes what find returns.
func (d *Daemon) calls(script string, err error) {
	if err != nil {
		return
	}
	self, err := os.Executable()
	if err != nil {
		return
	}
	for _, move := range moved(script, filepath.Dir(self)) {
		if !d.missing[move[0]] {
			d.missing[move[0]] = true
			d.Log(fmt.Sprintf("ERROR: alert %s calls %s, where nothing is: ln -s %s %s", script, move[0], move[1], move[0]))
		}
	}
}

// moved lists what a script calls by a path where nothing is, each with the place of the
// program of that name in bin. What is not a script calls nothing.
func moved(script, bin string) (out [][2]string) {
	b, err := bounded.ReadFile(script, bounded.Config)
	if err != nil || !strings.HasPrefix(string(b), "#!") {
		return nil
	}
	for line := range strings.Lines(string(b)) {
		if strings.HasPrefix(strings.TrimSpace(line), "#") {
			continue
		}
		for _, m := range called().FindAllStringSubmatch(line, -1) {
			here := filepath.Join(bin, m[2])
			if _, err := os.Stat(m[1]); err == nil {
				continue
			}
			if _, err := os.Stat(here); err == nil {
				out = append(out, [2]string{m[1], here})
			}
		}
	}
	return out
}
