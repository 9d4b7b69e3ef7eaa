package agree

import (
	"maps"
	"testing"
)

func FuzzTakeovers(f *testing.F) {
	f.Add(encodeTakeovers(map[string]int64{"a": 300 * msec, "b": 10000 * msec}))
	f.Fuzz(func(t *testing.T, b []byte) {
		times, err := decodeTakeovers(b)
		if err != nil {
			return
		}
		if again, err := decodeTakeovers(encodeTakeovers(times)); err != nil || !maps.Equal(again, times) {
			t.Errorf("%v became %v: %v", times, again, err)
		}
	})
}
