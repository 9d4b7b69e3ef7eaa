package rawsys

import (
	"encoding/binary"
	"net"
	"net/netip"
	"os"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// SendTo sends a datagram without blocking. scope is the interface index for an IPv6
// address that needs one.
func SendTo(fd int, b []byte, to netip.AddrPort, scope int) error {
	var sa unix.RawSockaddrInet6
	size := unix.SizeofSockaddrInet6
	if to.Addr().Is4() {
		*(*unix.RawSockaddrInet4)(unsafe.Pointer(&sa)) = unix.RawSockaddrInet4{Family: unix.AF_INET, Addr: to.Addr().As4()}
		size = unix.SizeofSockaddrInet4
	} else {
		sa = unix.RawSockaddrInet6{Family: unix.AF_INET6, Addr: to.Addr().As16(), Scope_id: uint32(scope)}
	}
	binary.BigEndian.PutUint16(port(&sa), to.Port())
	_, _, errno := syscall.RawSyscall6(unix.SYS_SENDTO, uintptr(fd), uintptr(unsafe.Pointer(unsafe.SliceData(b))), uintptr(len(b)),
		unix.MSG_DONTWAIT|unix.MSG_NOSIGNAL, uintptr(unsafe.Pointer(&sa)), uintptr(size))
	if errno != 0 {
		return errno
	}
	return nil
}

// port is in the same place for both families.
func port(sa *unix.RawSockaddrInet6) []byte { return (*[2]byte)(unsafe.Pointer(&sa.Port))[:] }

// mmsghdr is the kernel's, see recvmmsg(2).
type mmsghdr struct {
	unix.Msghdr
	length uint32
}

// Batch holds the datagrams of one read, and the control messages of the first.
type Batch struct {
	headers []mmsghdr
	sources []unix.RawSockaddrInet6
	data    [][]byte
	control []byte
}

// NewBatch makes room for n datagrams of a size.
func NewBatch(n, size, controlSize int) *Batch {
	b := &Batch{make([]mmsghdr, n), make([]unix.RawSockaddrInet6, n), make([][]byte, n), make([]byte, controlSize)}
	for i := range n {
		b.data[i] = make([]byte, size)
		h := &b.headers[i]
		h.Name, h.Iov = (*byte)(unsafe.Pointer(&b.sources[i])), &unix.Iovec{Base: &b.data[i][0]}
		h.Iov.SetLen(size)
		h.SetIovlen(1)
	}
	b.headers[0].Control = unsafe.SliceData(b.control)
	return b
}

// Read waits for datagrams until the deadline of the connection, and returns their number.
func (b *Batch) Read(conn *net.UDPConn) (int, error) {
	raw, err := conn.SyscallConn()
	if err != nil {
		return 0, err
	}
	for i := range b.headers {
		b.headers[i].Namelen = unix.SizeofSockaddrInet6
	}
	b.headers[0].SetControllen(len(b.control))
	var n uintptr
	var errno syscall.Errno
	if err := raw.Read(func(fd uintptr) bool {
		n, _, errno = syscall.RawSyscall6(unix.SYS_RECVMMSG, fd, uintptr(unsafe.Pointer(&b.headers[0])), uintptr(len(b.headers)), unix.MSG_DONTWAIT, 0, 0)
		return errno != unix.EAGAIN
	}); err != nil {
		return 0, err
	}
	if errno != 0 {
		return 0, os.NewSyscallError("recvmmsg", errno)
	}
	return int(n), nil
}

// Control returns the control messages of the first datagram.
func (b *Batch) Control() []byte { return b.control[:b.headers[0].Controllen] }

// Datagram returns one of the last read and its source. A link-local source gets the zone.
func (b *Batch) Datagram(i int, zone string) ([]byte, netip.AddrPort) {
	sa := &b.sources[i]
	addr := netip.AddrFrom16(sa.Addr).Unmap()
	if sa.Family == unix.AF_INET {
		addr = netip.AddrFrom4((*unix.RawSockaddrInet4)(unsafe.Pointer(sa)).Addr)
	} else if sa.Scope_id != 0 {
		addr = addr.WithZone(zone)
	}
	return b.data[i][:b.headers[i].length], netip.AddrPortFrom(addr, binary.BigEndian.Uint16(port(sa)))
}
