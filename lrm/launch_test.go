package lrm

import (
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/proc"
)

// onWrite calls a function for each line of a log.
type onWrite func()

func (f onWrite) Write(line []byte) (int, error) { f(); return io.Discard.Write(line) }

func TestStopWaitsForItsAgent(t *testing.T) {
	for name, damage := range map[string]func(file string) error{
		"missing":        os.Remove,
		"not executable": func(file string) error { return os.Chmod(file, 0o600) },
		"empty":          func(file string) error { return os.Truncate(file, 0) },
		"no interpreter": func(file string) error { return os.WriteFile(file, []byte("#!/none\n"), 0) },
	} {
		t.Run(name, func(t *testing.T) {
			repairs := make(chan func(), 1)
			repair := func() {
				select {
				case f := <-repairs:
					time.AfterFunc(2*proc.BusyPause, f)
				default:
				}
			}
			r := newRig(t, func(c *Config) {
				c.Logger = slog.New(slog.NewTextHandler(onWrite(repair), nil))
				c.Before = func(lrmcore.Op) { repair() }
			})
			r.script("svc", "exit 0")
			r.script("svc.new", "exit 0")
			r.do(op("svc", "start"))
			file := filepath.Join(r.root, "resource.d", "test", "svc")
			if err := damage(file); err != nil {
				t.Fatal(err)
			}
			short := op("svc", "stop")
			short.Timeout = 4 * proc.BusyPause
			if res := r.do(short); res.Succeeded() {
				t.Errorf("without an agent: %+v", res)
			}
			repairs <- func() { _ = os.Rename(file+".new", file) } // or the stop fails
			if res := r.do(op("svc", "stop")); !res.Succeeded() {
				t.Errorf("with an agent that returns: %+v", res)
			}
		})
	}
}

func TestStopThatWasNotLaunchedWasNotKilled(t *testing.T) {
	r := newRig(t, nil)
	r.script("app", "true")
	r.do(op("app", "start"))
	writer, err := os.OpenFile(r.root+"/resource.d/test/app", os.O_WRONLY, 0) // the kernel refuses to execute it now
	if err != nil {
		t.Fatal(err)
	}
	stop := op("app", "stop")
	stop.Timeout = time.Second
	if res := r.do(stop); writer.Close() != nil || res.Succeeded() {
		t.Skip("SKIPPED: this kernel executes a file that is open for writing")
	}
	if res := r.do(op("app", "stop")); !res.Succeeded() {
		t.Errorf("%+v", res)
	}
}
