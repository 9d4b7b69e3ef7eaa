package machines

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/test/lab/vm"
)

// smallMariaDB makes the server fit the machine and its disk.
const smallMariaDB = "[mariadbd]\ninnodb_buffer_pool_size = 16M\ninnodb_log_file_size = 8M\nkey_buffer_size = 1M\naria_pagecache_buffer_size = 4M\nskip_name_resolve\n"

// installMariaDB gives a machine the files of Debian's mariadb-server that a server needs.
func installMariaDB(t *testing.T) func(*vm.Spec) {
	root, err := vm.Unpacked("mariadb-server")
	if err != nil {
		t.Fatal(err)
	}
	return func(spec *vm.Spec) {
		spec.Packages = append(spec.Packages, "mariadb-server-core", "mariadb-client-core", "mariadb-common", "mysql-common")
		for _, file := range []string{"/usr/bin/mariadbd-safe", "/usr/bin/mariadbd-safe-helper", "/lib/systemd/system/mariadb.service", "/etc/mysql/mariadb.conf.d/50-server.cnf"} {
			spec.Files[file] = filepath.Join(root, file)
		}
		spec.Symlinks["/etc/mysql/my.cnf"] = "mariadb.cnf"
		spec.Texts["/etc/mysql/mariadb.conf.d/80-small.cnf"] = smallMariaDB
		spec.Texts["/usr/lib/sysusers.d/mysql.conf"] = "u mysql -\n"
	}
}

// rows is a client on the arbiter's machine that commits numbered rows.
type rows struct {
	s            *storage
	mu           sync.Mutex
	acknowledged []string
}

func (r *rows) sql(ctx context.Context, statement string) (string, bool) {
	ctx, cancel := context.WithTimeout(ctx, 15*time.Second)
	defer cancel()
	res, err := r.s.nodes["n3"].Exec(ctx, "mariadb", "--no-defaults", "--connect-timeout=3", "-h192.0.2.10", "-uclient", "-psecret", "-BNe", statement, "shop")
	return string(res.Stdout) + string(res.Stderr), err == nil && res.Code == 0
}

func commitRows(s *storage) *rows {
	s.says(s.owner(), "ready", "mariadb", "-e", `create database if not exists shop; create table if not exists shop.orders (id int primary key);
grant all on shop.* to client identified by 'secret'; select 'ready'`)
	r := &rows{s: s}
	go func() {
		for id, ctx := 1, s.t.Context(); ctx.Err() == nil; id++ {
			if _, ok := r.sql(ctx, "insert into orders values ("+strconv.Itoa(id)+")"); ok {
				r.mu.Lock()
				r.acknowledged = append(r.acknowledged, strconv.Itoa(id))
				r.mu.Unlock()
			}
			time.Sleep(500 * time.Millisecond)
		}
	}()
	s.t.Cleanup(func() { s.t.Logf("%d rows were acknowledged", len(r.list())) })
	return r
}

func (r *rows) list() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.acknowledged)
}

func (r *rows) progress() {
	r.s.t.Helper()
	before := len(r.list())
	// The first may have been committed earlier.
	r.s.until("new rows are committed", func() (bool, string) { return len(r.list()) > before+1, "none" })
}

func (r *rows) verify(string) {
	r.s.t.Helper()
	want := r.list()
	var stored string
	r.s.until("the rows can be read", func() (ok bool, _ string) {
		stored, ok = r.sql(r.s.t.Context(), "select id from orders")
		return ok, stored
	})
	r.s.requireAll(want, stored)
}

// requireAll requires each acknowledged write among the words of stored.
func (s *storage) requireAll(acknowledged []string, stored string) {
	s.t.Helper()
	has := strings.Fields(stored)
	slices.Sort(has)
	if lost := slices.DeleteFunc(acknowledged, func(id string) bool { _, found := slices.BinarySearch(has, id); return found }); len(lost) > 0 {
		s.t.Fatalf("acknowledged writes are lost: %v", lost)
	}
}

// newDatabase follows docs/drbd.md until the cluster runs MariaDB.
func newDatabase(t *testing.T, install func(*vm.Spec), replace ...string) *storage {
	s := newStorage(t, "/srv/db", install)
	s.form()
	for _, heading := range []string{"Mirror a disk", "Create the database", "Hand it to the cluster"} {
		s.follow("drbd.md", heading, replace...)
	}
	return s
}

// TestDRBDGuide follows docs/drbd.md with real DRBD, MariaDB, systemd and watchdogs, and commits rows through faults.
func TestDRBDGuide(t *testing.T) {
	s := newDatabase(t, installMariaDB(t))
	w := commitRows(s)
	s.stayWhole()
	s.follow("drbd.md", "Switch over")
	s.takesOver(w, "n2")
	s.step("the wrong handler is reported", func() {
		s.ok("n2", "sed", "-i", "s/unfence-peer /after-resync-target /", "/etc/drbd.d/r0.res")
		s.says("n2", "rename the handler", "quorate", "doctor")
		s.ok("n2", "sh", "-ec", "sed -i 's/after-resync-target /unfence-peer /' /etc/drbd.d/r0.res; sync")
	})
	s.whole()
	s.step("the link flaps", func() { s.flap(w, "n2", "n1") })
	s.whole()
	s.step("the unfence handler fails once", func() {
		const handler = "/usr/lib/drbd/crm-unfence-peer.sh"
		s.disconnect(w, "n2")
		s.ok("n2", "mv", handler, handler+".away")
		s.must(s.machines["n2"].Mend())
		s.says("n2", "unfence-peer r0 exit code 127", "dmesg")
		s.ok("n2", "sh", "-ec", "mv "+handler+".away "+handler+"; sync; quorate constraint list | grep drbd-fence-by-handler")
		s.whole()
	})
	s.step("a mistake in DRBD's files is reported, and holds up no stop", func() {
		s.ok("n2", "cp", "/etc/drbd.d/r0.res", "/etc/drbd.d/copy.res")
		s.says("n2", "drbdadm fails", "quorate", "doctor")
		s.ok("n2", "quorate", "node", "standby", "n2")
		s.takesOver(w, "n1")
		s.ok("n2", "sh", "-ec", "test ! -e /sys/block/drbd0; rm /etc/drbd.d/copy.res; sync; quorate node online n2")
		s.whole()
	})
	s.endure(w)
}

