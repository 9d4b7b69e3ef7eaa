package lvsimport

import (
	"cmp"
	"net/netip"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// keepalived is one import of a keepalived.conf.
type keepalived struct {
	Plan
	top *statement
	// defs are the blocks global_defs.
	defs []*statement
	host Host
	// secure is enable_script_security.
	secure, mailWanted bool
	floating           map[netip.Addr]bool
}

// Keepalived imports the keepalived.conf of a node.
func Keepalived(file string, host Host) (*Plan, error) {
	text, err := readText(file)
	if err != nil {
		return nil, err
	}
	return convert(newReader(host.ConfigID), file, text, host)
}

func convert(r *reader, file, text string, host Host) (*Plan, error) {
	top, err := r.parse(file, text)
	if err != nil {
		return nil, err
	}
	k := &keepalived{Plan: Plan{Origin: filepath.Base(file)}, top: top, defs: top.all("global_defs"), host: host, floating: map[netip.Addr]bool{}}
	k.global("script_user").rest()
	k.Sync, k.secure = k.global("lvs_sync_daemon").arg(0), k.global("enable_script_security").on()
	k.global("enable_script_security").remark(Changed, "who may write to the scripts is looked at now, and not again")
	k.instances()
	for _, s := range top.all("virtual_server") {
		k.virtualServer(s)
	}
	k.mail()
	k.Notes = append(r.skipped, top.notes()...)
	slices.SortStableFunc(k.Notes, func(a, b Note) int { return cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line)) })
	return &k.Plan, nil
}

// global takes a setting of global_defs.
func (k *keepalived) global(keyword string) (last *statement) {
	for _, g := range k.defs {
		last = cmp.Or(g.one(keyword), last)
	}
	return last
}

// instances makes a group of each sync group, and of each instance that is in none.
func (k *keepalived) instances() {
	done := map[*statement]bool{}
	add := func(s *statement, g *Group) {
		if len(g.Addresses)+len(g.Routes)+len(g.Notify.Meta)+len(g.Instances) == 0 {
			s.remark(Dropped, "it has no address, no route and no notify script")
			return
		}
		k.Groups = append(k.Groups, g)
	}
	for _, s := range k.top.all("vrrp_sync_group") {
		g := &Group{Name: identifier(s.arg(0))}
		weighted := s.one("sync_group_tracking_weight", "global_tracking").on()
		for _, member := range s.entries("group") {
			for _, name := range append([]string{member.keyword}, member.rest()...) {
				if i := k.top.named("vrrp_instance", name); i != nil && !done[i] {
					done[i] = true
					if n := k.instance(i, g, weighted); n.Meta != nil {
						g.Instances = append(g.Instances, n)
					}
				} else {
					member.remark(Dropped, "there is no vrrp_instance %s, or it is in another group", name)
				}
			}
		}
		k.tracks(s, g, weighted)
		k.wantsMail(s, "vrrp", false)
		g.Notify = k.notifier(s, "GROUP", 0)
		add(s, g)
	}
	for _, s := range k.top.all("vrrp_instance") {
		if !done[s] {
			g := &Group{Name: identifier(s.arg(0))}
			g.Notify = k.instance(s, g, true)
			add(s, g)
		}
	}
}

// instance adds an instance to a group, and returns its notify scripts.
func (k *keepalived) instance(s *statement, g *Group, weighted bool) Notifier {
	nic := s.value("interface")
	for _, a := range s.entries("virtual_ipaddress", "virtual_ipaddress_excluded") {
		k.address(a, s, g)
	}
	advertised := s.entries("virtual_ipaddress")
	for _, a := range advertised {
		if strings.Contains(a.keyword, ":") != strings.Contains(advertised[0].keyword, ":") {
			a.remark(Changed, "it is imported, whereas keepalived ignores an address of the other family here")
		}
	}
	for _, r := range s.entries("virtual_routes") {
		route(r, g)
	}
	k.tracks(s, g, weighted)
	k.Sync = cmp.Or(s.value("lvs_sync_daemon_interface"), k.Sync)
	if !slices.ContainsFunc(g.Addresses, func(a Address) bool { return a.NIC == nic }) {
		s.one("interface").remark(Changed, "no address is on %s, so its carrier is not tracked", nic)
	}
	k.preference(s, g)
	k.wantsMail(s, "vrrp", false)
	priority := defaultPriority
	if strings.EqualFold(s.value("state"), "MASTER") {
		priority = ownerPriority
	}
	return k.notifier(s, "INSTANCE", s.one("priority").number(priority, 1, ownerPriority))
}

