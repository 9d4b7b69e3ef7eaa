package unit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/godbus/dbus/v5"

	"github.com/quorate/quorate/lrm/proc"
)

const (
	systemBus = "unix:path=/run/dbus/system_bus_socket"
	// systemdSocket leads to systemd without the bus, for root.
	systemdSocket = "unix:path=/run/systemd/private"
	// busPatience is short because a stop with a deadline connects several times.
	busPatience = 100 * time.Millisecond
	// busAvoidance is how long a bus that was slower than that comes second.
	busAvoidance = 5 * time.Second
)

// bus is one connection to systemd. An operation has its own: operations are
// rare, and a connection that broke meanwhile concerns no other.
type bus struct {
	conn    *dbus.Conn
	manager dbus.BusObject
	end     context.CancelFunc
	direct  bool     // by systemdSocket
	objects sync.Map // of units, by name
}

// dialSystemd connects to the system bus, at the address of the configuration or where the system
// has it. If that one fails or is slow, systemd's own socket serves, so that a hung bus daemon
// costs no reset. The bus comes first because a connection to it outlasts a daemon-reexec.
func (d *Driver) dialSystemd(ctx context.Context) (*bus, error) {
	if address := cmp.Or(d.SystemBus, os.Getenv("DBUS_SYSTEM_BUS_ADDRESS")); address != "" {
		return dialBus(ctx, address)
	}
	return d.dialEither(ctx, dialBus)
}

func (d *Driver) dialEither(ctx context.Context, dial func(ctx context.Context, address string) (*bus, error)) (*bus, error) {
	if slow := d.busSlowAt.Load(); slow != nil && time.Since(*slow) < busAvoidance {
		if direct, err := dial(ctx, systemdSocket); err == nil {
			return direct, nil
		}
	}
	first, giveUp := context.WithCancel(ctx)
	var b *bus
	var err error
	dialed := make(chan struct{})
	go func() {
		defer close(dialed)
		b, err = dial(first, systemBus)
	}()
	select {
	case <-dialed:
		if err == nil {
			return b.alsoEnding(giveUp), nil
		}
	case <-time.After(busPatience):
		d.busSlowAt.Store(new(time.Now()))
	}
	if direct, err := dial(ctx, systemdSocket); err == nil {
		giveUp()
		return direct, nil
	}
	if <-dialed; err != nil {
		giveUp()
		return nil, err
	}
	return b.alsoEnding(giveUp), nil
}

// reexecPatience is how long systemd may be away. Upgrades of packages have it replace its program.
const reexecPatience = 10 * time.Second

// withSystemd calls f with a connection, and again with a new one if systemd or the bus has gone away meanwhile.
func (d *Driver) withSystemd(ctx context.Context, f func(b *bus) error) error {
	var awaySince time.Time
	for {
		b, err := d.dialSystemd(ctx)
		away := err != nil && (!awaySince.IsZero() || d.expectsSystemd())
		if err == nil {
			err = f(b)
			away = err != nil && (!b.conn.Connected() || unanswered(err))
			b.close()
		}
		if awaySince.IsZero() {
			awaySince = time.Now()
		}
		if !away || time.Since(awaySince) > reexecPatience {
			return err
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(proc.SettlePause):
		}
	}
}

// expectsSystemd reports whether systemd has a socket for this process. It accepts no connection there during a daemon-reexec.
func (d *Driver) expectsSystemd() bool {
	_, err := os.Stat(strings.TrimPrefix(systemdSocket, "unix:path="))
	return err == nil && os.Geteuid() == 0 && d.SystemBus == "" && os.Getenv("DBUS_SYSTEM_BUS_ADDRESS") == ""
}

// unanswered reports whether an error is the bus's word that systemd has not taken or answered a call.
func unanswered(err error) bool {
	e, ok := errors.AsType[dbus.Error](err)
	name, _ := strings.CutPrefix(e.Name, "org.freedesktop.DBus.Error.")
	return ok && slices.Contains([]string{"NoReply", "Disconnected", "ServiceUnknown", "NameHasNoOwner"}, name)
}

// alsoEnding has the closing of the connection call a function.
func (b *bus) alsoEnding(f context.CancelFunc) *bus {
	end := b.end
	b.end = func() { end(); f() }
	return b
}

// dialBus makes a connection that closes by itself shortly after ctx has ended.
func dialBus(ctx context.Context, address string) (*bus, error) {
	// The connection outlives the operation's time a little: the state of the unit
	// then is part of the message.
	life, end := context.WithCancel(context.WithoutCancel(ctx))
	context.AfterFunc(ctx, func() { time.AfterFunc(proc.KillWait, end) })
	direct := address == systemdSocket
	conn, err := dbus.Dial(address, dbus.WithContext(life))
	if err == nil {
		if err = conn.Auth(nil); err == nil && direct {
			err = awaken(ctx, conn)
		} else if err == nil {
			err = conn.Hello()
		}
		if err != nil {
			_ = conn.Close()
		}
	}
	if errors.Is(err, fs.ErrNotExist) {
		err = fmt.Errorf("%w: %w", proc.ErrNotFound, err)
	}
	if err != nil {
		end()
		return nil, fmt.Errorf("%w: the system bus at %s does not answer: %w", ErrSystemd, address, err)
	}
	return &bus{conn: conn, manager: conn.Object(systemdName, systemdPath), end: end, direct: direct}, nil
}

// awaken pings systemd until it answers. It leaves a message that it has read together with the
// end of the authentication unanswered until the next one comes.
func awaken(ctx context.Context, conn *dbus.Conn) error {
	for wait := busPatience / 10; ; wait *= 2 {
		short, cancel := context.WithTimeout(ctx, wait)
		err := conn.Object(systemdName, systemdPath).CallWithContext(short, "org.freedesktop.DBus.Peer.Ping", 0).Err
		cancel()
		if !errors.Is(err, context.DeadlineExceeded) || ctx.Err() != nil {
			return err
		}
	}
}

func (b *bus) close() {
	_ = b.conn.Close()
	b.end()
}
