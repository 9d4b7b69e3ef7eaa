package survey

import (
	"net"
	"os"
	"os/user"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/client/adminapi"
	"github.com/quorate/quorate/pkg/postgres/datadir"
	"github.com/quorate/quorate/pkg/postgres/definition"
)

func TestPackagedCluster(t *testing.T) {
	const listing = "15 main 5432 down postgres /var/lib/postgresql/15/main log\n16 other 5433 online,recovery postgres /srv/x log\n"
	for _, x := range []struct {
		port int
		boot bool
		want string
	}{{5432, true, "pg_dropcluster --stop 15 main"}, {5432, false, ""}, {5433, false, "16/other holds"}, {5434, true, ""}} {
		err := packagedCluster(listing, x.port, "/srv/db", func(string, string) bool { return x.boot })
		if (err == nil) != (x.want == "") || err != nil && !strings.Contains(err.Error(), x.want) {
			t.Errorf("%+v: %v", x, err)
		}
	}
}

func TestDirectoryAndPort(t *testing.T) {
	dir := t.TempDir()
	for _, entry := range []string{"lost+found", "notes", "PG_VERSION"} {
		if err := os.Mkdir(filepath.Join(dir, entry), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := unused(dir); (err == nil) != (entry == "lost+found") {
			t.Errorf("with %s: %v", entry, err)
		}
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if err := portFree(t.Context(), l.Addr().(*net.TCPAddr).Port, "/srv/db"); err == nil || !strings.Contains(err.Error(), "survey.test") {
		t.Errorf("a port that is taken: %v", err)
	}
}

func TestSettingsAreTriedOnAServer(t *testing.T) {
	_, noUser := user.Lookup(definition.DefaultUser)
	if _, err := datadir.Find(0, ""); err != nil || noUser != nil || os.Geteuid() != 0 {
		t.Skip("SKIPPED: needs root, and PostgreSQL with its user")
	}
	for setting, want := range map[string]string{
		`archive_command=echo 'it''s' \ # "x`: "",
		"work_men=8MB":                        `unrecognized configuration parameter "work_men"`,
		"shared_preload_libraries=missing":    `"missing"`,
		"session_preload_libraries=missing":   "nobody could log in",
		"ssl=on":                              "server.crt",
	} {
		t.Run(setting, func(t *testing.T) {
			t.Parallel()
			name, value, _ := definition.ParseSetting(setting)
			got := Run(t.Context(), adminapi.Survey{Spec: definition.Spec{Name: "absent", Settings: map[string]string{name: value}}, Settings: true})
			said := strings.Join(got.Problems, "") + got.Rejected
			if (len(got.Problems) > 0) != (name == "work_men") || (said == "") != (want == "") || !strings.Contains(said, want) {
				t.Errorf("%+v", got)
			}
		})
	}
}
