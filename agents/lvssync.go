package agents

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/quorate/quorate/pkg/lvs/ipvs"
)

// bothRoles is the role of directors that announce their connections and learn others'.
const bothRoles = "both"

// syncRoles are the sync daemons that run while the resource is started, and those that
// run when it was stopped.
func syncRoles(c *request) (started, stopped []ipvs.Role) {
	switch c.str("role") {
	case bothRoles:
		return []ipvs.Role{ipvs.Master, ipvs.Backup}, nil
	case string(ipvs.Master):
		return []ipvs.Role{ipvs.Master}, []ipvs.Role{ipvs.Backup}
	}
	return []ipvs.Role{ipvs.Backup}, []ipvs.Role{ipvs.Master}
}

// newLVSSyncDaemonSwap makes the agent that lets the active director tell the others of
// its connections.
func newLVSSyncDaemonSwap() *standard {
	return &standard{
		separate: true,
		meta: metaData{
			name: "LVSSyncDaemonSwap", shortdesc: "Synchronizes IPVS connections between directors",
			longdesc: "The kernel's IPVS announces its connections to other directors (role master) and learns theirs (backup), so that established connections survive a move. As a clone with the role both every director does both. Otherwise a stop swaps one role for the other.",
			params: []metaParam{
				{name: "role", typ: "string", def: "master", unique: true, shortdesc: "The role while started", longdesc: "master or backup, where a stop swaps to the other one, or both, where a stop ends both."},
				{name: "interface", typ: "string", def: "eth0", shortdesc: "Interface that leads to the other directors"},
				{name: "syncid", typ: "integer", def: "0", shortdesc: "Number of this group of directors", longdesc: "0 to 255; a backup with 0 learns from everybody on the network."},
			},
			actions: usualActions("20s", "20s", "20s", "10s"),
		},
		args: []string{"role", "interface", "syncid"},
		check: func(c *request) error {
			if r := c.str("role"); r != string(ipvs.Master) && r != string(ipvs.Backup) && r != bothRoles {
				return badSpec("role=%q is not master, backup or both", r)
			}
			if n := c.num("syncid"); n > 255 {
				return badSpec("syncid=%d is more than 255", n)
			}
			return nil
		},
		actions: map[string]action{
			"start": withSync(func(ctx context.Context, s *syncDaemons) error {
				on, off := syncRoles(s.request)
				if err := s.stop(ctx, off); err != nil {
					return err
				}
				return s.start(ctx, on)
			}),
			"stop": without(nil, withSync(func(ctx context.Context, s *syncDaemons) error {
				off, on := syncRoles(s.request)
				if err := s.stop(ctx, off); err != nil {
					return err
				}
				if err := s.start(ctx, on); err != nil {
					s.info("stopped, but this node does not learn the connections of others: %v", err)
				}
				return nil
			})),
			"monitor": without(errNotRunning, withSync(func(_ context.Context, s *syncDaemons) error {
				on, _ := syncRoles(s.request)
				var missing []ipvs.Role
				for _, r := range on {
					switch d := s.of(r); {
					case d == nil:
						missing = append(missing, r)
					case d.Interface != s.str("interface"):
						return fmt.Errorf("the sync daemon %s runs on %s, not on %s", r, d.Interface, s.str("interface"))
					}
				}
				switch {
				case len(missing) == len(on):
					return errNotRunning
				case len(missing) > 0:
					return fmt.Errorf("the sync daemon %s does not run", missing[0])
				}
				return nil
			})),
		},
	}
}

// syncDaemons are those of this kernel as a request finds them.
type syncDaemons struct {
	*request
	kernel  *ipvs.Kernel
	running []ipvs.SyncDaemon
}

// withSync calls f with the sync daemons that run.
func withSync(f func(context.Context, *syncDaemons) error) action {
	return func(ctx context.Context, c *request) error {
		s := &syncDaemons{request: c, kernel: &ipvs.Kernel{}}
		var err error
		if s.running, err = s.kernel.Daemons(ctx); errors.Is(err, ipvs.ErrNoIPVS) {
			return &specError{rc: ocfErrInstalled, msg: fmt.Sprintf("connections cannot be shared with other directors: %v", err), cause: err}
		}
		if err != nil {
			return err
		}
		return f(ctx, s)
	}
}

// without is the outcome of an action where the kernel has no IPVS: then none of its
// sync daemons can run.
func without(outcome error, f action) action {
	return func(ctx context.Context, c *request) error {
		if err := f(ctx, c); !errors.Is(err, ipvs.ErrNoIPVS) {
			return err
		}
		return outcome
	}
}

// of is the sync daemon of a role, nil if there is none.
func (s *syncDaemons) of(r ipvs.Role) *ipvs.SyncDaemon {
	if i := slices.IndexFunc(s.running, func(d ipvs.SyncDaemon) bool { return d.Role == r }); i >= 0 {
		return &s.running[i]
	}
	return nil
}

func (s *syncDaemons) stop(ctx context.Context, roles []ipvs.Role) error {
	for _, r := range roles {
		if s.of(r) == nil {
			continue
		}
		if err := s.kernel.StopDaemon(ctx, r); err != nil && !errors.Is(err, ipvs.ErrDaemonNotRun) {
			return err
		}
		s.info("ipvs_sync%s down", r)
	}
	return nil
}

func (s *syncDaemons) start(ctx context.Context, roles []ipvs.Role) error {
	for _, r := range roles {
		if s.of(r) != nil {
			continue
		}
		err := s.kernel.StartDaemon(ctx, ipvs.SyncDaemon{Role: r, Interface: s.str("interface"), SyncID: s.num("syncid")})
		if err != nil && !errors.Is(err, ipvs.ErrDaemonRuns) {
			return err
		}
		s.info("ipvs_sync%s up", r)
	}
	return nil
}
