package lrm

import (
	"context"
	"crypto/rand"

	"github.com/godbus/dbus/v5"
)

// onlyByDependency is the error with which systemd refuses to stop a unit that has RefuseManualStop=.
const onlyByDependency = systemdName + ".OnlyByDependency"

// startConflicting stops such a unit by starting a service that conflicts with it and does nothing.
// The job ends after that stop. A drop-in would need a reload, for which a deadline may leave no time,
// and would let people stop the unit too. A slice keeps its default conflict with shutdown.target.
func (b *bus) startConflicting(ctx context.Context, unit string) *dbus.Call {
	type property struct {
		Name  string
		Value dbus.Variant
	}
	type command struct {
		Path          string
		Args          []string
		IgnoreFailure bool
	}
	properties := []property{
		{"Description", dbus.MakeVariant("Cluster stop of " + unit)},
		{"Conflicts", dbus.MakeVariant([]string{unit})},
		{"After", dbus.MakeVariant([]string{unit})},
		{"DefaultDependencies", dbus.MakeVariant(false)}, // or it could not start during a shutdown
		{"Type", dbus.MakeVariant("oneshot")},
		{"ExecStart", dbus.MakeVariant([]command{{"/bin/true", []string{"true"}, true}})},
		{"CollectMode", dbus.MakeVariant("inactive-or-failed")},
	}
	var auxiliary []struct {
		Name       string
		Properties []property
	}
	return b.manager.CallWithContext(ctx, systemdManager+".StartTransientUnit", 0, "quorate_stop_"+rand.Text()+".service", "replace", properties, auxiliary)
}
