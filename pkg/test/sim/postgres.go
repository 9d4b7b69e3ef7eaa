package sim

import (
	"fmt"
	"math"

	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/test/sim/pgsim"
)

func (f *flags) runPostgres(env *cli.Env, trace func(string)) error {
	if f.nodes < 2 || f.nodes > 16 || f.hours <= 0 {
		return exitcode.Errorf(exitcode.Usage, "--postgres takes 2 to 16 --nodes, and more than 0 --hours")
	}
	var sum pgsim.Result
	runs := uint64(math.Ceil(f.hours / pgsim.Stormy.Hours()))
	for seed := f.seed; seed < f.seed+runs; seed++ {
		r, err := pgsim.Run(pgsim.Options{Servers: f.nodes, Seed: seed, Trace: trace})
		if err != nil {
			fmt.Fprintf(env.Stdout, "%v\nreplay: quorate sim --postgres --nodes %d --seed %d --hours 0.01 --trace\n", err, f.nodes, seed)
			return errViolated
		}
		sum = pgsim.Result{Faults: sum.Faults + r.Faults, Promotions: sum.Promotions + r.Promotions, Rewinds: sum.Rewinds + r.Rewinds, Commits: sum.Commits + r.Commits}
	}
	fmt.Fprintf(env.Stdout, "%d faults, %d promotions, %d rewinds, %d acknowledged commits: no violation\n", sum.Faults, sum.Promotions, sum.Rewinds, sum.Commits)
	return nil
}
