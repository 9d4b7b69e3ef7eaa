package campaign

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/test/workload"
)

func TestDeal(t *testing.T) {
	draw := func(seed uint64) (out []string) {
		for _, f := range deal(seed, withDevice, chaosKinds, len(chaosKinds)) {
			out = append(out, fmt.Sprintln(f.name, f.target, f.chance))
		}
		return out
	}
	if !slices.Equal(draw(1), draw(1)) || slices.Equal(draw(1), draw(2)) {
		t.Error("the seed alone must decide the faults")
	}
	for _, k := range chaosKinds {
		if !slices.ContainsFunc(draw(1), func(f string) bool { return strings.HasPrefix(f, k.name+" ") }) {
			t.Errorf("%s is missing from the first deck", k.name)
		}
	}
	if slices.ContainsFunc(deal(1, withNeither, chaosKinds, 100), func(f chaosFault) bool { return f.name == "device-fails" }) {
		t.Error("a device fails in the set-up that has none")
	}
}

func TestChaosKindsAreDocumented(t *testing.T) {
	doc, err := os.ReadFile("../../../docs/chaos.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, k := range chaosKinds {
		if !strings.Contains(string(doc), "`"+k.name+"`") {
			t.Errorf("docs/chaos.md does not list %s", k.name)
		}
	}
}

// The observers must notice what the cluster cannot: a writer and a primary
// started behind its back, and a deleted row.
func TestChaosSeesViolations(t *testing.T) {
	if _, err := findPostgres(); err != nil || testing.Short() {
		t.Skip("SKIPPED: -short, or:", err)
	}
	c := &campaign{Options: Options{Binary: buildProgram(t)}}
	k, err := c.newChaosCluster(t.Context(), withNeither)
	if err != nil {
		t.Fatal(err)
	}
	defer k.dismantle(false)
	holders := k.holders(time.Time{})
	try := func(inject func(injection) error) verdict {
		return k.try(t.Context(), chaosFault{chaosKind: chaosKind{name: "planted", target: atWriter, inject: inject}})
	}

	v := try(func(in injection) error {
		_, err := k.postgres.clients.admin.Exec("delete from ledger where id = $1", k.postgres.clients.acknowledged()[0].id)
		return errors.Join(err, in.killService())
	})
	if v.lost != 1 || !slices.Contains(v.needlessStops, atWriter) {
		t.Errorf("want one lost row and a needless stop: %v", v)
	}

	planted := errors.New("no recovery is expected")
	v = try(func(in injection) error {
		return errors.Join(planted,
			k.command(in.ctx, k.others(in.node.Name())[0], workload.Agent, writerID, "0", "start"),
			k.command(in.ctx, k.others(holders[atAddress])[0], "ip", "addr", "add", floating.String(), "dev", "lo"),
			k.postgres.script(in.ctx, k.others(holders[atPrimary])[0], "pg_ctl promote"),
			k.await(in.ctx, "two primaries", func() error {
				if workload.Overlap(k.postgres.clients.primaryRuns()) == 0 {
					return errors.New("one primary")
				}
				return nil
			}))
	})
	if v.twoWriters == 0 || v.twoPrimaries == 0 || v.twoAddresses == 0 {
		t.Errorf("want two writers, primaries and owners of the address: %v", v)
	}
}
