package campaign

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/test/rack"
)

// rejoinTrial is a chaos cluster in which a test arranges what random faults rarely do.
type rejoinTrial struct {
	*chaosCluster
	t *testing.T
}

func newRejoinTrial(t *testing.T) rejoinTrial {
	if os.Getenv("QUORATE_LONG") == "" {
		t.Skip("SKIPPED: it takes minutes; it needs QUORATE_LONG=1, which make rejoin sets")
	}
	if _, err := findPostgres(); err != nil {
		t.Skip("SKIPPED:", err)
	}
	c := &campaign{Options: Options{Binary: buildProgram(t)}}
	k, err := c.newChaosCluster(t.Context(), withNeither)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if logs := k.dismantle(t.Failed()); t.Failed() {
			t.Log("the logs are in", logs)
		}
	})
	return rejoinTrial{k, t}
}

func (r rejoinTrial) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

// run runs commands as root.
func (r rejoinTrial) run(node, line string) {
	r.t.Helper()
	r.must(r.command(r.t.Context(), node, "sh", "-ec", line))
}

// eventually repeats a command line until it succeeds.
func (r rejoinTrial) eventually(node, line string) {
	r.t.Helper()
	r.must(r.await(r.t.Context(), line+" on "+node, func() error { return r.command(r.t.Context(), node, "sh", "-ec", line) }))
}

func (r rejoinTrial) sql(node, commands string) {
	r.t.Helper()
	r.must(r.postgres.script(r.t.Context(), node, "psql -h /tmp -v ON_ERROR_STOP=1 <<'END'\n"+commands+"\nEND"))
}

func (r rejoinTrial) roles() (primary, first, second string) {
	primary = r.holders(time.Time{})[atPrimary]
	return primary, r.others(primary)[0], r.others(primary)[1]
}

// judge runs the steps as a fault that may stop anything, and expects a full recovery.
func (r rejoinTrial) judge(steps func()) verdict {
	r.t.Helper()
	v := r.try(r.t.Context(), chaosFault{chaosKind: chaosKind{name: r.t.Name(), harm: stopsAll, target: atPrimary,
		inject: func(injection) error { steps(); return nil }}})
	if r.t.Log(v); len(v.violations()) > 0 {
		r.t.FailNow()
	}
	return v
}

// promoteAlone lets the only running standby be promoted by the steps, as the guide says.
func (r rejoinTrial) promoteAlone(node string, steps func()) {
	r.t.Helper()
	r.run(node, `echo "synchronous_standby_names = ''" >>`+pgData+"/postgresql.auto.conf")
	steps()
	r.eventually(node, "ip address | grep "+primaryIP.String())
	r.sql(node, "alter system reset synchronous_standby_names; select pg_reload_conf()")
	r.eventually(node, "psql -h /tmp -U postgres -c 'show synchronous_standby_names' | grep ANY")
}

// powerOff leaves a machine off until the test cycles its power again.
func powerOff(m *rack.Machine) { m.PowerCycle(time.Hour) }

