package ipvs

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"golang.org/x/sys/unix"
)

// Errors of sync daemons.
var (
	ErrDaemonRuns   = errors.New("the daemon runs already")
	ErrDaemonNotRun = errors.New("no such daemon runs")
)

// Role is that of a sync daemon: the master announces connections, the backup learns them.
type Role string

// Roles. One kernel may have both.
const (
	Master Role = "master"
	Backup Role = "backup"
)

// Attributes of a sync daemon.
const (
	daemonState = iota + 1
	daemonInterface
	daemonSyncID
	daemonMaxLen
	daemonGroup
	daemonGroup6
	daemonPort
	daemonTTL
)

// SyncDaemon is a thread of the kernel that keeps the connections of two directors
// the same. What is zero is the kernel's default.
type SyncDaemon struct {
	Role      Role
	Interface string
	// SyncID tells clusters on one network apart, 0 to 255. A backup with 0 takes
	// the messages of all.
	SyncID int
	// MaxLen is the size of a message in bytes.
	MaxLen uint16
	// Group and Port are where messages go, and TTL how far.
	Group netip.Addr
	Port  uint16
	TTL   uint8
}

func (s SyncDaemon) encode() []byte {
	var e attrs
	e.nest(attrDaemon, func() {
		e.native(daemonState, map[Role]uint32{Master: 1, Backup: 2}[s.Role])
		e.text(daemonInterface, s.Interface)
		e.native(daemonSyncID, uint32(s.SyncID))
		if s.MaxLen != 0 {
			e.bytes(daemonMaxLen, short16(s.MaxLen))
		}
		switch {
		case s.Group.Is4():
			e.bytes(daemonGroup, s.Group.AsSlice())
		case s.Group.Is6():
			e.bytes(daemonGroup6, s.Group.AsSlice())
		}
		if s.Port != 0 {
			e.bytes(daemonPort, short16(s.Port))
		}
		if s.TTL != 0 {
			e.bytes(daemonTTL, []byte{s.TTL})
		}
	})
	return e
}

func decodeSyncDaemon(data []byte) (s SyncDaemon, err error) {
	err = nested(data, attrDaemon, func(typ uint16, v []byte) error {
		switch typ {
		case daemonState:
			s.Role = map[uint32]Role{1: Master, 2: Backup}[uint32(native(v))]
		case daemonInterface:
			s.Interface = text(v)
		case daemonSyncID:
			s.SyncID = int(native(v))
		case daemonMaxLen:
			s.MaxLen = uint16(native(v))
		case daemonGroup, daemonGroup6:
			s.Group, _ = netip.AddrFromSlice(v)
		case daemonPort:
			s.Port = uint16(native(v))
		case daemonTTL:
			s.TTL = uint8(native(v))
		}
		return nil
	})
	if err == nil && s.Role == "" {
		err = errors.New("a sync daemon of no known role")
	}
	return s, err
}

// StartDaemon starts a sync daemon.
func (k *Kernel) StartDaemon(_ context.Context, s SyncDaemon) error {
	return s.tell(cmdNewDaemon, "starting", unix.EEXIST, ErrDaemonRuns)
}

// StopDaemon stops the sync daemon of a role.
func (k *Kernel) StopDaemon(ctx context.Context, r Role) error {
	err := SyncDaemon{Role: r}.tell(cmdDelDaemon, "stopping", unix.ESRCH, ErrDaemonNotRun)
	if !errors.Is(err, unix.EAGAIN) {
		return err
	}
	// One that is stopped before its thread had a turn ends as interrupted, and to
	// that netlink gives no answer.
	running, unread := k.Daemons(ctx)
	if unread != nil || slices.ContainsFunc(running, func(d SyncDaemon) bool { return d.Role == r }) {
		return err
	}
	return nil
}

func (s SyncDaemon) tell(cmd uint8, doing string, number, is error) error {
	return with(func(w *genl) error {
		// The kernel has answered when it has taken the request, if it answers at all.
		soon := unix.NsecToTimeval(int64(time.Second))
		_ = unix.SetsockoptTimeval(w.fd, unix.SOL_SOCKET, unix.SO_RCVTIMEO, &soon)
		err := w.tell(cmd, s.encode())
		switch {
		case err == nil:
			return nil
		case errors.Is(err, number):
			return fmt.Errorf("IPVS: %s the sync daemon %s: %w", doing, s.Role, is)
		}
		return fmt.Errorf("IPVS: %s the sync daemon %s on interface %q: %w", doing, s.Role, s.Interface, err)
	})
}

// Daemons lists the sync daemons that run, the master first.
func (k *Kernel) Daemons(context.Context) (out []SyncDaemon, err error) {
	err = with(func(w *genl) error {
		err := w.ask(cmdGetDaemon, unix.NLM_F_DUMP, nil, func(b []byte) error {
			d, err := decodeSyncDaemon(b)
			out = append(out, d)
			return err
		})
		if err != nil {
			return fmt.Errorf("reading the sync daemons of IPVS: %w", err)
		}
		return nil
	})
	return out, err
}

// Timeouts are for how many seconds the kernel keeps connections without packets:
// of TCP, of TCP after a FIN, and of UDP. Setting 0 keeps what is.
type Timeouts struct{ TCP, TCPFin, UDP uint32 }

func (t *Timeouts) parts() map[uint16]*uint32 {
	return map[uint16]*uint32{attrTimeoutTCP: &t.TCP, attrTimeoutTCPFin: &t.TCPFin, attrTimeoutUDP: &t.UDP}
}

// Timeouts reads those of the kernel.
func (k *Kernel) Timeouts(context.Context) (t Timeouts, err error) {
	err = with(func(w *genl) error {
		to := t.parts()
		err := w.ask(cmdGetConfig, 0, nil, func(b []byte) error {
			return each(b, func(typ uint16, v []byte) error {
				if p := to[typ]; p != nil {
					*p = uint32(native(v))
				}
				return nil
			})
		})
		if err != nil {
			return fmt.Errorf("reading the timeouts of IPVS: %w", err)
		}
		return nil
	})
	return t, err
}

// SetTimeouts changes those of the kernel.
func (k *Kernel) SetTimeouts(_ context.Context, t Timeouts) error {
	return with(func(w *genl) error {
		var e attrs
		for typ, v := range t.parts() {
			e.native(typ, *v)
		}
		if err := w.tell(cmdSetConfig, e); err != nil {
			return fmt.Errorf("setting the timeouts of IPVS: %w", err)
		}
		return nil
	})
}
