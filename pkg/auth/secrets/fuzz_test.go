package secrets

import (
	"bytes"
	"testing"
	"time"
)

func FuzzDecode(f *testing.F) {
	f.Add(Set{}.With(Entry{Resource: "db", Name: "password", Value: "x"}, time.Unix(1, 0)).Encode())
	f.Fuzz(func(t *testing.T, b []byte) {
		s, err := Decode(b)
		if err != nil {
			return
		}
		if again, err := Decode(s.Encode()); err != nil || !bytes.Equal(again.Encode(), s.Encode()) {
			t.Errorf("%s becomes %s (%v)", s.Encode(), again.Encode(), err)
		}
	})
}
