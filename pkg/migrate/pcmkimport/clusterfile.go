package pcmkimport

import (
	"context"
	"slices"
	"strings"

	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/edit/clusterfile"
	"github.com/quorate/quorate/pkg/migrate/importfile"
)

// printFile prints ha.cf and the configuration as a cluster file.
func (c *conversion) printFile(ctx context.Context, env *cli.Env) error {
	importfile.Note(env, "the file has neither the key nor maintenance mode, so a new cluster made from it starts the resources: to take over running ones, import without --yaml first")
	root := c.root.WithChildren(lowerNodeNames(c.root.First("configuration")))
	return importfile.Print(ctx, env, root, nil, c.withAddresses(importfile.Membership(env, c.hacf.String())))
}

// withAddresses moves the addresses from the ucast lines to the nodes if those lines are all of
// the one link. The file has only one interface.
func (c *conversion) withAddresses(m clusterfile.Membership) clusterfile.Membership {
	isLink := func(line string) bool {
		name, _, _ := strings.Cut(line, " ")
		return slices.Contains([]string{"ucast", "ucast6", "mcast", "mcast6", "bcast"}, name)
	}
	links := slices.DeleteFunc(slices.Clone(m.Directives), func(line string) bool { return !isLink(line) })
	if len(links) != len(c.nodes) {
		return m
	}
	iface := strings.Fields(links[0])[1]
	var nodes []clusterfile.Member
	for i, n := range c.nodes {
		if links[i] != byFamily("ucast", n.addrs[0])+" "+iface+" "+n.addrs[0] {
			return m
		}
		nodes = append(nodes, clusterfile.Member{Name: n.name, Addresses: n.addrs[:1]})
	}
	m.Nodes, m.Interface, m.Directives = nodes, iface, slices.DeleteFunc(m.Directives, isLink)
	return m
}