// A standby that is behind the primary's WAL is refused a copy for lack of room. Then its
// copy is interrupted in each way, and the last attempt succeeds.
func TestRejoinAfterInterruptedCopies(t *testing.T) {
	r := newRejoinTrial(t)
	primary, late, other := r.roles()
	const (
		huge      = pgData + "/base/5/huge"
		untouched = "test -e " + pgData + "/original; test ! -e " + pgAside + "/old-1"
	)
	// Each attempt is recognized by the lack of the mark that was put into the one before.
	copying := func() {
		t.Helper()
		r.eventually(late, fmt.Sprintf("cd %s/partial; test -e backup_label; test ! -e seen; pgrep pg_basebackup; touch seen", pgAside))
		r.run(late, untouched)
	}
	v := r.judge(func() {
		r.run(primary, "quorate resource set pg max_rate=32; quorate crm_standby -v on -N "+late)
		r.eventually(late, "test ! -e "+pgData+"/postmaster.pid")
		r.run(late, "touch "+pgData+"/original")
		r.sql(primary, strings.Repeat("insert into ledger values (0); select pg_switch_wal();\n", 70)+"checkpoint; checkpoint;")
		r.run(primary, "truncate -s 4T "+huge+"; quorate crm_standby -v off -N "+late)
		r.eventually(primary, "quorate crm_mon -1 | grep 'cannot rejoin: a copy needs'")
		r.run(primary, "rm "+huge)
		copying()

		r.rack.Machine(late).PowerCycle(time.Second)
		copying()
		r.eventually(primary, "quorate crm_mon -1 | grep 'copying the primary'")

		r.run(primary, "quorate crm_standby -v on -N "+late)
		r.eventually(late, "! pgrep 'pg_basebackup|postgres'")
		r.run(primary, "quorate crm_standby -v off -N "+late)
		copying()

		r.must(r.rack.Machine(late).Cut())
		r.eventually(late, "! pgrep 'pg_basebackup|postgres'")
		r.must(r.rack.Machine(late).Mend())
		copying()

		// At this rate a copy takes minutes, for which the promotion must not wait.
		powerOff(r.rack.Machine(primary))
		r.eventually(other, `test "$(psql -h /tmp -U postgres -Atc 'select pg_is_in_recovery()')" = f`)
		copying()
		r.rack.Machine(primary).PowerCycle(0)
		r.run(other, "quorate resource set pg max_rate=0")
	})
	r.run(late, "test -e "+pgAside+"/old-1/original; test ! -e "+pgData+"/original")
	if v.rebuilds == 0 {
		t.Error("no rebuild was counted")
	}

	// A power failure between the two moves of an exchange leaves no data directory.
	r.judge(func() {
		powerOff(r.rack.Machine(late))
		disk := r.Nodes[late].Disk
		r.must(errors.Join(os.RemoveAll(disk(pgAside, "ready")), os.Rename(disk(pgData), disk(pgAside, "ready"))))
		r.rack.Machine(late).PowerCycle(0)
	})
}

// After a power failure the election must find the one standby that has the last commits,
// although the other has the better score.
func TestRejoinElectsByStoredWAL(t *testing.T) {
	r := newRejoinTrial(t)
	primary, lagging, current := r.roles()
	r.judge(func() {
		r.sql(primary, "select pg_switch_wal(); create table marker ()") // so that both end in the same segment
		r.eventually(lagging, "psql -h /tmp -U postgres -c 'table marker'")
		r.eventually(lagging, "kill -STOP $(psql -h /tmp -U postgres -Atc 'select pid from pg_stat_wal_receiver')")
		r.must(r.await(t.Context(), "more commits", r.working("", atPrimary)))
		r.must(r.await(t.Context(), "more commits", r.working("", atPrimary)))
		// Without its postmaster's answer, the primary's monitor cannot change the scores again.
		r.run(primary, "kill -STOP $(head -1 "+pgData+"/postmaster.pid)")
		r.run(current, fmt.Sprintf("quorate crm_attribute -n master-pg -N %s -v 1000; quorate crm_attribute -n master-pg -N %s -v 500", lagging, current))
		powerOff(r.rack.Machine(primary))
		r.rack.Machine(lagging).PowerCycle(time.Second)
		r.rack.Machine(current).PowerCycle(time.Second)
		r.must(r.await(t.Context(), "a new primary", r.working(primary, atPrimary)))
		r.rack.Machine(primary).PowerCycle(0)
	})
}

// The only standby with the last commits takes no part in the election until its maintenance ends.
func TestRejoinWaitsForAStandbyInMaintenance(t *testing.T) {
	r := newRejoinTrial(t)
	primary, lagging, current := r.roles()
	r.judge(func() {
		r.run(primary, "quorate node maintenance "+current)
		r.eventually(lagging, "kill -STOP $(psql -h /tmp -U postgres -Atc 'select pid from pg_stat_wal_receiver')")
		r.must(r.await(t.Context(), "more commits", r.working("", atPrimary)))
		r.must(r.await(t.Context(), "more commits", r.working("", atPrimary)))
		powerOff(r.rack.Machine(primary))
		r.run(lagging, "kill -KILL $(psql -h /tmp -U postgres -Atc 'select pid from pg_stat_wal_receiver')")
		r.eventually(lagging, "quorate crm_mon -1 | grep 'may lack acknowledged commits'")
		r.run(lagging, "quorate node online --no-wait "+current)
		r.must(r.await(t.Context(), "a new primary", r.working(primary, atPrimary)))
		r.rack.Machine(primary).PowerCycle(0)
	})
}

