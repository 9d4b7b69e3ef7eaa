package unit

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/godbus/dbus/v5"

	"github.com/quorate/quorate/lrm/lrmcore"
)

// KeepMountedAtShutdown has systemd unmount a file system only after the cluster has stopped. A line with
// nofail in /etc/fstab takes that order away. An idle transient unit between the two restores it without a reload.
func (d *Driver) KeepMountedAtShutdown(op lrmcore.Op) {
	dir, _ := op.Mount.Dir() // the monitor reports a mount that is gone
	if _, err := os.Stat(d.SystemdDir); err != nil || dir == "" {
		return
	}
	type property struct {
		Name  string
		Value dbus.Variant
	}
	type command struct {
		Path          string
		Args          []string
		IgnoreFailure bool
	}
	type auxiliary struct {
		Name       string
		Properties []property
	}
	name := escapePath(dir)
	properties := []property{
		{"Description", dbus.MakeVariant("Keep " + dir + " mounted until the cluster has stopped")},
		{"After", dbus.MakeVariant([]string{name + ".mount"})},
		{"Before", dbus.MakeVariant([]string{"quorate.service", "quorate-shutdown.service"})},
		{"RemainAfterExit", dbus.MakeVariant(true)},
		{"ExecStart", dbus.MakeVariant([]command{{"/bin/true", []string{"true"}, true}})},
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	err := d.withSystemd(ctx, func(b *bus) error {
		// A start job that waited for other units would hold back a restart of the daemon.
		return b.manager.CallWithContext(ctx, systemdManager+".StartTransientUnit", 0, "quorate-keep-"+name+".service", "ignore-dependencies", properties, []auxiliary{}).Err
	})
	if e, _ := errors.AsType[dbus.Error](err); err != nil && e.Name != systemdName+".UnitExists" {
		d.Logger.Warn(fmt.Sprintf("a shutdown may unmount %s of %s under its services if /etc/fstab gives it the option nofail: %v", dir, op.Resource, err))
	}
}

// escapePath is systemd-escape --path for a clean absolute path.
func escapePath(path string) string {
	var name strings.Builder
	for i, c := range []byte(path[1:]) {
		switch {
		case c == '/':
			name.WriteByte('-')
		case 'a' <= c && c <= 'z', 'A' <= c && c <= 'Z', '0' <= c && c <= '9', c == '_', c == ':', c == '.' && i > 0:
			name.WriteByte(c)
		default:
			fmt.Fprintf(&name, `\x%02x`, c)
		}
	}
	return name.String()
}
