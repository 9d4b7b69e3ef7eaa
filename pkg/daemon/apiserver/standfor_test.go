package apiserver

import (
	"errors"
	"os"
	"testing"

	"github.com/quorate/quorate/cib"
)

// TestStandFor: only those who may do everything can have a request answered as if
// somebody else had asked, and it is judged as theirs then.
func TestStandFor(t *testing.T) {
	root := Caller{known: true, uid: uint32(os.Getuid()), User: "root", PID: 7, Program: "x"}
	joe, err := root.standFor("joe")
	if acc := joe.Account(); err != nil || acc.Name != "joe" || acc.Unlimited() || joe.PID != 7 {
		t.Errorf("root for joe: %+v %v", joe, err)
	}
	if who, err := joe.standFor(""); err != nil || who != joe {
		t.Errorf("joe for himself: %+v %v", who, err)
	}
	for _, who := range []Caller{joe, {known: true, uid: 4_000_000, User: "4000000"}, {remote: true, User: "joe"}} {
		if _, err := who.standFor("root"); !errors.Is(err, cib.ErrDenied) {
			t.Errorf("%+v for root: %v", who, err)
		}
	}
}