// A standby has records that the next primary lacks. It must acknowledge no commit, and
// survive a restart with the new timeline's history, with which PostgreSQL would not start.
func TestRejoinOfDivergedStandby(t *testing.T) {
	r := newRejoinTrial(t)
	primary, ahead, behind := r.roles()
	standby := func(node string) {
		t.Helper()
		r.run(primary, "quorate crm_standby -v on -N "+node)
		r.eventually(node, "test ! -e "+pgData+"/postmaster.pid")
	}
	r.judge(func() {
		// Without its table the client has no row acknowledged that could be lost with the records.
		r.run(primary, "quorate resource set pg max_rate=32")
		r.sql(primary, "alter table ledger rename to closed")
		r.eventually(behind, "psql -h /tmp -U postgres -c 'select count(*) from closed'")
		standby(behind)
		r.sql(primary, "create table unshared as select generate_series(1, 2000)")
		standby(ahead)
		powerOff(r.rack.Machine(primary))
		r.promoteAlone(behind, func() {
			r.run(behind, "quorate crm_attribute -n master-pg -v 1000 -N "+behind+"; quorate crm_standby -v off")
		})

		acknowledged := len(r.postgres.clients.acknowledged())
		r.sql(behind, "set synchronous_commit = local; alter table closed rename to ledger")
		r.run(behind, "quorate crm_standby -v off -N "+ahead)
		r.eventually(ahead, "quorate crm_mon -1 | grep 'copying the primary'")
		r.run(ahead, "test $(quorate crm_attribute -n master-pg -l forever -G -q) -le 1")
		r.rack.Machine(primary).PowerCycle(0)
		r.must(r.await(t.Context(), "three members", func() error { return r.atRest(t.Context(), r.names) }))
		const history = pgData + "/pg_wal/00000003.history"
		r.must(exec.Command("cp", "-p", r.Nodes[behind].Disk(history), r.Nodes[ahead].Disk(history)).Run())
		r.rack.Machine(ahead).PowerCycle(time.Second)
		r.eventually(ahead, "pgrep pg_basebackup")
		r.eventually(primary, "pgrep pg_basebackup")
		if n := len(r.postgres.clients.acknowledged()) - acknowledged; n > 0 {
			t.Errorf("%d commits were acknowledged while both standbys had diverged", n)
		}
		r.run(behind, "quorate resource set pg max_rate=0")
	})
	for _, node := range []string{primary, ahead} {
		r.run(node, "test -e "+pgAside+"/old-1/PG_VERSION")
	}
}

// A primary fails before anyone has followed it, and its successor does not know of it. After a
// power failure the first has more WAL, but none of the commits that the second acknowledged.
func TestRejoinAfterTwoPromotionsFromOneTimeline(t *testing.T) {
	r := newRejoinTrial(t)
	primary, unfollowed, witness := r.roles()
	r.judge(func() {
		r.run(primary, "quorate crm_standby -v on -N "+witness)
		r.eventually(witness, "test ! -e "+pgData+"/postmaster.pid")
		r.promoteAlone(unfollowed, func() { powerOff(r.rack.Machine(primary)) }) // without a reload, its commits still wait
		r.sql(unfollowed, "set synchronous_commit = local; create table unshared as select generate_series(1, 500000); checkpoint")
		powerOff(r.rack.Machine(unfollowed))

		r.rack.Machine(primary).PowerCycle(0)
		r.eventually(witness, "quorate crm_attribute -n master-pg -v 1000 -N "+primary+"; quorate crm_standby -v off")
		r.must(r.await(t.Context(), "commits on the second timeline", r.working(unfollowed, atPrimary)))
		r.eventually(witness, "test $(quorate crm_attribute -n master-pg -l forever -G -q) -gt 1")

		powerOff(r.rack.Machine(primary))
		r.rack.Machine(witness).PowerCycle(time.Second)
		r.rack.Machine(unfollowed).PowerCycle(0)
		r.eventually(witness, "quorate crm_mon -1 | grep 'pg-ip.*Started'")
		r.rack.Machine(primary).PowerCycle(0)
	})
	r.run(unfollowed, "test -e "+pgAside+"/old-1/PG_VERSION")
}

