package clusterfile

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/edit"
)

const (
	partsDatabase = "postgres: {db: {address: 192.0.2.20, read-address: 192.0.2.21}}\n"
	partsServices = `lvs:
  web: {address: "192.0.2.10:80", gateway: 10.1.0.1, real: [10.1.0.11]}
  www: {address: "192.0.2.10:443", real: [10.1.0.11]}
`
	partsFile = "fence: disable\n" + partsDatabase + partsServices
)

// needs returns the objections that name a part of a database or a virtual service.
func (c *cluster) needs(change *edit.Change, err error) string {
	c.Helper()
	if err == nil {
		_, err = edit.Propose(c.Context(), change, c.catalog, false)
	}
	if err != nil {
		c.Fatal(err)
	}
	return strings.Join(slices.DeleteFunc(change.Objections, func(text string) bool { return !strings.Contains(text, "can be cut off") }), "\n")
}

func TestEditsOfGeneratedPartsMeetAnObjection(t *testing.T) {
	c := newCluster(t)
	c.apply(partsFile)
	c.do(edit.Request{Do: edit.Set, Resource: "db", Definition: edit.Definition{Prefer: []string{"b"}}})
	otherIP := edit.Definition{Params: []edit.Pair{{Name: "ip", Value: "192.0.2.99"}}}
	for _, row := range []struct {
		edit.Request
		want string
	}{
		{edit.Request{Do: edit.Unconstrain, Name: "db-address-with-primary"}, "database db needs the constraint db-address-with-primary,"},
		{edit.Request{Do: edit.Score, Name: "db-address-with-primary", Value: "5"}, "database db needs the constraint db-address-with-primary,"},
		{edit.Request{Do: edit.Unconstrain, Name: "db-read-address-unfit"}, "database db needs the constraint db-read-address-unfit,"},
		{edit.Request{Do: edit.Remove, Resource: "db-address"}, "database db needs the address 192.0.2.20,"},
		{edit.Request{Do: edit.Unconstrain, Name: "lvs.web-gateway.with.web"}, "service web needs the constraint lvs.web-gateway.with.web,"},
		{edit.Request{Do: edit.Score, Name: "lvs.web.with.lvs-directors", Value: "0"}, "service web needs the constraint lvs.web.with.lvs-directors,"},
		{edit.Request{Do: edit.Remove, Resource: "web-gateway"}, "service web needs the address 10.1.0.1,"},
		{edit.Request{Do: edit.Set, Resource: "web", Definition: otherIP}, "service www needs the address 192.0.2.10,"},
		{edit.Request{Do: edit.Set, Resource: "db-address", Definition: otherIP}, ""},
		{edit.Request{Do: edit.Remove, Resource: "db-read-address"}, ""},
		{edit.Request{Do: edit.Unconstrain, Name: "db-clone-prefers-b"}, ""},
	} {
		if got := c.needs(row.Change(t.Context(), c.root, c.catalog, time.Now())); !strings.Contains(got, row.want) || row.want == "" && got != "" {
			t.Errorf("%s %s%s: %q, want %q", row.Do, row.Name, row.Resource, got, row.want)
		}
	}
	if got := c.needs(edit.StopForRemoval(c.root, "db-address")); got == "" {
		t.Error("the address is stopped before its removal meets the objection")
	}
}

func TestNewDefinitionsAndTheirTakingBackLoseNoPart(t *testing.T) {
	for _, change := range [][2]string{
		{partsDatabase, ""}, {partsServices, ""}, {", read-address: 192.0.2.21", ""}, {"192.0.2.20", "192.0.2.30"},
		{" gateway: 10.1.0.1,", ""}, {"192.0.2.10:80", "192.0.2.11:80"}, {"192.0.2.10:443", "192.0.2.11:443"}, {"  web:", "  #"},
	} {
		c := newCluster(t)
		c.apply(partsFile)
		before := c.root
		c.apply(strings.Replace(partsFile, change[0], change[1], 1))
		if got := c.needs(edit.Replacement("", before, c.root), nil) + c.needs(edit.TakeBack(c.root, before, c.root, time.Now())); got != "" {
			t.Errorf("%q: %s", change, got)
		}
	}
}

func TestDiffOfOneGeneratedConstraint(t *testing.T) {
	for _, id := range []string{"db-address-with-primary", "lvs.web.with.lvs-directors"} {
		c := newCluster(t)
		c.apply(partsFile)
		before := c.root
		c.do(edit.Request{Do: edit.Unconstrain, Name: id})
		if got := Diff(t.Context(), before, c.root, c.catalog); !slices.Equal(got, []edit.DiffLine{{Sign: "-", Text: "constraint " + id}}) {
			t.Errorf("the removal of %s: %v", id, got)
		}
		if got := c.needs(edit.TakeBack(c.root, before, c.root, time.Now())); got != "" {
			t.Errorf("taking back the removal of %s: %s", id, got)
		}
		if got := c.apply(partsFile); got != "+ constraint "+id+"\n" {
			t.Errorf("the return of %s: %s", id, got)
		}
	}
}
