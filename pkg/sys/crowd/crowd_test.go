package crowd

import "testing"

func TestStrangersLeaveRoomForTheMachine(t *testing.T) {
	c := New(3, 2)
	leave := c.Enter("192.0.2.1:1")
	for _, step := range []struct {
		from string
		fits bool
	}{{"192.0.2.1:2", true}, {"192.0.2.1:3", false}, {"[2001:db8::1]:1", true}, {"192.0.2.2:1", false}, {"127.0.0.2:1", false},
		{"127.0.0.1:1", true}, {"127.0.0.1:2", true}, {"127.0.0.1:3", false}, {"[::1]:1", true}} {
		if fits := c.Enter(step.from) != nil; fits != step.fits {
			t.Errorf("%s comes in: %v", step.from, fits)
		}
	}
	leave()
	leave()
	if c.Enter("192.0.2.2:1") == nil || c.Enter("192.0.2.3:1") != nil {
		t.Error("one that leaves must make room for one")
	}
}