// A primary that loses its public link has records that it could not send. It must not win the
// election with them, nor acknowledge the new primary's commits when the link returns.
func TestRejoinAfterLossOfCarrier(t *testing.T) {
	r := newRejoinTrial(t)
	primary, _, _ := r.roles()
	r.judge(func() {
		r.must(r.rack.Machine(primary).Cut("eth0"))
		r.must(r.await(t.Context(), "commits on another node", r.working(primary, atPrimary)))
		r.run(primary, "grep -qz PGSERVICEFILE /proc/$(head -1 "+pgData+"/postmaster.pid)/environ; ! find /run/ -name '*may-replicate*' | grep .")
		r.must(r.rack.Machine(primary).Mend())
	})
	r.run(primary, "test -e "+pgAside+"/old-1/PG_VERSION")
}

// The target of a move crashes. When it returns, it gets the role back only after it has caught up.
func TestRejoinWhileAMoveIsInForce(t *testing.T) {
	r := newRejoinTrial(t)
	primary, other, _ := r.roles()
	r.judge(func() {
		r.run(other, "quorate resource move pg "+primary)
		powerOff(r.rack.Machine(primary))
		r.must(r.await(t.Context(), "a new primary", r.working(primary, atPrimary)))
		r.run(other, "quorate resource retry pg --no-wait")
		r.rack.Machine(primary).PowerCycle(0)
		r.eventually(other, "quorate crm_mon -1 | grep 'pg-ip.*Started "+primary+"'")
		r.run(other, `status=$(quorate crm_mon -1); ! echo "$status" | grep 'pg promote on `+primary+`'`)
		r.run(other, "quorate resource clear pg")
	})
}

// A mistake in a file that the servers have not loaded stops none of them, and holds up no failover.
func TestRejoinWithMistakeInConfiguration(t *testing.T) {
	r := newRejoinTrial(t)
	primary, first, second := r.roles()
	const (
		conf        = pgData + "/postgresql.conf"
		sameProcess = "head -1 " + pgData + "/postmaster.pid | cmp - /tmp/pid"
	)
	r.judge(func() {
		for _, node := range []string{first, second} {
			r.run(node, "head -1 "+pgData+"/postmaster.pid >/tmp/pid; echo 'work_mme = 4MB' >>"+conf)
			r.eventually(node, "quorate doctor | grep '"+node+".*work_mme'")
		}
		r.rack.Machine(primary).PowerCycle(time.Second)
		r.eventually(first, "quorate status | grep 'promoted on \\("+first+"\\|"+second+"\\)'")
		for _, node := range []string{first, second} {
			r.run(node, sameProcess+"; sed -i /work_mme/d "+conf)
		}
	})
}

// The status follows a copy from its start to the reason of its failure.
func TestRejoinSaysWhyACopyFails(t *testing.T) {
	r := newRejoinTrial(t)
	primary, first, second := r.roles()
	const stray = pgData + "/stray.bak"
	r.judge(func() {
		r.run(primary, "quorate resource set pg max_rate=32")
		r.must(r.rack.Machine(primary).Cut("eth0"))
		r.must(r.await(t.Context(), "commits on another node", r.working(primary, atPrimary)))
		r.must(r.rack.Machine(primary).Mend())
		r.eventually(first, "quorate status | grep 'copying the primary'")
		for _, node := range []string{first, second} {
			r.run(node, "install -m 600 /dev/null "+stray)
		}
		r.run(first, "quorate resource set pg max_rate=0")
		r.eventually(first, "quorate status | grep 'cannot rejoin.*stray.bak'")
		for _, node := range []string{first, second} {
			r.run(node, "rm "+stray)
		}
	})
}

// overlook keeps the next primaries of a node out of the verdict. The test must see to it that they end.
func (r rejoinTrial) overlook(node string) {
	c := r.postgres.clients
	c.mu.Lock()
	defer c.mu.Unlock()
	c.byHand, c.byHandSince = node, time.Now()
}

