package admin

import (
	"errors"
	"strings"
	"testing"
)

func TestRefusalSaysOnceThatNothingChanged(t *testing.T) {
	for _, refusal := range []string{"the disk is full", "the disk is full; nothing was changed"} {
		if got := unchanged(errors.New(refusal)).Error(); strings.Count(got, "nothing was changed") != 1 || !strings.Contains(got, "the disk is full") {
			t.Errorf("%q became %q", refusal, got)
		}
	}
}
