package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/pkg/cli/admin"
	"github.com/quorate/quorate/pkg/cli/rollout"
	"github.com/quorate/quorate/pkg/config/authkeys"
	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/edit/clusterfile"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// wish is the cluster that init is asked for, by a file or by arguments.
type wish struct {
	clusterfile.Membership
	// source names the file, or the arguments.
	source string
	// fromFile tells that apply can make a cluster what the source says.
	fromFile bool
	// cluster is the name for ha.cf, or "" if none is asked for.
	cluster string
	// authkeys is the text of that file, or "" if no key is given.
	authkeys string
	// plan makes the files, if they are needed.
	plan func() (*Plan, error)
}

func (w *wish) isArbiter(name string) bool {
	return w.Arbiter != nil && strings.EqualFold(w.Arbiter.Name, name)
}

func (w *wish) isNode(name string) bool {
	return slices.ContainsFunc(w.Nodes, func(n clusterfile.Member) bool { return strings.EqualFold(n.Name, name) })
}

// wishOfArguments is the wish of "init NAME=ADDRESS...".
func (o *options) wishOfArguments(ctx context.Context, args []string) (*wish, error) {
	p, err := o.plan(ctx, args)
	if err != nil {
		return nil, exitcode.Errorf(exitcode.Usage, "quorate init: %w", err)
	}
	w := &wish{source: "the arguments", cluster: o.cluster, plan: func() (*Plan, error) { return p, nil }}
	w.Interface = o.iface
	for _, n := range p.Nodes {
		if member := (clusterfile.Member{Name: n.Name, Addresses: []string{n.Address}}); n.Name == p.arbiter {
			w.Arbiter = &member
		} else {
			w.Nodes = append(w.Nodes, member)
		}
	}
	return w, nil
}

// wishOfFile is the wish of "init --file". key, if given, replaces the file's authkey.
func (o *options) wishOfFile(ctx context.Context, path, key string) (*wish, error) {
	f, err := admin.ReadClusterFile(o.env, path)
	if err != nil {
		return nil, err
	}
	w := &wish{Membership: f.Membership(), source: f.Name, fromFile: true}
	if len(w.Nodes) == 0 || len(w.Voters()) < 2 {
		return nil, w.mistake(f.Line("nodes"), "list them under nodes, as NAME: ADDRESS", errors.New("a cluster has two nodes or more"))
	}
	keys, err := admin.ReadClusterKey(f, key, filepath.Dir(path))
	if err != nil {
		return nil, err
	}
	if keys != nil {
		w.authkeys = Marker + "\n" + string(authkeys.Format(*keys))
	}
	w.plan = func() (*Plan, error) { return w.filePlan(ctx) }
	return w, nil
}

func (w *wish) mistake(line int, remedy string, err error) error {
	return &exitcode.Exit{Code: exitcode.DataErr, Err: diag.Errors{diag.New(w.source, line, diag.Error, remedy, err.Error())}}
}

// filePlan resolves the names, and makes a key if there is none.
func (w *wish) filePlan(ctx context.Context) (*Plan, error) {
	m, voters := w.Membership, w.Voters()
	for i, n := range voters {
		hosts := n.Addresses
		if len(hosts) == 0 && !m.HasLinks() {
			hosts = []string{n.Name}
		}
		voters[i].Addresses = nil
		for _, host := range hosts {
			a, err := rollout.Resolve(ctx, host)
			if err != nil {
				return nil, w.mistake(n.Line, "", err)
			}
			if j := slices.IndexFunc(voters[:i], func(x clusterfile.Member) bool { return slices.Contains(x.Addresses, a.String()) }); j >= 0 {
				return nil, w.mistake(n.Line, "give each node its own address", fmt.Errorf("%s is also the address of %s", a, voters[j].Name))
			}
			voters[i].Addresses = append(voters[i].Addresses, a.String())
		}
	}
	if m.Nodes = voters[:len(m.Nodes)]; m.Arbiter != nil {
		m.Arbiter = &voters[len(m.Nodes)]
	}
	lines := m.HACF(func(address string) string { return interfaceFor(voters, address) })
	text := Marker + "\n\n" + strings.Join(lines, "\n") + "\n"
	keys := cmp.Or(w.authkeys, (&Plan{Secret: newSecret()}).Authkeys())
	return copiedPlan(map[string][]byte{"ha.cf": []byte(text), "authkeys": []byte(keys)})
}

// interfaceFor returns the interface for heartbeats to an address: the one on that network,
// else the one with this machine's address of the same link, else eth0.
func interfaceFor(voters []clusterfile.Member, address string) string {
	link := 0
	for _, n := range voters {
		link = max(link, slices.Index(n.Addresses, address))
	}
	near, _ := interfaceOf(netip.MustParseAddr(address)) // filePlan has resolved them all
	for _, n := range voters {
		if link < len(n.Addresses) {
			if name, own := interfaceOf(netip.MustParseAddr(n.Addresses[link])); own {
				return cmp.Or(near, name)
			}
		}
	}
	return cmp.Or(near, "eth0")
}
