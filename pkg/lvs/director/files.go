package director

import (
	"context"
	"net"
	"os"
	"os/exec"
	"strings"
	"time"
)

// commandTime bounds a callback or fallbackcommand.
const commandTime = time.Minute

// command is a program with its arguments; the first word may hold some itself.
func command(ctx context.Context, words []string) *exec.Cmd {
	words = append(strings.Fields(words[0]), words[1:]...)
	c := exec.CommandContext(ctx, words[0], words[1:]...)
	c.Dir, c.WaitDelay = "/", time.Second
	return c
}

// maintained returns the names of the files in a directory, and the addresses of those
// that are names of hosts.
func maintained(ctx context.Context, dir string) (map[string]bool, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	names := make(map[string]bool, len(entries))
	for _, e := range entries {
		n := e.Name()
		names[n] = true
		host, port, _ := strings.Cut(n, ":")
		if strings.HasPrefix(n, "[") || strings.Trim(host, "0123456789.") == "" {
			continue
		}
		ctx, cancel := context.WithTimeout(ctx, lookEvery)
		list, _ := net.DefaultResolver.LookupHost(ctx, host) // a file that is no server
		cancel()
		for _, a := range list {
			if strings.Contains(a, ":") {
				a = "[" + a + "]"
			}
			if port != "" {
				a += ":" + port
			}
			names[a] = true
		}
	}
	return names, nil
}
