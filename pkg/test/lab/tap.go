package lab

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"net"
	"os"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// Tap is a port of a segment for a machine that is no node: what writes frames to
// the file is on the wire.
type Tap struct {
	// File is the tap device. The port vanishes when every copy of it is closed.
	File *os.File

	lab  *Lab
	port string
}

// MAC is the address that an interface has at every boot of its machine.
func MAC(node, link string) net.HardwareAddr {
	sum := sha256.Sum256([]byte(node + "/" + link))
	return net.HardwareAddr{0x02, sum[0], sum[1], sum[2], sum[3], sum[4]}
}

// NewTap adds a port to a segment. Frames have the header of virtio-net in front.
func (l *Lab) NewTap(segment string) (*Tap, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return nil, ErrClosed
	}
	bridge, ok := l.hub.bridges[segment]
	if !ok {
		return nil, fmt.Errorf("no segment %q in this lab", segment)
	}
	l.taps++
	t := &Tap{lab: l, port: fmt.Sprintf("tap%d", l.taps)}
	err := inNetns(l.hub.ns, func() (err error) {
		t.File, err = openTap(t.port)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("tap on segment %s: %w", segment, err)
	}
	link, err := l.hub.h.LinkByName(t.port)
	if err == nil {
		err = l.hub.h.LinkSetMasterByIndex(link, bridge)
	}
	if err == nil {
		err = l.hub.h.LinkSetUp(link)
	}
	if err != nil {
		t.File.Close()
		return nil, fmt.Errorf("tap on segment %s: %w", segment, err)
	}
	return t, nil
}

func openTap(name string) (*os.File, error) {
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil, fmt.Errorf("/dev/net/tun: %w", err)
	}
	req, err := unix.NewIfreq(name)
	if err == nil {
		req.SetUint16(unix.IFF_TAP | unix.IFF_NO_PI | unix.IFF_VNET_HDR)
		err = unix.IoctlIfreq(fd, unix.TUNSETIFF, req)
	}
	if err != nil {
		unix.Close(fd)
		return nil, err
	}
	return os.NewFile(uintptr(fd), name), nil
}

// Cut stops all frames at once.
func (t *Tap) Cut() error { return t.gone(t.lab.hub.down(t.port)) }

// Mend undoes Cut.
func (t *Tap) Mend() error { return t.gone(t.lab.hub.up(t.port)) }

// gone takes a port that has vanished with its machine for one that is well.
func (t *Tap) gone(err error) error {
	if _, missing := err.(netlink.LinkNotFoundError); missing || errors.Is(err, unix.ENODEV) {
		return nil
	}
	return err
}
