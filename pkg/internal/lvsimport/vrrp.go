package lvsimport

import (
	"cmp"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/pkg/internal/lvs"
)

// keepalived is one import of a keepalived.conf.
type keepalived struct {
	Plan
	top  *statement
	node string
	// scriptUser is the global script_user.
	scriptUser *statement
	floating   map[netip.Addr]bool
}

// Keepalived imports the keepalived.conf of a node. configID selects its @ lines.
func Keepalived(file, node, configID string) (*Plan, error) {
	text, err := readText(file)
	if err != nil {
		return nil, err
	}
	return convert(newReader(configID), file, text, node)
}

func convert(r *reader, file, text, node string) (*Plan, error) {
	top, err := r.parse(file, text)
	if err != nil {
		return nil, err
	}
	k := &keepalived{top: top, node: node, floating: map[netip.Addr]bool{}}
	for _, g := range top.all("global_defs") {
		k.scriptUser, k.Sync = cmp.Or(g.one("script_user"), k.scriptUser), cmp.Or(g.value("lvs_sync_daemon"), k.Sync)
	}
	k.instances()
	for _, s := range top.all("virtual_server") {
		k.virtualServer(s)
	}
	k.Notes = append(r.skipped, top.notes()...)
	slices.SortStableFunc(k.Notes, func(a, b Note) int { return cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line)) })
	return &k.Plan, nil
}

// instances makes a group of each sync group, and of each instance that is in none.
func (k *keepalived) instances() {
	done := map[*statement]bool{}
	add := func(s *statement, g *Group) {
		if len(g.Addresses)+len(g.Routes) == 0 {
			s.refuse("it has no address")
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
					k.instance(i, g, weighted)
				} else {
					member.remark(Dropped, "there is no vrrp_instance %s, or it is in another group", name)
				}
			}
		}
		k.tracks(s, g, weighted)
		add(s, g)
	}
	for _, s := range k.top.all("vrrp_instance") {
		if !done[s] {
			g := &Group{Name: identifier(s.arg(0))}
			k.instance(s, g, true)
			add(s, g)
		}
	}
}

