package probe

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestRetries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		passes := []bool{true, false, true, false, false, false, false, true}
		results, begin := make(chan Result[int]), time.Now()
		p := NewPool(1, results)
		go p.Run(t.Context())
		next := passes
		p.Set(t.Context(), []Job[int]{{Every: 20 * time.Second, Retry: Retry{After: time.Second, Times: 2}, Do: func(context.Context) (o Outcome) {
			if !next[0] {
				o.Err = ErrAnswer
			}
			next = next[1:]
			return o
		}}})
		var got []int
		for range passes {
			got = append(got, int((<-results).At.Sub(begin).Seconds()))
		}
		if want := []int{0, 20, 21, 41, 42, 43, 63, 83}; !slices.Equal(got, want) {
			t.Errorf("runs at %v s, want %v", got, want)
		}
	})
}

func TestWeightFromExitCode(t *testing.T) {
	const fails, keeps = -2, -1
	for command, want := range map[string]int{
		"exit 0": keeps, "exit 1": fails, "exit 2": 0, "exit 12": 10, "exit 127": 125, "exit 255": 253, "/no/such/program": fails, "kill -9 $$": fails,
	} {
		f, err := New(Spec{Kind: External, Shell: true, Weighs: true, Command: command, And: &Spec{Kind: External, Command: "/bin/true"}})
		if err != nil {
			t.Fatal(err)
		}
		if o := f(t.Context()); (o.Err != nil) != (want == fails) || o.Weighed != (want >= 0) || o.Weight != max(want, 0) {
			t.Errorf("%s: %+v, want %d", command, o, want)
		}
	}
	verdict(t, Spec{Kind: External, Shell: true, Command: "exit 12"}, "exit status 12")
}
