package daemon

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/ccm/link"
	"github.com/quorate/quorate/pkg/config/configcheck"
	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/config/hacf"
	"github.com/quorate/quorate/pkg/config/haresources"
	"github.com/quorate/quorate/pkg/daemon/guard"
	"github.com/quorate/quorate/pkg/node/v1"
	"github.com/quorate/quorate/pkg/sys/bounded"
)

// admit refuses files that can be read, but with which a running daemon would not come
// back, would lose its peers, or would get a resource that cannot run. Any goroutine may ask.
func (r *reloader) admit(conf *hacf.Config, plan *v1.Plan) error {
	if _, err := quorumPlugins(conf); err != nil {
		return err
	}
	ds := isolating(r.conf, conf, slices.DeleteFunc(r.links().Peers(), r.hasNoVote))
	if r.losesVote != nil && r.losesVote(conf) {
		ds = append(ds, diag.New(conf.File, lineOf(conf.File, "node"), diag.Error, "change the voters first, with quorate node add, quorate node remove or hb_addnode --weight",
			"the cluster has not agreed on these node, arbiter and weight lines, so this node would lose its vote"))
	}
	if conf.Watchdog != r.conf.Watchdog && conf.Watchdog != "" && !r.opts.NoWatchdog {
		if err := guard.CheckWatchdog(conf.Watchdog, r.conf.Watchdog != ""); err != nil {
			ds = append(ds, diag.New(conf.File, lineOf(conf.File, "watchdog"), diag.Error, "correct or free the device, or load its driver", err.Error()))
		}
	}
	if r.active != nil && agentStateDir(conf) != agentStateDir(r.conf) && len(r.active()) > 0 {
		ds = append(ds, diag.New(conf.File, lineOf(conf.File, "env"), diag.Error, "put the node in standby first",
			"env RSCTMP cannot change while this node runs resources: agents would lose track of their services"))
	}
	if (plan == nil) != (r.plan.Load() == nil) && r.inUse() {
		ds = append(ds, diag.New(conf.File, lineOf(conf.File, "crm"), diag.Error, "stop Quorate on all nodes, change the line on each, and start them again",
			"crm cannot change while the daemon runs: haresources and a CIB name resources differently, so services would restart"))
	}
	for _, f := range configcheck.Added(planFindings(&r.opts, r.plan.Load()), planFindings(&r.opts, plan)) {
		ds = append(ds, f.In(filepath.Join(r.opts.ConfigDir, "haresources")))
	}
	return diag.Refusal(append(ds, renamedLines(r.plan.Load(), plan, filepath.Join(r.opts.ConfigDir, "haresources"))...))
}

// inUse reports whether this node has a running peer, or may run a resource.
func (r *reloader) inUse() bool {
	return r.active == nil || len(r.active()) > 0 ||
		slices.ContainsFunc(r.links().Peers(), func(p ccm.PeerStatus) bool { return runs(p, r.conf) && !r.removed(p) })
}

// admitKeys refuses keys with which this node could not hear its running peers.
func (r *reloader) admitKeys(keys *link.Keys) error {
	for id, old := range r.keys.Load().ByID {
		if reflect.DeepEqual(old, keys.ByID[id]) {
			return r.admitSharedKeys(keys)
		}
	}
	if !slices.ContainsFunc(r.links().Peers(), func(p ccm.PeerStatus) bool { return runs(p, r.conf) && !r.removed(p) }) {
		return nil
	}
	return fmt.Errorf("%s has none of the keys that the running nodes use; add the new key on all nodes before you remove the old one or, if this is intended, stop the daemon and start it again",
		filepath.Join(r.opts.ConfigDir, "authkeys"))
}

// admitSharedKeys refuses a step of a rotation that comes too early for a member.
func (r *reloader) admitSharedKeys(keys *link.Keys) error {
	if r.membersAccept == nil || reflect.DeepEqual(keys, r.keys.Load()) {
		return nil
	}
	if err := r.membersAccept(keys); err != nil {
		return fmt.Errorf("%s: %w", filepath.Join(r.opts.ConfigDir, "authkeys"), err)
	}
	return nil
}

// runs reports whether a peer is a live node or arbiter of a configuration.
func runs(p ccm.PeerStatus, conf *hacf.Config) bool {
	return p.Status != "dead" && p.Status != "init" && (conf.HasNode(p.Name) || conf.HasArbiter(p.Name))
}

// removed reports whether a peer was taken out of the cluster. It may still be running,
// but the membership layer no longer lists it.
func (r *reloader) removed(p ccm.PeerStatus) bool {
	return r.peers != nil && !slices.ContainsFunc(r.peers(), func(q ccm.PeerStatus) bool { return q.Name == p.Name })
}

