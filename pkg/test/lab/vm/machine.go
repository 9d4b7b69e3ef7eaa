package vm

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/test/lab"
	"github.com/quorate/quorate/pkg/test/lab/vm/guest"
)

// Machine is a computer of its own, with its own kernel. Its methods may be called
// from any goroutine.
type Machine struct {
	spec   Spec
	kernel kernel
	temp   bool // the directory is ours to remove

	mu      sync.Mutex
	run     *run // nil when the machine is off
	events  []Event
	boots   int
	changed chan struct{} // closed at every event and boot
	next    int
}

// run is a machine from power on to power off; it may be reset in between.
type run struct {
	cmd  *exec.Cmd
	qmp  *monitor
	port net.Conn
	taps []*lab.Tap
	dead chan struct{} // closed when QEMU has ended

	// Guarded by the machine's lock.
	boot   string // the kernel's number of the boot; empty until it is ready
	failed string // why it did not get ready
	procs  map[int]*Process
}

// New makes a machine that is off.
func New(spec Spec) (*Machine, error) {
	k, err := findKernel()
	if err != nil {
		return nil, err
	}
	if spec.Name == "" {
		spec.Name = "machine"
	}
	if spec.Memory == 0 {
		spec.Memory = defaultMemory
	}
	if len(spec.Serial) > consolePort {
		return nil, fmt.Errorf("machine %s: %d serial cables; %d are possible", spec.Name, len(spec.Serial), consolePort)
	}
	m := &Machine{spec: spec, kernel: k, changed: make(chan struct{})}
	if spec.Dir == "" {
		m.temp = true
		if m.spec.Dir, err = os.MkdirTemp("", "quorate-vm-"); err != nil {
			return nil, err
		}
	}
	if err := m.make(); err != nil {
		m.Close()
		return nil, fmt.Errorf("machine %s: %w", spec.Name, err)
	}
	return m, nil
}

// Boot makes a machine and powers it on.
func Boot(ctx context.Context, spec Spec) (*Machine, error) {
	m, err := New(spec)
	if err != nil {
		return nil, err
	}
	if err := m.Boot(ctx); err != nil {
		m.Close()
		return nil, err
	}
	return m, nil
}

func (m *Machine) file(name string) string { return filepath.Join(m.spec.Dir, name) }

func (m *Machine) make() error {
	if err := os.MkdirAll(m.spec.Dir, 0o755); err != nil {
		return err
	}
	if err := m.spec.image(m.kernel, m.file("initramfs")); err != nil {
		return err
	}
	if m.spec.Disk == 0 {
		return nil
	}
	disk := m.file("disk")
	for file, size := range map[string]int{disk: m.spec.Disk, m.file("data"): m.spec.DataDisk} {
		if err := errors.Join(os.WriteFile(file, nil, 0o600), os.Truncate(file, int64(size)<<20)); err != nil {
			return err
		}
	}
	if out, err := exec.Command("mkfs.ext4", "-q", "-F", disk).CombinedOutput(); err != nil {
		return fmt.Errorf("mkfs.ext4: %w: %s", err, out)
	}
	return nil
}

// Name is the host name.
func (m *Machine) Name() string { return m.spec.Name }

// Console is the file with what the kernel has said at every boot.
func (m *Machine) Console() string { return m.file("console.log") }

// Close powers the machine off and removes its directory unless it was given.
func (m *Machine) Close() error {
	err := m.Kill()
	if errors.Is(err, ErrDown) {
		err = nil
	}
	if m.temp {
		err = errors.Join(err, os.RemoveAll(m.spec.Dir))
	}
	return err
}

// Boot powers the machine on and returns when it can run programs.
func (m *Machine) Boot(ctx context.Context) error {
	m.mu.Lock()
	if m.run != nil {
		m.mu.Unlock()
		return fmt.Errorf("machine %s: %w", m.spec.Name, ErrUp)
	}
	r, err := m.start()
	if err != nil {
		m.mu.Unlock()
		return fmt.Errorf("machine %s: %w", m.spec.Name, err)
	}
	m.run = r
	boots := m.boots
	m.mu.Unlock()
	go m.listen(r)
	if err := r.qmp.do("qmp_capabilities", nil); err != nil {
		m.Kill()
		return fmt.Errorf("machine %s: %w", m.spec.Name, err)
	}
	if err := m.AwaitBoot(ctx, boots+1); err != nil {
		m.Kill()
		return err
	}
	return nil
}

