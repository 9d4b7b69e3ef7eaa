package guard

import (
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// hardware models the limits of drivers that no test machine has.
type hardware struct{ least, most, step, seconds int }

func (h *hardware) setTimeout(seconds int) error {
	if seconds < h.least || seconds > h.most {
		return unix.EINVAL
	}
	h.seconds = (seconds + h.step - 1) / h.step * h.step
	return nil
}

func (h *hardware) timeout() (int, error) { return h.seconds, nil }

func TestWatchdogTimeoutIsReadBack(t *testing.T) {
	for name, c := range map[string]struct {
		hardware
		want, postponed time.Duration // seconds; 0 is a refusal
	}{
		"exact":          {hardware{1, 65535, 1, 60}, 9, 600},
		"steps of two":   {hardware{1, 255, 2, 60}, 8, 150},
		"whole minutes":  {hardware{1, 900, 60, 60}, 0, 600},
		"at least 15 s":  {hardware{15, 3600, 1, 30}, 0, 600},
		"fixed, shorter": {hardware{0, 0, 1, 5}, 5, 5},
	} {
		if got, err := fitTimeout(&c.hardware, 9*time.Second); got != c.want*time.Second || (err != nil) != (c.want == 0) {
			t.Errorf("%s: %v, %v", name, got, err)
		}
		if got := postpone(&c.hardware); got != c.postponed*time.Second {
			t.Errorf("%s: postponed by %v", name, got)
		}
	}
}
