package fence

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/health"
	"github.com/quorate/quorate/pkg/sys/plain"
)

// Test runs the tests of one device or target, or all with "". They fence nothing.
func Test(ctx context.Context, c *client.Client, name string) (tests []client.FenceTest, err error) {
	st, err := c.Status(ctx)
	if err != nil {
		return nil, err
	}
	for _, m := range st.View.Members { // in turn: a device may allow one session only
		own, err := client.Query[[]client.FenceTest](ctx, c, &client.Request{Verb: client.VerbFenceTest, Node: m.Name, Resource: name})
		if err != nil {
			return nil, err
		}
		tests = append(tests, own...)
	}
	slices.SortFunc(tests, func(a, b client.FenceTest) int {
		return cmp.Or(cmp.Compare(a.Device, b.Device), cmp.Compare(a.Target, b.Target))
	})
	return slices.DeleteFunc(tests, func(t client.FenceTest) bool { return t.NotListed }), nil
}

// Outcome is a test in one line.
func Outcome(t client.FenceTest, now time.Time) string {
	result := "ok"
	if t.Error != "" {
		result = "FAILED: " + plain.Line(t.Error)
	}
	return fmt.Sprintf("fence device %s for %s, tested from %s: %s (%s)", t.Device, t.Target, t.From, result, health.LastSuccess(t, now))
}