func (k *keepalived) instance(s *statement, g *Group, weighted bool) {
	nic := s.value("interface")
	for _, a := range s.entries("virtual_ipaddress", "virtual_ipaddress_excluded") {
		k.address(a, g, nic)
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
	priority, stays := s.one("priority"), s.one("nopreempt").on()
	priority.rest()
	state := strings.ToUpper(s.value("state"))
	if state != "MASTER" && state != "BACKUP" {
		s.one("state").refuse("%q is neither MASTER nor BACKUP", state)
	}
	if state == "MASTER" && !stays {
		g.Prefer = k.node
		priority.remark(Changed, "the other nodes' priorities are not in this file; %s prefers %s, the MASTER", g.Name, k.node)
	} else {
		priority.remark(Changed, "the other nodes' priorities are not in this file; only a MASTER without nopreempt becomes a preferred node")
	}
}

// prefix reads an address with or without a prefix length.
func prefix(text string) (netip.Prefix, error) {
	if a, err := netip.ParseAddr(text); err == nil {
		return a.Prefix(a.BitLen())
	}
	return netip.ParsePrefix(text)
}

func (k *keepalived) address(s *statement, g *Group, nic string) {
	p, err := prefix(s.keyword)
	if err != nil || k.floating[p.Addr()] {
		s.refuse("it is not an IP address, or is listed twice")
		return
	}
	a := Address{Prefix: p, NIC: nic}
	fields := map[string]*string{"dev": &a.NIC, "label": &a.Label, "brd": &a.Broadcast, "broadcast": &a.Broadcast}
	var others []string
	for words := s.rest(); len(words) > 0; words = words[1:] {
		if field := fields[words[0]]; field != nil && len(words) > 1 {
			*field, words = words[1], words[1:]
		} else {
			others = append(others, words[0])
		}
	}
	if len(others) > 0 {
		s.remark(Dropped, "%q is left out", strings.Join(others, " "))
	}
	if a.Label = strings.TrimPrefix(a.Label, a.NIC+":"); a.Broadcast == "+" {
		a.Broadcast = ""
	}
	k.floating[p.Addr()], g.Addresses = true, append(g.Addresses, a)
}

// route takes a route whole or not at all: a part of one would be another route.
func route(s *statement, g *Group) {
	names := map[string]string{"to": "destination", "via": "gateway", "gw": "gateway", "dev": "device", "src": "source", "table": "table"}
	var params []string
	for words := append([]string{s.keyword}, s.rest()...); len(words) > 0; words = words[1:] {
		name := names[words[0]]
		if name != "" && len(words) > 1 {
			words = words[1:]
		} else if _, err := prefix(words[0]); err == nil || words[0] == "default" {
			name = "destination"
		} else {
			name = ""
		}
		if name == "" || slices.Contains(params, name) {
			s.refuse("the agent Route has no equivalent of %q", words[0])
			return
		}
		params = append(params, name, words[0])
	}
	if !slices.Contains(params, "destination") {
		s.refuse("the route has no destination")
		return
	}
	g.Routes = append(g.Routes, params)
}

func (k *keepalived) tracks(s *statement, g *Group, weighted bool) {
	add := func(use *statement, t Track) {
		if len(use.args) > 0 && use.args[0] == "weight" && !t.weigh(use.rest()[1:]) {
			use.refuse("write weight NUMBER [reverse]")
			return
		}
		switch {
		case t.Weight != 0 && !weighted:
			use.remark(Unneeded, "keepalived ignores weighted tracking in a sync group")
			return
		case t.Weight != 0:
			use.remark(Changed, "any weight outweighs the preferred node; the node with the least failed weight wins")
		}
		if !slices.Contains(g.Tracks, t) {
			g.Tracks = append(g.Tracks, t)
		}
	}
	for _, use := range s.entries("track_interface") {
		add(use, Track{Name: use.keyword, Interface: use.keyword, Interval: time.Second, Timeout: time.Second, Rise: 1, Fall: 1})
	}
	for _, use := range s.entries("track_script") {
		def := k.top.named("vrrp_script", use.keyword)
		t := Track{Name: use.keyword, Script: k.command(def, "script"), Interval: def.one("interval").seconds(time.Second),
			Rise: def.one("rise").number(1, 1, 1000), Fall: def.one("fall").number(1, 1, 1000)}
		t.Timeout = def.one("timeout").seconds(t.Interval)
		if w := def.one("weight"); t.Script == "" || w != nil && !t.weigh(w.rest()) {
			def.refuse("it has no script, or a weight that is not a number")
			use.refuse("there is no usable vrrp_script of this name")
			continue
		}
		add(use, t)
	}
}

// weigh reads NUMBER [reverse|noreverse].
func (t *Track) weigh(words []string) bool {
	number, mode, _ := strings.Cut(strings.Join(words, " "), " ")
	n, err := strconv.Atoi(number)
	t.Weight, t.Reverse = n, mode == "reverse" || mode == "" && t.Reverse
	return err == nil && n >= -254 && n <= 254 && slices.Contains([]string{"", "reverse", "noreverse"}, mode)
}

// command returns the shell command for the script of a block, run as the block's user.
func (k *keepalived) command(block *statement, keyword string) string {
	script := block.one(keyword)
	text := strings.Join(script.rest(), " ")
	if strings.Contains(text, "/dev/tcp/") && strings.HasPrefix(text, "<") {
		text = "bash -c " + lvs.ShellQuote(text)
	}
	user := cmp.Or(block.one("user"), k.scriptUser)
	if user == nil {
		script.remark(Changed, "it runs as root, also if the account keepalived_script exists")
	}
	if name := user.arg(0); text != "" && name != "" && name != "root" {
		group := `"$(id -g ` + lvs.ShellQuote(name) + `)"`
		if user.arg(1) != "" {
			group = lvs.ShellQuote(user.arg(1))
		}
		return "setpriv --reuid " + lvs.ShellQuote(name) + " --regid " + group + " --clear-groups sh -c " + lvs.ShellQuote(text)
	}
	return text
}
