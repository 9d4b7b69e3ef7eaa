package lrmcore

import "testing"

func TestV1Status(t *testing.T) {
	const unit = "* shop.service - Keeps the shop running\n     Loaded: loaded (/etc/init.d/shop; generated)\n     Active: "
	for _, c := range []struct {
		output   string
		rc, want int
	}{
		{"INFO:  Running OK\nlogd is not running", 0, OK},
		{"logd is not running\nINFO:  Resource is stopped", 7, NotRunning},
		{"a is running\nb is not running", 3, NotRunning},
		{"shop is stopped [ OK ]", 0, NotRunning},
		{"running", 1, OK},
		{unit + "active (running) since today\n\nshop[7]: cache is not running\nsystemd[1]: Stopped shop.service", 0, OK},
		{unit + "active (exited) since today", 0, OK},
		{unit + "inactive (dead)\n\nshop[7]: running on port 80", 3, NotRunning},
		{unit + "failed (Result: signal)", 3, NotRunning},
	} {
		if got := V1Status(c.rc, c.output); got != c.want || !HasStatus(c.output) {
			t.Errorf("%q with exit code %d is %d, want %d; an answer: %t", c.output, c.rc, got, c.want, HasStatus(c.output))
		}
	}
}

func FuzzV1Status(f *testing.F) {
	f.Add("Usage: shop start|stop", 1)
	f.Add(" Active: active\nstopped", 0)
	f.Fuzz(func(t *testing.T, output string, rc int) {
		if V1Status(rc, output) == OK && (!HasStatus(output) || V1Status(0, output) != OK) {
			t.Errorf("%q with exit code %d counts as running", output, rc)
		}
	})
}
