package lrm

import (
	"context"
	"crypto/rand"

	"github.com/godbus/dbus/v5"
)

// onlyByDependency is the error with which systemd refuses to stop a unit that has RefuseManualStop=.
const onlyByDependency = systemdName + ".OnlyByDependency"

// startConflicting stops such a unit by starting an empty slice that conflicts with it. The job
// ends after that stop, and systemd then removes the slice. A drop-in would need a reload, for
// which a deadline may leave no time, and would let people stop the unit too.
func (b *bus) startConflicting(ctx context.Context, unit string) *dbus.Call {
	type property struct {
		Name  string
		Value dbus.Variant
	}
	properties := []property{
		{"Description", dbus.MakeVariant("Cluster stop of " + unit)},
		{"Conflicts", dbus.MakeVariant([]string{unit})},
		{"After", dbus.MakeVariant([]string{unit})},
		{"DefaultDependencies", dbus.MakeVariant(false)}, // or it could not start during a shutdown
		{"StopWhenUnneeded", dbus.MakeVariant(true)},
	}
	var auxiliary []struct {
		Name       string
		Properties []property
	}
	return b.manager.CallWithContext(ctx, systemdManager+".StartTransientUnit", 0, "quorate_stop_"+rand.Text()+".slice", "replace", properties, auxiliary)
}
