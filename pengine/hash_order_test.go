package pengine

import (
	"fmt"
	"slices"
	"testing"
)

// The orders were recorded from GLib 2.74: g_hash_table_new with the hash h*31+c,
// g_hash_table_insert of node0, node1, ..., then g_hash_table_foreach.
func TestHashOrder(t *testing.T) {
	for _, want := range [][]int{
		{2, 1, 0},
		{2, 4, 6, 1, 3, 5, 0},
		{5, 4, 3, 2, 1, 7, 0, 6},
		{10, 0, 13, 3, 6, 9, 11, 1, 14, 4, 7, 12, 2, 15, 5, 8},
		{23, 11, 30, 29, 17, 5, 24, 0, 12, 6, 18, 25, 13, 1, 20, 7, 19, 26, 14, 2, 21, 8, 27, 3, 15, 22, 9, 10, 28, 16, 4},
		{60, 58, 15, 31, 29, 4, 45, 61, 5, 16, 59, 32, 46, 62, 17, 6, 33, 47, 20, 18, 7, 63, 34, 50, 48, 21, 19, 8, 35, 51, 49, 22, 9, 36, 52, 23, 37, 53, 10, 24, 40, 38, 11, 0, 54, 25, 41, 39, 55, 12, 1, 26, 42, 56, 13, 2, 27, 43, 57, 3, 30, 28, 14, 44},
	} {
		names := make([]string, len(want))
		for i := range names {
			names[i] = fmt.Sprint("node", i)
		}
		if got := hashOrder(names); !slices.Equal(got, want) {
			t.Errorf("%d names:\n got %v\nwant %v", len(want), got, want)
		}
	}
}
