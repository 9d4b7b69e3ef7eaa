package pgsim

import "testing"

const seeds = 30

func TestNoCommitIsLost(t *testing.T) {
	for _, servers := range []int{2, 3, 5} {
		var promotions, rewinds int
		for seed := uint64(1); seed <= seeds; seed++ {
			r, err := Run(Options{Servers: servers, Seed: seed})
			if err != nil {
				t.Errorf("quorate sim --postgres --nodes %d --seed %d --hours 0.01 --trace: %v", servers, seed, err)
			}
			promotions, rewinds = promotions+r.Promotions, rewinds+r.Rewinds
		}
		if promotions < 3*seeds || rewinds < seeds/4 {
			t.Errorf("%d servers met too little: %d promotions and %d rewinds", servers, promotions, rewinds)
		}
	}
}

func TestPlantsAreFound(t *testing.T) {
plants:
	for _, plant := range Plants {
		for seed := uint64(1); seed <= 2000; seed++ {
			for _, servers := range []int{2, 3, 5} {
				if _, err := Run(Options{Servers: servers, Seed: seed, Plant: plant}); err != nil {
					t.Logf("%s, with %d servers and seed %d: %v", plant, servers, seed, err)
					continue plants
				}
			}
		}
		t.Errorf("%s was not noticed", plant)
	}
}
