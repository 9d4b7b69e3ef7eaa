package released

import (
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/lrm"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/client"
)

// aliased is what apidiff says of the released types that are now aliases of types in
// another package. It takes such an alias for a different type and looks no further, so
// the declarations below have the compiler check each of these lines instead.
var aliased = []string{
	"- ./pkg/cli.Exit: changed from Exit to " + module + "/pkg/internal/exitcode.Exit",
	"- ./lrm.Repeats: changed from Repeats to " + module + "/lrm/counters.Repeats",
	"- ./lrm.(*LRM).Repeats: changed from func() Repeats to func() Repeats",
	"- ./pkg/client.Status.Repeats: changed from " + module + "/lrm.Repeats to " + module + "/lrm/counters.Repeats",
}

var (
	_ struct {
		Code int
		Err  error
	} = cli.Exit{}
	_ interface {
		error
		Unwrap() error
	} = &cli.Exit{}

	_ struct {
		Active int           `json:"active"`
		Runs   uint64        `json:"runs"`
		Missed uint64        `json:"missed"`
		Late   time.Duration `json:"late"`
	} = lrm.Repeats{}
	_ func(*lrm.LRM) lrm.Repeats = (*lrm.LRM).Repeats
	_ *lrm.Repeats               = &new(client.Status).Repeats
)

// withoutAliases returns the other lines of a report of apidiff.
func withoutAliases(changes string) string {
	return strings.Join(slices.DeleteFunc(strings.Split(changes, "\n"), func(line string) bool { return slices.Contains(aliased, line) }), "\n")
}