// A standby that is promoted by hand must not replace the primary, nor win the next election.
func TestRejoinRefusesAStandbyPromotedByHand(t *testing.T) {
	r := newRejoinTrial(t)
	primary, stray, _ := r.roles()
	r.overlook(stray)
	r.judge(func() {
		r.run(primary, "head -1 "+pgData+"/postmaster.pid >/tmp/pid")
		r.sql(stray, "select pg_promote()")
		r.eventually(stray, "quorate crm_mon -1 | grep 'start.*made a primary by hand'; ! pgrep -x postgres")
		r.run(primary, "head -1 "+pgData+"/postmaster.pid | cmp - /tmp/pid")

		r.rack.Machine(primary).PowerCycle(time.Second)
		r.eventually(stray, "quorate resource retry pg --no-wait")
		r.must(r.await(t.Context(), "commits after the election", r.working(stray, atPrimary)))
		r.must(r.postgres.script(t.Context(), stray, "rm -r data; pg_basebackup -c fast --no-slot -D data -h "+primaryIP.String()+"; touch data/standby.signal"))
		r.run(stray, "quorate resource retry pg --no-wait")
	})
}

// A former primary that is started by hand before the daemon must not get its role back.
func TestRejoinOfAPrimaryStartedByHand(t *testing.T) {
	r := newRejoinTrial(t)
	former, other, _ := r.roles()
	r.judge(func() {
		powerOff(r.rack.Machine(former))
		r.must(r.await(t.Context(), "a new primary", r.working(former, atPrimary)))
		primary, _, _ := r.roles()
		r.run(primary, "head -1 "+pgData+"/postmaster.pid >/tmp/pid; quorate crm_attribute -n maintenance -v true -N "+former)
		r.rack.Machine(former).PowerCycle(0)
		r.overlook(former)
		r.eventually(former, "rm -f "+pgData+"/postmaster.pid")
		r.must(r.postgres.script(t.Context(), former, "pg_ctl -l /dev/null start"))
		r.run(other, "quorate crm_attribute -n master-pg -v 1001 -N "+former+"; quorate crm_attribute -n maintenance -D -N "+former)
		r.eventually(former, `test "$(psql -h /tmp -U postgres -Atc 'select pg_is_in_recovery()')" = t`)
		r.run(primary, "head -1 "+pgData+"/postmaster.pid | cmp - /tmp/pid")
	})
}

// The only primary is accepted after maintenance, whoever has promoted it.
func TestRejoinAfterASwitchoverByHand(t *testing.T) {
	r := newRejoinTrial(t)
	former, next, _ := r.roles()
	r.judge(func() {
		r.run(next, "quorate crm_attribute -n maintenance-mode -v true; quorate crm_resource --wait")
		r.must(r.postgres.script(t.Context(), former, "pg_ctl stop"))
		r.sql(next, "select pg_promote()")
		r.run(next, "head -1 "+pgData+"/postmaster.pid >/tmp/pid; quorate crm_attribute -n master-pg -v 1001 -N "+next+"; quorate crm_attribute -n master-pg -v 1 -N "+former)
		r.run(next, "quorate crm_resource --refresh; quorate crm_resource --wait; quorate crm_attribute -n maintenance-mode -D")
		r.must(r.await(t.Context(), "commits on the new primary", r.working(former, atPrimary)))
		r.run(next, "head -1 "+pgData+"/postmaster.pid | cmp - /tmp/pid")
	})
}

// A default that a standby cannot answer queries with holds up neither a switchover nor a failover.
func TestRejoinWithSerializableDefault(t *testing.T) {
	r := newRejoinTrial(t)
	primary, next, _ := r.roles()
	r.judge(func() {
		for _, node := range r.names {
			r.sql(node, "alter system set default_transaction_isolation = serializable; select pg_reload_conf()")
		}
		r.run(primary, "quorate resource move pg "+next+"; quorate resource clear pg; ! quorate crm_mon -1 | grep -i failed")
	})
	r.judge(func() { r.rack.Machine(next).PowerCycle(time.Second) })
}