// hasNoVote reports whether a peer was removed, or is heard and has not been added.
func (r *reloader) hasNoVote(p ccm.PeerStatus) bool {
	return r.removed(p) || slices.ContainsFunc(r.electorate(), func(e agree.Elector) bool { return e.Name == p.Name && e.Votes == 0 && !e.Counts })
}

// planFindings returns the mistakes in haresources; the plan is nil with "crm yes".
func planFindings(o *Options, plan *v1.Plan) []configcheck.Finding {
	if plan == nil {
		return nil
	}
	var groups []haresources.Group
	for _, l := range plan.Lines {
		groups = append(groups, l.Group)
	}
	return configcheck.Haresources(context.Background(), groups, newCatalog(o))
}

// warnOfPlan logs those mistakes at the start, which they do not prevent.
func warnOfPlan(o *Options, plan *v1.Plan, log *slog.Logger) {
	for _, f := range planFindings(o, plan) {
		f.Severity = diag.Warning
		log.Warn(f.In(filepath.Join(o.ConfigDir, "haresources")).String())
	}
}

// isolating returns the changes of ha.cf that would separate this node from live peers.
func isolating(old, conf *hacf.Config, peers []ccm.PeerStatus) (ds []diag.Diagnostic) {
	refuse := func(line int, format string, a ...any) {
		ds = append(ds, diag.New(conf.File, line, diag.Error, "if this is intended, stop the daemon and start it again", fmt.Sprintf(format, a...)))
	}
	live := 0
	for _, p := range peers {
		if !runs(p, old) {
			continue
		}
		if live++; !conf.HasNode(p.Name) && !conf.HasArbiter(p.Name) && conf.Autojoin == "none" {
			refuse(lineOf(conf.File, "node"), "%s is running and would no longer be a node", p.Name)
		}
	}
	if live == 0 {
		return nil
	}
	if conf.Cluster != old.Cluster {
		refuse(lineOf(conf.File, "cluster"), "the running nodes call the cluster %q and would not talk to %q", old.Cluster, conf.Cluster)
	}
	kept := map[string]bool{}
	for _, m := range old.Media {
		kept[m.Name()] = kept[m.Name()] || keepsPath(old, conf, m, live)
	}
	if len(conf.Media) > 0 && slices.ContainsFunc(peers, func(p ccm.PeerStatus) bool { return runs(p, old) && !heardOn(p, kept) }) {
		changed := slices.IndexFunc(conf.Media, func(m hacf.Medium) bool { return !slices.ContainsFunc(old.Media, sameMedium(m)) })
		refuse(conf.Media[max(0, changed)].Line, "no link that reaches all running nodes would stay as it is (interface, address, port); add the new link on all nodes before you remove the old one")
	}
	return ds
}

// heardOn reports whether one of the links is up for a peer.
func heardOn(p ccm.PeerStatus, links map[string]bool) bool {
	return slices.ContainsFunc(p.Links, func(l ccm.LinkStatus) bool { return l.Up && links[l.Name] })
}

func sameMedium(a hacf.Medium) func(hacf.Medium) bool {
	return func(b hacf.Medium) bool { a.Line, a.TTL, a.Loop = b.Line, b.TTL, b.Loop; return a == b }
}

// keepsPath reports whether so many peers can still be reached on the network of a medium.
func keepsPath(old, conf *hacf.Config, m hacf.Medium, peers int) bool {
	if m.Kind != hacf.Ucast && slices.ContainsFunc(conf.Media, sameMedium(m)) {
		return true
	}
	if m.Kind != hacf.Ucast && m.Kind != hacf.Bcast {
		return false
	}
	reached := func(c *hacf.Config) (n int) {
		for _, x := range c.Media {
			switch {
			case x.Iface != m.Iface || x.Port != m.Port:
			case x.Kind == hacf.Bcast:
				return peers
			case x.Kind == hacf.Ucast && !ownAddress(x.Address) && (m.Kind == hacf.Bcast || slices.ContainsFunc(old.Media, sameMedium(x))):
				n++
			}
		}
		return min(n, peers)
	}
	return reached(conf) >= reached(old)
}

func ownAddress(address string) bool {
	own, _ := net.InterfaceAddrs()
	return slices.ContainsFunc(own, func(a net.Addr) bool { return strings.HasPrefix(a.String(), address+"/") })
}

// lineOf returns the last line of a file with a directive, or 0.
func lineOf(file, directive string) (line int) {
	text, _ := bounded.ReadFile(file, bounded.Config)
	for i, l := range strings.Split(string(text), "\n") {
		if words := strings.Fields(l); len(words) > 0 && words[0] == directive {
			line = i + 1
		}
	}
	return line
}
