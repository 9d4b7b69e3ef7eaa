package lrm

import (
	"bufio"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// cgroup is a control group (v2) for one run of a script, by which everything it
// started can be killed, whatever it did to hide. Where the kernel offers none
// all methods do nothing.
type cgroup struct {
	dir string
	fd  *os.File
}

// cgroupRoot is where the groups of this process are made, "" for nowhere.
var cgroupRoot = sync.OnceValue(func() string {
	mounts, err := os.ReadFile("/proc/self/mountinfo")
	if err != nil {
		return ""
	}
	self, err := os.ReadFile("/proc/self/cgroup")
	if err != nil {
		return ""
	}
	mount, root := cgroup2Mount(string(mounts))
	own, ok := ownCgroup(string(self))
	if mount == "" || !ok {
		return ""
	}
	own = strings.TrimPrefix(own, strings.TrimSuffix(root, "/"))
	dir := filepath.Join(mount, own, "quorate-lrm-"+strconv.Itoa(os.Getpid()))
	if err := os.Mkdir(dir, 0o755); err != nil && !errors.Is(err, fs.ErrExist) {
		return ""
	}
	if _, err := os.Stat(filepath.Join(dir, "cgroup.kill")); err != nil && !(&cgroup{dir: dir}).discard() {
		return ""
	}
	go removeAbandoned(filepath.Dir(dir), time.Now().Add(-time.Minute))
	return dir
})

// removeAbandoned removes the empty groups of dead daemons and guards, which slow down every search for
// a service. Recent ones stay: their owner may be in another PID namespace, and about to use them.
func removeAbandoned(parent string, before time.Time) {
	roots, _ := fs.Glob(os.DirFS(parent), "quorate-lrm-*") // the pattern is valid
	for _, root := range roots {
		if _, err := os.Stat("/proc/" + strings.TrimPrefix(root, "quorate-lrm-")); err == nil {
			continue
		}
		entries, _ := fs.Glob(os.DirFS(parent), root+"/[0-9]*")
		old := slices.DeleteFunc(append(entries, root), func(dir string) bool {
			info, err := os.Stat(filepath.Join(parent, dir))
			return err != nil || info.ModTime().After(before)
		})
		for _, dir := range old {
			_ = syscall.Rmdir(filepath.Join(parent, dir)) // the kernel refuses one that has processes
		}
	}
}

// cgroup2Mount finds the mount point of the v2 hierarchy and what of it is
// mounted there, in the text of /proc/self/mountinfo. A later mount may hide an earlier one.
func cgroup2Mount(text string) (mount, root string) {
	sc := bufio.NewScanner(strings.NewReader(text))
	for sc.Scan() {
		head, tail, ok := strings.Cut(sc.Text(), " - ")
		h, t := strings.Fields(head), strings.Fields(tail)
		if !ok || len(h) <= 4 || len(t) == 0 {
			continue
		}
		if strings.HasPrefix(mount+"/", h[4]+"/") {
			mount, root = "", ""
		}
		if mount == "" && t[0] == "cgroup2" {
			mount, root = h[4], h[3]
		}
	}
	return mount, root
}

// ownCgroup finds the v2 group in the text of /proc/self/cgroup.
func ownCgroup(text string) (string, bool) {
	for line := range strings.Lines(text) {
		if g, ok := strings.CutPrefix(strings.TrimSuffix(line, "\n"), "0::"); ok {
			return g, true
		}
	}
	return "", false
}

var cgroupCount atomic.Uint64

// newCgroup makes a group, or one that does nothing.
func newCgroup(tag string) *cgroup {
	root := cgroupRoot()
	if root == "" {
		return &cgroup{}
	}
	// The program before this one in the process, or an earlier one of its number, may have left
	// groups in which resources live: they are none of this operation's.
	dir, err := "", fs.ErrExist
	for errors.Is(err, fs.ErrExist) {
		dir = filepath.Join(root, strings.TrimSuffix(strconv.FormatUint(cgroupCount.Add(1), 10)+"-"+tag, "-"))
		if err = os.Mkdir(dir, 0o755); errors.Is(err, fs.ErrNotExist) {
			err = os.MkdirAll(dir, 0o755) // the root was given back
		}
	}
	if err != nil {
		return &cgroup{}
	}
	fd, err := os.Open(dir)
	if err != nil {
		_ = os.Remove(dir)
		return &cgroup{}
	}
	return &cgroup{dir: dir, fd: fd}
}

// attach makes the child start inside the group.
func (c *cgroup) attach(a *syscall.SysProcAttr) {
	if c.fd != nil {
		a.UseCgroupFD, a.CgroupFD = true, int(c.fd.Fd())
	}
}

func (c *cgroup) started() {
	if c.fd != nil {
		_ = c.fd.Close()
		c.fd = nil
	}
}

// discard removes a group that is empty, and reports whether somebody else had already done so.
func (c *cgroup) discard() (wasGone bool) {
	return c.dir != "" && errors.Is(os.Remove(c.dir), fs.ErrNotExist)
}

// members are the processes in the group.
func (c *cgroup) members() []string {
	if c.dir == "" {
		return nil
	}
	b, _ := os.ReadFile(filepath.Join(c.dir, "cgroup.procs")) // unreadable is as none
	return strings.Fields(string(b))
}

func (c *cgroup) kill() {
	if c.dir != "" {
		_ = os.WriteFile(filepath.Join(c.dir, "cgroup.kill"), []byte("1"), 0)
	}
}

// leftGroups are groups which still hold processes that a script left running.
var leftGroups struct {
	sync.Mutex
	dirs map[string]bool
}

// remove gives the group back, once nothing lives in it.
func (c *cgroup) remove() {
	if c.dir == "" {
		return
	}
	leftGroups.Lock()
	defer leftGroups.Unlock()
	if leftGroups.dirs == nil {
		leftGroups.dirs = map[string]bool{}
	}
	leftGroups.dirs[c.dir] = true
	tries := 0
	for d := range leftGroups.dirs {
		if tries++; tries > 8 && d != c.dir {
			continue
		}
		if err := os.Remove(d); err == nil || errors.Is(err, fs.ErrNotExist) {
			delete(leftGroups.dirs, d)
		}
	}
}

// removeCgroups gives back the groups in which nothing lives any more.
func removeCgroups() {
	root := cgroupRoot()
	if root == "" {
		return
	}
	leftGroups.Lock()
	defer leftGroups.Unlock()
	for d := range leftGroups.dirs {
		if os.Remove(d) == nil {
			delete(leftGroups.dirs, d)
		}
	}
	_ = os.Remove(root) // stays while a script's daemon lives in it
}

// serviceCgroups are the groups in which operations with this tag have left processes,
// those of earlier daemons included.
func serviceCgroups(tag string) (groups []*cgroup) {
	root := cgroupRoot()
	if root == "" {
		return nil
	}
	parent := filepath.Dir(root)
	dirs, _ := fs.Glob(os.DirFS(parent), "quorate-lrm-*/*-"+tag) // the pattern is valid
	for _, dir := range dirs {
		groups = append(groups, &cgroup{dir: filepath.Join(parent, dir)})
	}
	return groups
}
