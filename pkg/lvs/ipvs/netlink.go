package ipvs

import (
	"encoding/binary"
	"errors"
	"fmt"
	"runtime"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// wire is a netlink socket for many messages at a time: they go in one call, and only
// the last one is acknowledged. It blocks the thread, as the kernel answers at once.
type wire struct {
	fd  int
	seq uint32
	buf *[readBuffer]byte
}

// message is one request: its type, flags besides NLM_F_REQUEST, and what follows the
// header.
type message struct {
	typ, flags uint16
	data       []byte
}

// Sizes of a socket's buffers, as a big table of nftables goes in one step, and of one
// read of it: the kernel fills no more than 32 kB at a time.
const (
	socketBuffer = 32 << 20
	readBuffer   = 64 << 10
)

// patience is how long an answer may take; the kernel waits for other users of the
// same tables.
const patience = 30 * time.Second

// dial opens a socket in the network namespace of the calling thread.
func dial(protocol int) (*wire, error) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC, protocol)
	if err != nil {
		return nil, fmt.Errorf("a netlink socket: %w", err)
	}
	for _, o := range [][2]int{{unix.SO_RCVBUFFORCE, unix.SO_RCVBUF}, {unix.SO_SNDBUFFORCE, unix.SO_SNDBUF}} {
		// Without the right to force it, as in a user namespace, what the system allows.
		if unix.SetsockoptInt(fd, unix.SOL_SOCKET, o[0], socketBuffer) != nil {
			_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, o[1], socketBuffer)
		}
	}
	limit := unix.NsecToTimeval(int64(patience))
	_ = unix.SetsockoptTimeval(fd, unix.SOL_SOCKET, unix.SO_RCVTIMEO, &limit)
	return &wire{fd: fd, buf: readBuffers.Get().(*[readBuffer]byte)}, nil
}

// readBuffers keeps a daemon that asks several times a second from making garbage.
var readBuffers = sync.Pool{New: func() any { return new([readBuffer]byte) }}

func (w *wire) close() {
	_ = unix.Close(w.fd)
	readBuffers.Put(w.buf)
}

// refusals are the errors that the kernel gave single messages, by their index.
type refusals []struct {
	index int
	errno syscall.Errno
}

func (r refusals) Error() string { return r[0].errno.Error() }

// Unwrap returns the first number.
func (r refusals) Unwrap() error { return r[0].errno }

// exchange sends messages and calls answer with what follows the header of each reply.
// Where the kernel refuses messages, the error is [refusals].
func (w *wire) exchange(answer func(data []byte) error, msgs ...message) error {
	var out []byte
	first, final := w.seq+1, len(msgs)-1
	if msgs[final].typ == unix.NFNL_MSG_BATCH_END {
		final-- // not every kernel acknowledges the end of a batch
	}
	last := first + uint32(final)
	for i, m := range msgs {
		w.seq++
		if i == final && m.flags&unix.NLM_F_DUMP == 0 {
			m.flags |= unix.NLM_F_ACK
		}
		out = binary.NativeEndian.AppendUint32(out, uint32(unix.NLMSG_HDRLEN+len(m.data)))
		out = binary.NativeEndian.AppendUint16(out, m.typ)
		out = binary.NativeEndian.AppendUint16(out, m.flags|unix.NLM_F_REQUEST)
		out = binary.NativeEndian.AppendUint32(out, w.seq)
		out = binary.NativeEndian.AppendUint32(out, 0)
		out = pad(append(out, m.data...))
	}
	defer runtime.KeepAlive(out)
	if err := retry(func() error { return unix.Sendto(w.fd, out, 0, &unix.SockaddrNetlink{Family: unix.AF_NETLINK}) }); err != nil {
		return fmt.Errorf("sending %d bytes to the kernel: %w", len(out), err)
	}
	var refused refusals
	for {
		var n int
		err := retry(func() (err error) { n, _, err = unix.Recvfrom(w.fd, w.buf[:], 0); return err })
		if err != nil {
			return fmt.Errorf("waiting for the kernel's answer: %w", err)
		}
		for b := w.buf[:n]; len(b) >= unix.NLMSG_HDRLEN; {
			size := int(binary.NativeEndian.Uint32(b))
			if size < unix.NLMSG_HDRLEN || size > len(b) {
				return fmt.Errorf("the kernel's answer ends early: %w", unix.EBADMSG)
			}
			typ, seq, data := binary.NativeEndian.Uint16(b[4:]), binary.NativeEndian.Uint32(b[8:]), b[unix.NLMSG_HDRLEN:size]
			b = b[min(len(b), align(size)):]
			switch {
			case seq < first: // of an exchange that was given up
			case typ == unix.NLMSG_ERROR || typ == unix.NLMSG_DONE:
				number := syscall.Errno(0)
				if len(data) >= 4 {
					number = syscall.Errno(-int32(binary.NativeEndian.Uint32(data)))
				}
				if number != 0 {
					refused = append(refused, struct {
						index int
						errno syscall.Errno
					}{int(seq - first), number})
				}
				// An error of the first message ends a batch of nftables as a whole.
				if seq == last || number != 0 && seq == first && msgs[0].typ == unix.NFNL_MSG_BATCH_BEGIN {
					if refused != nil {
						return refused
					}
					return nil
				}
			case answer != nil:
				if err := answer(data); err != nil {
					return err
				}
			}
		}
	}
}

