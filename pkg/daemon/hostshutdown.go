package daemon

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/godbus/dbus/v5"
	"golang.org/x/sys/unix"
)

// At a shutdown systemd stops the daemon together with the services that the cluster does not control, such as
// a proxy behind a floating address. No order of units covers them all, so the daemon leaves before that: logind
// announces the shutdown, and waits for the holders of delay locks for up to InhibitDelayMaxSec.

const (
	logindName    = "org.freedesktop.login1"
	logindPath    = "/org/freedesktop/login1"
	logindManager = logindName + ".Manager"
	// logindRetry is the pause before the lock is asked for again, as after a restart of the bus.
	logindRetry = 30 * time.Second
)

// leaveBeforeShutdown calls leave when the machine is about to shut down, and delays that until ctx ends.
func (d *Daemon) leaveBeforeShutdown(ctx context.Context, leave func()) {
	if _, err := os.Stat("/run/systemd/system"); err != nil {
		return
	}
	for {
		err := delayShutdown(ctx, func() {
			d.log.Info("the machine is about to shut down: this node leaves the cluster first")
			leave()
		})
		d.log.Debug(fmt.Sprintf("logind does not announce a shutdown: %v", err))
		select {
		case <-ctx.Done():
			return
		case <-time.After(logindRetry):
		}
	}
}

// delayShutdown holds a delay lock until ctx or the connection ends.
func delayShutdown(ctx context.Context, announced func()) error {
	conn, err := dbus.ConnectSystemBus(dbus.WithContext(ctx))
	if err != nil {
		return err
	}
	defer conn.Close()
	signals := make(chan *dbus.Signal, 1)
	conn.Signal(signals)
	if err := conn.AddMatchSignal(dbus.WithMatchSender(logindName), dbus.WithMatchMember("PrepareForShutdown")); err != nil {
		return err
	}
	logind := conn.Object(logindName, logindPath)
	var lock dbus.UnixFD
	if err := logind.Call(logindManager+".Inhibit", 0, "shutdown", "quorate", "Resources move to other nodes first", "delay").Store(&lock); err != nil {
		return err
	}
	defer unix.Close(int(lock))
	for range signals {
		// Any account can send a signal to this connection, so logind is asked.
		var preparing bool
		if logind.StoreProperty(logindManager+".PreparingForShutdown", &preparing) == nil && preparing {
			announced()
		}
	}
	return errors.New("the connection to the system bus has ended")
}
