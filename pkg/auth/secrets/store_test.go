package secrets

import (
	"errors"
	"os"
	"slices"
	"testing"
	"time"
)

func TestLaterChangeWinsDespiteASlowClock(t *testing.T) {
	now := time.Now()
	first := Set{}.With(Entry{Resource: "db", Name: "pw", Value: "z"}, now)
	for _, value := range []string{"a", ""} {
		second := first.With(Entry{Resource: "db", Name: "pw", Value: value}, now.Add(-time.Hour))
		for _, s := range []Set{first.Merge(second), second.Merge(first)} {
			if len(s) != 1 || s.Get("db", "pw").Value != value {
				t.Errorf("want %q: %v", value, s)
			}
		}
	}
}

func TestDamagedFileIsKeptAndReplaced(t *testing.T) {
	path := File(t.TempDir())
	if err := os.WriteFile(path, []byte(`[{"value":"hun`), 0o644); err != nil {
		t.Fatal(err)
	}
	if _, err := Load(path); !errors.Is(err, ErrDamaged) {
		t.Fatal(err)
	}
	want := Set{{"db", "pw", "x", 1}}
	_, err := Update(path, want.Merge)
	got, err2 := Load(path)
	fi, err3 := os.Stat(path)
	_, err4 := os.Stat(path + ".damaged")
	if err := errors.Join(err, err2, err3, err4); err != nil || !slices.Equal(got, want) || fi.Mode() != 0o600 {
		t.Errorf("%v %v %v", got, fi, err)
	}
}