// retry repeats a call that a signal interrupted.
func retry(f func() error) error {
	for {
		if err := f(); !errors.Is(err, unix.EINTR) {
			return err
		}
	}
}

func align(n int) int { return (n + 3) &^ 3 }

func pad(b []byte) []byte { return append(b, 0, 0, 0)[:align(len(b))] }

// attrs builds attributes of netlink, numbers in the byte order of the network.
type attrs []byte

func (a *attrs) bytes(typ uint16, data []byte) {
	*a = binary.NativeEndian.AppendUint16(*a, uint16(4+len(data)))
	*a = binary.NativeEndian.AppendUint16(*a, typ)
	*a = pad(append(*a, data...))
}

func (a *attrs) text(typ uint16, s string) {
	*a = binary.NativeEndian.AppendUint16(*a, uint16(5+len(s)))
	*a = binary.NativeEndian.AppendUint16(*a, typ)
	*a = pad(append(append(*a, s...), 0))
}

func (a *attrs) number(typ uint16, n uint32) {
	*a = append(*a, 0, 0, 0, 0)
	binary.NativeEndian.PutUint16((*a)[len(*a)-4:], 8)
	binary.NativeEndian.PutUint16((*a)[len(*a)-2:], typ)
	*a = binary.BigEndian.AppendUint32(*a, n)
}

// native adds a number in the byte order of this machine.
func (a *attrs) native(typ uint16, n uint32) { a.bytes(typ, binary.NativeEndian.AppendUint32(nil, n)) }

func short16(n uint16) []byte { return binary.NativeEndian.AppendUint16(nil, n) }

// native reads a number in the byte order of this machine, 0 from what is none.
func native(v []byte) uint64 {
	switch len(v) {
	case 1:
		return uint64(v[0])
	case 2:
		return uint64(binary.NativeEndian.Uint16(v))
	case 4:
		return uint64(binary.NativeEndian.Uint32(v))
	case 8:
		return binary.NativeEndian.Uint64(v)
	}
	return 0
}

// nest puts what f adds into one attribute.
func (a *attrs) nest(typ uint16, f func()) {
	at := len(*a)
	*a = append(*a, 0, 0, 0, 0)
	f()
	binary.NativeEndian.PutUint16((*a)[at:], uint16(len(*a)-at))
	binary.NativeEndian.PutUint16((*a)[at+2:], typ|unix.NLA_F_NESTED)
}

// each calls f for the attributes in data; types come without their flags.
func each(data []byte, f func(typ uint16, v []byte) error) error {
	for len(data) >= 4 {
		size := int(binary.NativeEndian.Uint16(data))
		if size < 4 || size > len(data) {
			return fmt.Errorf("an attribute of %d bytes in %d: %w", size, len(data), unix.EBADMSG)
		}
		if err := f(binary.NativeEndian.Uint16(data[2:])&^(unix.NLA_F_NESTED|unix.NLA_F_NET_BYTEORDER), data[4:size]); err != nil {
			return err
		}
		data = data[min(len(data), align(size)):]
	}
	return nil
}

// text is a string that ends with a zero.
func text(v []byte) string {
	if len(v) > 0 && v[len(v)-1] == 0 {
		v = v[:len(v)-1]
	}
	return string(v)
}
