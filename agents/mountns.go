package agents

import (
	"maps"
	"os"
	"runtime"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/sys/procfs"
)

// namespace is a mount namespace. Its name is that of the link /proc/PID/ns/mnt, and path opens it.
type namespace struct{ name, path string }

func namespaceOf(proc string) namespace {
	name, _ := os.Readlink(proc + "/ns/mnt") // the process may have ended
	return namespace{name, proc + "/ns/mnt"}
}

func (ns namespace) isOwn() bool { return ns.name == namespaceOf("/proc/self").name }

// namespaces returns the mount namespaces that have a process or are bound to a file, in a stable order.
func namespaces() []namespace {
	byName := map[string]namespace{}
	for _, pid := range slices.Backward(procfs.PIDs()) {
		if ns := namespaceOf(procfs.Dir(pid)); ns.name != "" {
			byName[ns.name] = ns
		}
	}
	_ = eachMount(func(m mount) bool { // an unreadable table names none
		if name := strings.TrimPrefix(m.what, m.device); m.fstype == "nsfs" && strings.HasPrefix(name, "mnt:") {
			byName[name] = namespace{name, m.dir}
		}
		return true
	})
	return slices.SortedFunc(maps.Values(byName), func(a, b namespace) int { return strings.Compare(a.name, b.name) })
}

// visit calls f with the mounts of the namespace, on a thread whose paths are those of that namespace.
func (ns namespace) visit(f func(table []mount)) error {
	if ns.isOwn() {
		table, err := mountTable("/proc/self")
		f(table)
		return err
	}
	target, err := os.Open(ns.path)
	if err != nil {
		return err
	}
	defer target.Close()
	done := make(chan error)
	job := func() { done <- visitOnThisThread(target, f) }
	select {
	case idleVisitor <- job:
	default:
		go becomeVisitor(job)
	}
	return <-done
}

// idleVisitor reaches the threads that have a root and working directory of their own, as setns(2) demands.
// They are reused and never end, because the end of a thread signals the children that it has once started.
var idleVisitor = make(chan func())

func becomeVisitor(job func()) {
	runtime.LockOSThread()
	if unix.Gettid() == unix.Getpid() { // /proc/self shows the namespace of the main thread
		defer runtime.UnlockOSThread()
		begun := make(chan struct{})
		go becomeVisitor(func() { close(begun); job() })
		<-begun
		return
	}
	for ; ; job = <-idleVisitor {
		job()
	}
}

func visitOnThisThread(target *os.File, f func(table []mount)) error {
	home, err := os.Open("/proc/self/ns/mnt")
	if err != nil {
		return err
	}
	defer home.Close()
	thread, err := os.OpenRoot("/proc/thread-self") // the namespace may have another /proc, or none
	if err != nil {
		return err
	}
	defer thread.Close()
	if err := unix.Unshare(unix.CLONE_FS); err != nil {
		return os.NewSyscallError("unshare", err)
	}
	if err := unix.Setns(int(target.Fd()), unix.CLONE_NEWNS); err != nil {
		return os.NewSyscallError("setns", err)
	}
	defer unix.Setns(int(home.Fd()), unix.CLONE_NEWNS) // or this thread would keep the namespace and its mounts alive
	info, err := thread.ReadFile("mountinfo")
	if err == nil {
		f(asTable(procfs.ParseMounts(string(info))))
	}
	return err
}