// start runs QEMU. The caller holds the lock.
func (m *Machine) start() (*run, error) {
	r := &run{dead: make(chan struct{}), procs: map[int]*Process{}}
	var files []*os.File // from descriptor 3 on
	defer func() {
		for _, f := range files {
			f.Close()
		}
	}()
	pass := func(f *os.File) int {
		files = append(files, f)
		return 2 + len(files)
	}
	socket := func() (net.Conn, int, error) {
		ours, theirs, err := socketpair()
		if err != nil {
			return nil, 0, err
		}
		return ours, pass(theirs), nil
	}
	qmp, qmpFD, err := socket()
	if err != nil {
		return nil, err
	}
	port, portFD, err := socket()
	if err != nil {
		qmp.Close()
		return nil, err
	}
	r.port = port
	fail := func(err error) (*run, error) {
		qmp.Close()
		port.Close()
		return nil, err
	}
	args := append(m.hardware(), m.consoles(qmpFD, portFD)...)
	for i, l := range m.spec.Links {
		tap, err := m.spec.Lab.NewTap(l.Segment)
		if err != nil {
			return fail(err)
		}
		r.taps = append(r.taps, tap)
		args = append(args, "-netdev", fmt.Sprintf("tap,id=net%d,fd=%d", i, pass(tap.File)),
			"-device", fmt.Sprintf("virtio-net-pci,id=%s,netdev=net%d,romfile=,mac=%s", l.Name, i, lab.MAC(m.spec.Name, l.Name)))
	}
	for i, dev := range m.spec.Serial {
		args = append(args, "-chardev", fmt.Sprintf("serial,id=cable%d,path=%s", i, dev), "-device", fmt.Sprintf("isa-serial,index=%d,chardev=cable%d", i, i))
	}
	log, err := os.OpenFile(m.file("qemu.log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return fail(err)
	}
	files = append(files, log)
	r.cmd = exec.Command("qemu-system-x86_64", args...)
	r.cmd.ExtraFiles = files[:len(files)-1]
	r.cmd.Stdout, r.cmd.Stderr = log, log
	// A signal for this program is none for the machine, which ends with it.
	r.cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Pdeathsig: syscall.SIGKILL}
	started := make(chan error)
	go func() {
		// The signal at the parent's death follows the thread that forked.
		runtime.LockOSThread()
		err := r.cmd.Start()
		started <- err
		if err == nil {
			r.cmd.Wait()
			close(r.dead)
		}
	}()
	if err := <-started; err != nil {
		return fail(err)
	}
	r.qmp = newMonitor(qmp, m.heard)
	return r, nil
}

// hardware returns the options of the computer itself.
func (m *Machine) hardware() []string {
	// TCG is slow and works everywhere; KVM is taken only when it is asked for.
	accel := os.Getenv(AccelEnv)
	if accel == "" {
		accel = "tcg"
	}
	args := []string{
		"-nodefaults", "-no-user-config", "-display", "none", "-machine", "q35,accel=" + accel, "-cpu", "max,la57=off", "-m", fmt.Sprint(m.spec.Memory),
		"-kernel", m.kernel.image, "-initrd", m.file("initramfs"),
		"-append", fmt.Sprintf("console=ttyS%d,115200 loglevel=5 panic=1 net.ifnames=0 random.trust_cpu=on", consolePort),
	}
	if m.spec.Disk > 0 {
		// What the machine has written is in a file, and safe when the machine dies: it need not
		// wait for the disk of this computer.
		args = append(args, "-drive", "if=none,id=disk,format=raw,cache=unsafe,file="+m.file("disk"), "-device", "virtio-blk-pci,drive=disk")
	}
	if m.spec.DataDisk > 0 {
		args = append(args, "-drive", "if=none,id=data,format=raw,cache=unsafe,file="+m.file("data"), "-device", "virtio-blk-pci,drive=data")
	}
	return args
}

