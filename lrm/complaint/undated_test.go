package complaint

import "testing"

func TestLineDropsTheTime(t *testing.T) {
	if got := Line("2026-03-02 13:46:16,873 ERROR: Failed: Unable to obtain correct plug status\n"); got != "ERROR: Failed: Unable to obtain correct plug status" {
		t.Error(got)
	}
}