// The priorities of an instance that names none: with state MASTER it is the address's owner.
const (
	defaultPriority = 100
	ownerPriority   = 255
)

// preference decides whether a group returns to the node of this file. The file does not say
// what priority the others have, but state MASTER and preempt_delay show that it is meant to.
func (k *keepalived) preference(s *statement, g *Group) {
	priority, stays, delay := s.one("priority"), s.one("nopreempt"), s.one("preempt_delay")
	s.one("preempt").on() // the default
	state := strings.ToUpper(s.value("state"))
	if state != "MASTER" && state != "BACKUP" {
		s.one("state").refuse("%q is neither MASTER nor BACKUP", state)
	}
	switch wait := delay.pause(); {
	case state == "MASTER":
		g.Prefer = k.host.Node
		if stays.on() {
			stays.remark(Warning, "keepalived ignores it with state MASTER, and so does the import; to keep %s from returning, write state BACKUP", g.Name)
		}
		if wait > 0 {
			delay.remark(Warning, "keepalived ignores it with state MASTER, and so does the import; to have %s return later, write state BACKUP", g.Name)
		}
	case stays.on():
		delay.remark(Unneeded, "it has no effect with nopreempt")
		priority.remark(Changed, "the other nodes' priorities are not in this file; %s starts on any node, and stays there", g.Name)
		return
	case wait > 0:
		g.Prefer, g.Failback = k.host.Node, max(g.Failback, wait)
	default:
		priority.remark(Changed, "the other nodes' priorities are not in this file; if this one is the highest, write state MASTER to have %s return to %s", g.Name, k.host.Node)
		return
	}
	priority.remark(Changed, "the other nodes' priorities are not in this file; %s prefers %s, as if its own were the highest", g.Name, k.host.Node)
}

// prefix reads an address with or without a prefix length.
func prefix(text string) (netip.Prefix, error) {
	if a, err := netip.ParseAddr(text); err == nil {
		return a.Prefix(a.BitLen())
	}
	return netip.ParsePrefix(text)
}

func (k *keepalived) address(s, instance *statement, g *Group) {
	p, err := prefix(s.keyword)
	if err != nil {
		s.refuse("it is not an IP address")
		return
	}
	a := Address{Prefix: p, NIC: instance.value("interface"), Params: k.announcements(instance, p.Addr().Is6())}
	var label, broadcast, preferred string
	fields := map[string]*string{"dev": &a.NIC, "label": &label, "brd": &broadcast, "broadcast": &broadcast}
	if p.Addr().Is6() {
		fields["preferred_lft"] = &preferred
	}
	var others []string
	for words := s.rest(); len(words) > 0; words = words[1:] {
		if field := fields[words[0]]; field != nil && len(words) > 1 {
			*field, words = words[1], words[1:]
		} else if words[0] == "noprefixroute" {
			a.Params = append(a.Params, "noprefixroute", "true")
		} else if len(words) > 1 && words[0] == "scope" && words[1] == "global" {
			words = words[1:] // the default
		} else {
			others = append(others, words[0])
		}
	}
	if len(others) > 0 {
		s.remark(Dropped, "%q is left out", strings.Join(others, " "))
	}
	a.Params = append(a.Params, "iflabel", strings.TrimPrefix(label, a.NIC+":"), "broadcast", strings.TrimPrefix(broadcast, "+"))
	if p.Addr().Is6() {
		a.Params = append(a.Params, "preferred_lft", k.preferredLifetime(s, p, preferred))
	}
	if k.floating[a.identity()] {
		s.refuse("it is listed twice")
		return
	}
	k.floating[a.identity()], g.Addresses = true, append(g.Addresses, a)
}

// preferredLifetime returns the parameter preferred_lft of an IPv6 address. keepalived deprecates
// only a /128 by default.
func (k *keepalived) preferredLifetime(s *statement, p netip.Prefix, given string) string {
	if _, err := strconv.ParseUint(given, 10, 31); err == nil || given == "forever" {
		return given
	} else if given != "" {
		s.remark(Dropped, "preferred_lft %q is neither a number of seconds nor forever", given)
	}
	if p.IsSingleIP() {
		return "0"
	}
	if len(k.top.all("virtual_server")) > 0 {
		s.remark(Changed, "it is deprecated, so that checks of real servers do not come from it; add preferred_lft forever to let the node choose it as a source")
		return "0"
	}
	return "forever"
}
