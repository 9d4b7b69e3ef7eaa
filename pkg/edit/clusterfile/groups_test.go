package clusterfile

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/edit"
)

// grouped is a file whose resources say only that they are in the group g.
func grouped(names ...string) string {
	text := "fence: disable\nresources:\n"
	for _, name := range names {
		text += "  " + name + ": {agent: Dummy, group: g}\n"
	}
	return text
}

func (c *cluster) members(group string) (ids []string) {
	e, _ := edit.Find(c.root, group)
	for _, p := range e.All("primitive") {
		ids = append(ids, p.ID())
	}
	return ids
}

func TestOnlyMembersOrdersAGroup(t *testing.T) {
	c := newCluster(t)
	for _, step := range []struct{ text, want, diff string }{
		{"resources: {g: {members: [disk, app]}, app: {agent: Dummy}, disk: {agent: Dummy}}", "[disk app]", "members: [disk, app]"},
		{grouped("app", "disk"), "[disk app]", ""},
		{grouped("addr", "app", "disk"), "[disk app addr]", "+     members: [disk, app, addr]"},
		{grouped("addr", "disk"), "[disk addr]", "+     members: [disk, addr]"},
		{grouped("disk", "addr") + "  g: {members: [addr, disk]}", "[addr disk]", "+     members: [addr, disk]"},
	} {
		if diff := c.apply(step.text); fmt.Sprint(c.members("g")) != step.want || !strings.Contains(diff, step.diff) {
			t.Errorf("%s\ngives %v, want %s\n%s", step.text, c.members("g"), step.want, diff)
		}
	}
}

func TestAGroupNeedsAnOrder(t *testing.T) {
	c := newCluster(t)
	c.apply(grouped("disk", "app") + "  g: {members: [disk, app]}")
	for text, want := range map[string]string{
		strings.ReplaceAll(grouped("disk", "app"), "group: g", "group: h"): "f:3: error: the file gives the group h no order (add this line under resources, with the members in the order in which they start: h: {members: [disk, app]})",
		grouped("renamed", "app") + "  g: {prefer: a}":                     "add this line under g, with the members in the order in which they start: members: [renamed, app]",
		grouped("disk", "app", "y", "x"):                                   "members: [disk, app, y, x]",
		grouped("disk", "app") + "  g: {members: disk}":                    "f:4: error: app is not among the members of g",
		grouped("disk") + "  g: {members: [disk, disk]}":                   "f:4: error: disk is twice",
		grouped("disk") + "  g: {members: [disk, ap]}":                     `f:4: error: the member "ap" of g is not defined`,
		grouped("disk") + "  h: {members: [disk]}":                         "f:4: error: disk is in two groups",
		grouped("disk") + "  h: {members: []}":                             "f:4: error: the group h has no members",
		grouped("disk") + "  h: {agent: Dummy, members: [disk]}":           "f:4: error: h has an agent",
	} {
		if _, err := c.build(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\ngives %v\n want %s", text, err, want)
		}
	}
	c.root = nil // apply --check cannot tell whether the group is new
	if r, err := c.build(grouped("disk", "app")); err != nil || len(r.Warnings) != 1 {
		t.Errorf("without a cluster: %+v, %v", r, err)
	}
}
