package agents

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
)

// drbdTarget is what a resource script of DRBD hands to drbdadm: one resource, or "all".
type drbdTarget struct {
	c       *request
	name    string
	stacked bool
}

func (t drbdTarget) adm(ctx context.Context, command string) (string, error) {
	args := []string{"drbdadm", command, t.name}
	if t.stacked {
		args = slices.Insert(args, 1, "-S")
	}
	out, err := t.c.command(ctx, args...)
	return out, drbdWithoutFiles(ctx, t.c, command, t.name, err)
}

// roles returns the distinct local roles of the resources.
func (t drbdTarget) roles(ctx context.Context) ([]string, error) {
	out, err := t.adm(ctx, "role")
	var roles []string
	for _, pair := range strings.Fields(out) {
		role, _, _ := strings.Cut(pair, "/")
		roles = append(roles, role)
	}
	if err != nil && len(roles) == 0 { // a mistake in its files has the same exit code as a resource that is down
		states, unknown := drbdInKernel(ctx, t.c, t.name)
		if unknown != nil && exists(moduleDir) {
			return nil, unknown
		}
		for _, s := range states {
			roles, err = append(roles, s.role), nil
		}
	}
	if unconfigured(err) {
		roles, err = append(roles, "Unconfigured"), nil
	}
	slices.Sort(roles)
	return slices.Compact(roles), err
}

// become gives all the resources a role, with a second between the tries. One that
// is down counts as secondary.
func (t drbdTarget) become(ctx context.Context, want string, tries int) error {
	wrong := func(role string) bool { return role != want && (role != "Unconfigured" || want != "Secondary") }
	for try := 1; ; try++ {
		if roles, err := t.roles(ctx); err == nil && len(roles) > 0 && !slices.ContainsFunc(roles, wrong) {
			return nil
		}
		_, err := t.adm(ctx, strings.ToLower(want))
		if err == nil || try == tries || sleep(ctx, time.Second) != nil {
			return err
		}
	}
}

func (t drbdTarget) start(ctx context.Context) error { return t.become(ctx, "Primary", 6) }
func (t drbdTarget) stop(ctx context.Context) error  { return t.become(ctx, "Secondary", 3) }

func (t drbdTarget) monitor(ctx context.Context) error {
	if _, err := program("drbdadm"); err != nil && t.c.isProbe() {
		return errNotRunning
	}
	roles, err := t.roles(ctx)
	switch {
	case err != nil:
		return err
	case !slices.Contains(roles, "Primary"):
		return errNotRunning
	case len(roles) > 1:
		return fmt.Errorf("only some of the DRBD resources are primary: the roles are %s", strings.Join(roles, ", "))
	}
	return nil
}

// lower returns the resource on which a stacked one lies.
func (t drbdTarget) lower(ctx context.Context) (drbdTarget, error) {
	out, err := t.adm(ctx, "sh-lr-of")
	name := strings.TrimSpace(out)
	if err == nil && name == "" {
		err = badSpec("%s is not a stacked DRBD resource: use drbddisk", t.name)
	}
	return drbdTarget{c: t.c, name: name}, err
}

func (t drbdTarget) startStacked(ctx context.Context) error {
	lower, err := t.lower(ctx)
	if err != nil {
		return err
	}
	if err := lower.start(ctx); err != nil {
		return err
	}
	if _, err := t.adm(ctx, "check-resize"); err != nil {
		t.c.info("%v", err)
	}
	if _, err := t.adm(ctx, "adjust"); err != nil {
		return err
	}
	// The other site may be down; DRBD's own settings bound the wait.
	if _, err := t.adm(ctx, "wait-connect"); err != nil {
		t.c.info("%v", err)
	}
	return t.start(ctx)
}

func (t drbdTarget) stopStacked(ctx context.Context) error {
	lower, err := t.lower(ctx)
	if err != nil {
		return err
	}
	if _, err := t.adm(ctx, "down"); err != nil && !unconfigured(err) {
		return err
	}
	return lower.stop(ctx)
}

// newDRBDScript makes an agent of v1 configurations: started is primary, stopped
// is secondary. DRBD itself is brought up by its init script.
func newDRBDScript(meta metaData, stacked bool, start, stop func(drbdTarget, context.Context) error) *standard {
	on := func(f func(drbdTarget, context.Context) error) action {
		return func(ctx context.Context, c *request) error { return f(drbdTarget{c, c.str("resource"), stacked}, ctx) }
	}
	meta.actions = usualActions("90s", "90s", "20s", "20s", metaAction{name: "status", timeout: "20s"})
	return &standard{separate: true, meta: meta, args: []string{"resource"},
		actions: map[string]action{"start": on(start), "stop": on(stop), "monitor": on(drbdTarget.monitor)}}
}

func newDRBDDisk() *standard {
	return newDRBDScript(metaData{
		name: "drbddisk", shortdesc: "Makes a DRBD resource primary",
		longdesc: "Makes a DRBD resource, which the system has brought up, primary when started and secondary when stopped; for configurations in haresources. As a promotable resource use drbd.",
		params:   []metaParam{{name: "resource", typ: "string", def: "all", unique: true, shortdesc: "Name of the DRBD resource, or all"}},
	}, false, drbdTarget.start, drbdTarget.stop)
}

func newDRBDUpper() *standard {
	return newDRBDScript(metaData{
		name: "drbdupper", shortdesc: "Makes a stacked DRBD resource primary",
		longdesc: "Makes the lower resource primary, then brings the stacked resource up and makes it primary. A stop does the reverse.",
		params:   []metaParam{{name: "resource", typ: "string", required: true, unique: true, shortdesc: "Name of the stacked DRBD resource"}},
	}, true, drbdTarget.startStacked, drbdTarget.stopStacked)
}