// consoles returns the options of the lines to the lab.
func (m *Machine) consoles(qmp, port int) []string {
	return []string{
		"-chardev", fmt.Sprintf("socket,id=qmp,fd=%d", qmp), "-mon", "chardev=qmp,mode=control",
		"-device", "virtio-serial-pci", "-chardev", fmt.Sprintf("socket,id=lab,fd=%d", port), "-device", "virtserialport,chardev=lab,name=" + guest.PortName,
		"-chardev", "file,append=on,id=console,path=" + m.Console(), "-device", fmt.Sprintf("isa-serial,index=%d,chardev=console", consolePort),
	}
}

// AccelEnv names the accelerator of QEMU; without it machines are emulated.
const AccelEnv = "QUORATE_VM_ACCEL"

// socketpair returns our end as a connection and the other to inherit.
func socketpair() (net.Conn, *os.File, error) {
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, nil, err
	}
	ours := os.NewFile(uintptr(fds[0]), "qemu")
	defer ours.Close()
	conn, err := net.FileConn(ours)
	if err != nil {
		unix.Close(fds[1])
		return nil, nil, err
	}
	return conn, os.NewFile(uintptr(fds[1]), "qemu"), nil
}

// Kill is the power cord. What the machine had not written to its disk is lost.
func (m *Machine) Kill() error {
	m.mu.Lock()
	r := m.run
	m.mu.Unlock()
	if r == nil {
		return fmt.Errorf("machine %s: %w", m.spec.Name, ErrDown)
	}
	r.cmd.Process.Kill()
	defer m.heard(Event{Name: PowerCut, At: time.Now()})
	return m.ended(context.Background(), r)
}

// PowerCut names the [Event] of [Machine.Kill].
const PowerCut = "POWER_CUT"

// Shutdown powers the machine off in order.
func (m *Machine) Shutdown(ctx context.Context) error {
	m.mu.Lock()
	r := m.run
	m.mu.Unlock()
	if _, err := m.Start("poweroff"); err != nil && !errors.Is(err, ErrDown) {
		return err
	}
	return m.ended(ctx, r)
}

// ended waits until listen has buried the run.
func (m *Machine) ended(ctx context.Context, r *run) error {
	return m.await(ctx, "power off", func() (bool, error) { return m.run != r, nil })
}

// Freeze stops the whole machine while the time of the world goes on, as a hypervisor
// does that has something better to do: when it wakes its clocks have moved on.
func (m *Machine) Freeze() error { return m.signal(syscall.SIGSTOP) }

// Thaw undoes Freeze.
func (m *Machine) Thaw() error { return m.signal(syscall.SIGCONT) }

func (m *Machine) signal(s syscall.Signal) error {
	r, err := m.running()
	if err != nil {
		return err
	}
	return r.cmd.Process.Signal(s)
}

// Resume undoes Pause.
func (m *Machine) Resume() error { return m.do("cont", nil) }

// Reset presses the reset button.
func (m *Machine) Reset() error { return m.do("system_reset", nil) }

// Cut pulls the cables of the named links, of all if none is named; Mend puts them
// back.
func (m *Machine) Cut(links ...string) error { return m.plug(false, links) }

// Mend undoes Cut.
func (m *Machine) Mend(links ...string) error { return m.plug(true, links) }

func (m *Machine) plug(on bool, links []string) error {
	r, err := m.running()
	if err != nil {
		return err
	}
	for i, l := range m.spec.Links {
		if len(links) > 0 && !slices.Contains(links, l.Name) {
			continue
		}
		// The frames first: the machine's interface hears of it a little later.
		if on {
			err = r.taps[i].Mend()
		} else {
			err = r.taps[i].Cut()
		}
		if err == nil {
			err = r.qmp.do("set_link", map[string]any{"name": l.Name, "up": on})
		}
		if err != nil {
			return fmt.Errorf("machine %s: link %s: %w", m.spec.Name, l.Name, err)
		}
	}
	return nil
}

func (m *Machine) do(command string, args map[string]any) error {
	r, err := m.running()
	if err != nil {
		return err
	}
	if err := r.qmp.do(command, args); err != nil {
		return fmt.Errorf("machine %s: %w", m.spec.Name, err)
	}
	return nil
}

// Up reports whether the machine is on.
func (m *Machine) Up() bool {
	_, err := m.running()
	return err == nil
}

func (m *Machine) running() (*run, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.run == nil {
		return nil, fmt.Errorf("machine %s: %w", m.spec.Name, ErrDown)
	}
	return m.run, nil
}