// pauseResync requires that a secondary which is catching up counts as no standby, and is not promoted.
func (s *storage) pauseResync(w workload) {
	s.t.Helper()
	s.whole()
	owner := s.owner()
	standby := peerOf(owner)
	s.ok(standby, "drbdadm", "disconnect", "r0")
	s.ok(owner, "drbdadm", "pause-sync", "r0")
	w.progress()
	s.ok(standby, "drbdadm", "connect", "r0")
	s.says(standby, "ds:Inconsistent/UpToDate", "cat", "/proc/drbd")
	s.says(owner, "r0 could be promoted nowhere", "quorate", "status")
	s.says(owner, "disk is not up to date", "quorate", "resource", "move", "r0", standby, "--dry-run")
	if out := s.on(owner, "quorate resource move r0 "+standby); !strings.Contains(out, "refused") || s.owner() != owner {
		s.t.Fatalf("a move during the resync: %s", out)
	}
	s.ok(owner, "drbdadm", "resume-sync", "r0")
	s.whole()
}

// TestDRBDSplitBrain causes a split brain by force, and follows the guide's recovery in both directions.
func TestDRBDSplitBrain(t *testing.T) {
	s := newDatabase(t, installMariaDB(t))
	w := commitRows(s)
	s.pauseResync(w)
	split := func() (owner, standby string) {
		s.whole()
		owner = s.owner()
		standby = peerOf(owner)
		// After an orderly disconnection the handler is not called, so no constraint protects the data.
		s.ok(owner, "quorate", "node", "maintenance", standby)
		s.ok(standby, "sh", "-ec", `drbdadm disconnect r0; drbdadm primary --force r0
mount /dev/drbd0 /mnt; touch /mnt/forced; umount /mnt; drbdadm secondary r0`)
		w.progress()
		s.ok(standby, "drbdadm", "connect", "r0")
		s.ok(owner, "quorate", "node", "online", standby)
		s.says(owner, "cs:StandAlone", "cat", "/proc/drbd")
		s.says(standby, "ds:Outdated/", "cat", "/proc/drbd")
		s.says(owner, "r0 could be promoted nowhere", "quorate", "status")
		return owner, standby
	}
	const recovery = "Recover from a split brain"

	owner, standby := split()
	s.follow("drbd.md", recovery, "n1", owner, "n2", standby)
	s.whole()
	w.verify(owner)
	s.ok(owner, "test", "!", "-e", "/srv/db/forced")

	owner, standby = split()
	s.ok(owner, "quorate", "resource", "set", "r0", "--meta", "target-role=Unpromoted", "--force")
	s.follow("drbd.md", recovery, "n2", owner, "n1", standby)
	s.says(owner, "ds:UpToDate/UpToDate", "cat", "/proc/drbd")
	s.ok(owner, "quorate", "resource", "start", "r0")
	w.progress()
	s.whole()
	s.ok(s.owner(), "test", "-e", "/srv/db/forced")
}

// TestDRBDLinbit is the guide with LINBIT's agent in place of the built-in one.
func TestDRBDLinbit(t *testing.T) {
	agents, err := vm.Unpacked("resource-agents")
	if err != nil {
		t.Fatal(err)
	}
	const library = "/usr/lib/ocf/lib/heartbeat/"
	files, err := os.ReadDir(agents + library)
	if err != nil {
		t.Fatal(err)
	}
	mariadb := installMariaDB(t)
	s := newDatabase(t, func(spec *vm.Spec) {
		mariadb(spec)
		for _, f := range files {
			spec.Files[library+f.Name()] = agents + library + f.Name()
		}
	}, "ocf:quorate:drbd", "ocf:linbit:drbd")
	w := commitRows(s)
	s.stayWhole()
	s.pauseResync(w)
	s.endure(w)
}

// TestDRBDHaresources is the guide's line of haresources.
func TestDRBDHaresources(t *testing.T) {
	mariadb := installMariaDB(t)
	s := newStorage(t, "/srv/db", func(spec *vm.Spec) {
		mariadb(spec)
		spec.Packages = append(spec.Packages, "mariadb-server", "sysvinit-utils")
		spec.Programs = append(spec.Programs, "mariadb-admin", "run-parts") // with the second, the init script calls systemd
		spec.Texts["/etc/mysql/debian.cnf"] = "[client]\nuser = root\n"
		spec.Texts["/etc/mysql/debian-start"] = "#!/bin/sh\n# Debian's checks of all tables would take minutes.\n"
		spec.Texts["/etc/systemd/system/mariadb.service.d/slow.conf"] = "[Service]\nExecStart=\nExecStart=/usr/sbin/mariadbd\n" // without the recovery of Galera
	})
	s.haresources = true
	s.follow("drbd.md", "Mirror a disk", "disk { fencing", "# ", "fence-peer ", "# ", "unfence-peer", "# ")
	s.follow("drbd.md", "Create the database")
	s.follow("drbd.md", "With haresources")
	s.form()
	w := commitRows(s)
	s.whole()
	s.endure(w)
}
