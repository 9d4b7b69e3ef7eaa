package agents

import (
	"fmt"
	"io"
	"os"
	"syscall"
)

// maxNamedFile bounds in bytes a file that a parameter names.
const maxNamedFile = 16 << 20

// readNamed reads a file that a parameter or a service's configuration names. Built-in
// agents run inside the daemon, which a device or a pipe must not fill or block.
func readNamed(path string) ([]byte, error) {
	fi, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !fi.Mode().IsRegular() {
		if null, err := os.Stat(os.DevNull); err != nil || !os.SameFile(fi, null) {
			return nil, fmt.Errorf("%s is not a regular file; check the name", path)
		}
	}
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	b, err := io.ReadAll(io.LimitReader(f, maxNamedFile+1))
	if len(b) > maxNamedFile {
		return nil, fmt.Errorf("%s has more than %d MiB; check the name", path, maxNamedFile>>20)
	}
	return b, err
}
