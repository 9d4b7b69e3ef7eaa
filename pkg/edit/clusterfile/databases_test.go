package clusterfile

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/config/plan"
	"github.com/quorate/quorate/pkg/edit"
	"github.com/quorate/quorate/pkg/postgres/definition"
)

const databaseFile = `fence: disable
postgres:
  db:
    address: 192.0.2.20
    read-address: 192.0.2.21/24
    allow: [10.0.0.0/8, 192.0.2.7/32]
    durability: strict
    node: [a, b]
    port: 5433
    version: 15
    set:
      password_encryption: scram-sha-256
      search_path: it's, "$user"
      ssl_key_file: server.key
`

// exported returns the cluster's file, which must build the same configuration here and on a new cluster.
func (c *cluster) exported() string {
	c.Helper()
	out, err := Export(c.Context(), c.root, c.catalog, Membership{})
	if err != nil {
		c.Fatal(err)
	}
	if r, err := c.build(string(out.Text)); err != nil || r.Want != c.root {
		c.Fatalf("the export does not come back: %v\n%s", err, out.Text)
	}
	fresh := newCluster(c.TB)
	fresh.apply(string(out.Text))
	if m := newMatcher(c.root); m.meaning(c.root.First("configuration")) != m.meaning(fresh.root.First("configuration")) {
		c.Fatalf("a new cluster differs: %v", plan.Diff(c.root, fresh.root))
	}
	return string(out.Text)
}

func TestDatabaseRoundTrip(t *testing.T) {
	c := newCluster(t)
	if r, err := c.build(databaseFile); err != nil || len(r.Secrets) > 0 {
		t.Fatalf("the password is not left to apply: %v", err)
	} else if len(r.Mistakes) > 0 {
		t.Fatal(r.Mistakes)
	}
	c.apply(databaseFile)
	if s, err := definition.Read(c.root, "db"); err != nil || s.Settings["search_path"] != `it's, "$user"` || s.Data != "/var/lib/postgresql/15/db" || s.ReadAddress.Bits != 24 {
		t.Fatalf("%v, %+v", err, s)
	}
	if text := c.exported(); !strings.HasSuffix(text, databaseFile) {
		t.Errorf("exported as\n%s", text)
	}
	c.do(edit.Request{Do: edit.Set, Resource: "db", Definition: edit.Definition{Prefer: []string{"b"}, Ops: []edit.Pair{{Name: "stop.timeout", Value: "10min"}, {Name: "monitor.timeout", Value: "1min"}}}})
	c.do(edit.Request{Do: edit.Set, Resource: "db-address", Definition: edit.Definition{Params: []edit.Pair{{Name: "nic", Value: "eth1"}}}})
	c.do(edit.Request{Do: edit.Add, Resource: "app", Definition: edit.Definition{Agent: "ocf:quorate:Dummy", After: []string{"db"}}})
	if text := c.exported(); !strings.Contains(text, "\npostgres:\n") || strings.Contains(text, "\ncib:") {
		t.Errorf("what was added has cost the short form:\n%s", text)
	}
	c.do(edit.Request{Do: edit.Unconstrain, Name: "db-address-after-demote"})
	c.exported()
}

func TestDatabaseKeepsTheVersionThatWasFound(t *testing.T) {
	c, installed := newCluster(t), 16
	for range 2 {
		f, err := Parse("f", []byte("postgres: {db: {address: 192.0.2.20}}"))
		if err != nil {
			t.Fatal(err)
		}
		f.Installed = func(*cib.Element, definition.Spec) (int, error) { return installed, nil }
		r, err := f.Build(t.Context(), c.root, c.catalog)
		if err != nil {
			t.Fatal(err)
		}
		if s, _ := definition.Read(r.Want, "db"); s.Version != 16 {
			t.Errorf("version %d with %d installed", s.Version, installed)
		}
		c.root, installed = r.Want, 18
	}
}

func TestDatabaseMistakesHaveTheirLines(t *testing.T) {
	for _, x := range [][3]string{
		{"192.0.2.20", "192.0.2.20:5432", "f:4:"},
		{"192.0.2.21/24", "192.0.2.20", "f:5:"},
		{"10.0.0.0/8", "10.0.0.1/8", "f:6:"},
		{"strict", "safe", "f:7:"},
		{"5433", "80", "f:9:"},
		{"version: 15", "version: 15.4", "f:10:"},
		{"ssl_key_file: server.key", "synchronous_commit: off", "f:14:"},
		{"ssl_key_file: server.key", "primary_conninfo: host=x", "f:14:"},
	} {
		if _, err := newCluster(t).build(strings.Replace(databaseFile, x[0], x[1], 1)); err == nil || !strings.HasPrefix(err.Error(), x[2]) {
			t.Errorf("%s: %v", x[1], err)
		}
	}
}
