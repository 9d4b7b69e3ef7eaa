package vm

import (
	"bufio"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"strings"
)

// archive writes a cpio file of the form that the kernel unpacks at boot ("newc"):
// a header of 110 hexadecimal digits, name and data, each padded to four bytes.
type archive struct {
	w    *bufio.Writer
	at   int
	ino  int
	seen map[string]bool
	err  error
	// libraries are those whose own needs have been looked at.
	libraries map[string]bool
}

func newArchive(w io.Writer) *archive {
	return &archive{w: bufio.NewWriterSize(w, 1<<20), seen: map[string]bool{"/": true}, libraries: map[string]bool{}}
}

// place gives the one name of a file: /bin and the like are links into /usr.
func place(name string) string {
	name = path.Clean(name)
	for _, d := range []string{"/bin/", "/sbin/", "/lib/", "/lib64/"} {
		if strings.HasPrefix(name, d) {
			return "/usr" + name
		}
	}
	return name
}

// has reports whether something of this name is in the archive.
func (a *archive) has(name string) bool { return a.seen[place(name)] }

// dir adds a directory and those above it.
func (a *archive) dir(name string) {
	if name = place(name); !a.seen[name] {
		a.dir(path.Dir(name))
		a.entry(name, fs.ModeDir|0o755, 0, nil)
	}
}

func (a *archive) link(name, target string) {
	a.dir(path.Dir(name))
	a.entry(name, fs.ModeSymlink|0o777, len(target), strings.NewReader(target))
}

func (a *archive) text(name, text string, mode fs.FileMode) {
	a.dir(path.Dir(name))
	a.entry(name, mode, len(text), strings.NewReader(text))
}

// file adds a copy of a file outside, with its mode.
func (a *archive) file(name, outside string) {
	f, err := os.Open(outside)
	if err != nil {
		a.fail(err)
		return
	}
	defer f.Close()
	fi, err := f.Stat()
	if err != nil {
		a.fail(err)
		return
	}
	a.dir(path.Dir(name))
	a.entry(name, fi.Mode().Perm(), int(fi.Size()), f)
}

func (a *archive) fail(err error) {
	if a.err == nil {
		a.err = err
	}
}

// entry writes one member. The first of a name stays.
func (a *archive) entry(name string, mode fs.FileMode, size int, data io.Reader) {
	if a.err != nil || a.seen[place(name)] {
		return
	}
	a.seen[place(name)] = true
	bits := uint32(mode.Perm())
	switch {
	case mode.IsDir():
		bits |= 0o040000
	case mode&fs.ModeSymlink != 0:
		bits |= 0o120000
	default:
		bits |= 0o100000
	}
	a.ino++
	a.member(place(name), bits, [2]int{}, size, data)
}

// device adds a character device.
func (a *archive) device(name string, major, minor int) {
	a.dir(path.Dir(name))
	a.ino++
	a.member(name, 0o020600, [2]int{major, minor}, 0, nil)
}

// member writes header, name and data as they are.
func (a *archive) member(name string, mode uint32, dev [2]int, size int, data io.Reader) {
	name = strings.TrimPrefix(name, "/")
	n, err := fmt.Fprintf(a.w, "070701%08x%08x%08x%08x%08x%08x%08x%08x%08x%08x%08x%08x%08x%s\x00",
		a.ino, mode, 0, 0, 1, 0, size, 0, 0, dev[0], dev[1], len(name)+1, 0, name)
	a.fail(err)
	a.at += n
	a.pad()
	if size > 0 {
		copied, err := io.CopyN(a.w, data, int64(size))
		a.fail(err)
		a.at += int(copied)
		a.pad()
	}
}

func (a *archive) pad() {
	for ; a.at%4 != 0; a.at++ {
		a.w.WriteByte(0)
	}
}

// close ends the archive.
func (a *archive) close() error {
	a.member("TRAILER!!!", 0, [2]int{}, 0, nil)
	a.fail(a.w.Flush())
	return a.err
}
