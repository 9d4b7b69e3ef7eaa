package daemon

import (
	"testing"

	"github.com/quorate/quorate/ccm/agree"
)

func TestEditIsRepeatedOnlyBetweenViews(t *testing.T) {
	for _, last := range []error{nil, agree.ErrNoQuorum, agree.ErrUnknown} {
		answers := []error{agree.ErrChanging, agree.ErrChanging, last}
		got := inNextView(t.Context(), func() (err error) {
			err, answers = answers[0], answers[1:]
			return err
		})
		if got != last {
			t.Errorf("got %v, want %v", got, last)
		}
	}
}
