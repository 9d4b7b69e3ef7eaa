package authkeys

import (
	"bytes"
	"fmt"
	"maps"
	"slices"

	"github.com/quorate/quorate/ccm/link"
)

// Format returns the file that has these keys.
func Format(keys link.Keys) []byte {
	text := fmt.Appendf(nil, "auth %d\n", keys.Sign)
	for _, id := range slices.Sorted(maps.Keys(keys.ByID)) {
		text = fmt.Appendf(text, "%d %s %s", id, keys.ByID[id].Method, keys.ByID[id].Secret)
		text = append(bytes.TrimSuffix(text, []byte(" ")), '\n')
	}
	return text
}
