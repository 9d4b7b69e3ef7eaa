package definition

import (
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/postgres"
)

func threeNodes(t *testing.T) *cib.Element {
	root, err := cib.ParseText(`<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0"><configuration><crm_config/>
		<nodes><node id="1" uname="a"/><node id="2" uname="b"/><node id="3" uname="c"/></nodes><resources/><constraints/></configuration><status/></cib>`, "test")
	if err != nil {
		t.Fatal(err)
	}
	return root
}

func TestWriteAndRead(t *testing.T) {
	plain := Spec{Name: "db", Version: 15, Address: Address{IP: netip.MustParseAddr("192.0.2.20")}}
	full := plain
	full.ReadAddress, full.Nodes, full.Durability = Address{netip.MustParseAddr("2001:db8::21"), 64}, []string{"a", "c"}, postgres.Strict
	full.Allow, full.Settings = []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")}, map[string]string{"work_mem": "8MB", "archive_command": ""}
	root := threeNodes(t)
	var documents []*cib.Element
	for _, s := range []Spec{plain, full, plain} {
		var err error
		if root, err = Write(root, s); err != nil {
			t.Fatal(err)
		}
		if got, err := Read(root, "db"); err != nil || !reflect.DeepEqual(got, s.WithDefaults()) {
			t.Errorf("%v: read %+v, want %+v", err, got, s.WithDefaults())
		}
		if problems := cib.Check(root); len(problems) > 0 {
			t.Errorf("%+v", problems)
		}
		documents = append(documents, root)
	}
	if !cib.Equal(documents[0], documents[2]) {
		t.Errorf("something is left behind:\n%s", cib.Print(root))
	}
	if got := Servers(documents[1], full); !slices.Equal(got, full.Nodes) {
		t.Errorf("servers on %v", got)
	}
	plain.Name = "db-address"
	if _, err := Write(root, plain); err == nil {
		t.Error("a database has replaced a resource")
	}
}

func TestMistakesByHandWeakenNothing(t *testing.T) {
	root, _ := Write(threeNodes(t), Spec{Name: "db", Version: 15, Address: Address{IP: netip.MustParseAddr("192.0.2.20")}, Durability: postgres.Async,
		Allow: []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")}, Settings: map[string]string{"synchronous_commit": "off"}})
	root, err := cib.ParseText(strings.NewReplacer(`"async"`, `"asink"`, "10.0.0.0/8", "10.0.0/8").Replace(string(cib.Print(root))), "test")
	if err != nil {
		t.Fatal(err)
	}
	s, err := Read(root, "db")
	if err == nil || s.Durability != postgres.Sync || len(s.Settings) > 0 || len(s.Allow) != 1 || !s.Allow[0].Addr().IsLoopback() {
		t.Errorf("%v: %+v", err, s)
	}
}

func TestSettings(t *testing.T) {
	for text, accepted := range map[string]bool{
		"work_mem=8MB": true, "Work_Mem = '8MB'": true, "synchronous_commit=remote_apply": true, "synchronous_commit=on": true, "pg_stat_statements.max=9": true,
		"synchronous_commit=off": false, "synchronous_commit='LOCAL'": false, "synchronous_commit=remote_write": false, "SYNCHRONOUS_COMMIT=0": false,
		"fsync=of": false, "fsync=n": false, "wal_level=minimal": false, "max_wal_senders=0": false, "synchronous_standby_names=*": false,
		"include=/etc/x": false, "a b=1": false, "work_mem=1\nfsync=off": false, "=1": false, "work_mem": false,
	} {
		name, value, err := ParseSetting(text)
		if err == nil {
			err = CheckSetting(name, value, postgres.Sync)
		}
		if (err == nil) != accepted {
			t.Errorf("%q: %v", text, err)
		}
	}
	if err := CheckSetting("synchronous_commit", "off", postgres.Async); err != nil {
		t.Error(err)
	}
}

// FuzzSetting: whatever is accepted becomes one line with one quoted value.
func FuzzSetting(f *testing.F) {
	f.Add(`archive_command='cp ''%p'' /a\' # x'`)
	f.Add(`a='x' 'y'`)
	f.Fuzz(func(t *testing.T, text string) {
		name, value, err := ParseSetting(text)
		if err != nil || CheckSetting(name, value, postgres.Sync) != nil {
			return
		}
		quoted := strings.TrimSuffix(strings.TrimPrefix(Line(name, value), name+" = '"), "'\n")
		if strings.ContainsAny(strings.NewReplacer(`\\`, "", "''", "").Replace(quoted), "'\\\n") {
			t.Errorf("%q leaves its quotes: %s", value, quoted)
		}
	})
}
