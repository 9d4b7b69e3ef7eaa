package realtime

import (
	"os/exec"
	"runtime"
	"strings"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"
)

func TestStartWhereTracingIsForbidden(t *testing.T) {
	runtime.LockOSThread() // the filter ends with this thread
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS},
		{Code: unix.BPF_JMP | unix.BPF_JEQ, K: unix.SYS_PTRACE, Jf: 1},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ERRNO | uint32(unix.EPERM)},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW},
	}
	program := &unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		t.Fatal(err)
	}
	if _, _, errno := unix.Syscall(unix.SYS_PRCTL, unix.PR_SET_SECCOMP, unix.SECCOMP_MODE_FILTER, uintptr(unsafe.Pointer(program))); errno != 0 {
		t.Skipf("SKIPPED: no seccomp filters: %v", errno)
	}
	var out strings.Builder
	c := exec.CommandContext(t.Context(), "cat")
	c.Stdin, c.Stdout = strings.NewReader("ran"), &out
	err := (&spawner{traced: true}).start(c)
	if err == nil {
		err = c.Wait()
	}
	if err != nil || out.String() != "ran" {
		t.Errorf("%q, %v", out.String(), err)
	}
}
