package ldirectord

import (
	"strings"
	"testing"
)

func TestOversizedFileIsRefused(t *testing.T) {
	for want, text := range map[string]string{
		"errors and warnings": strings.Repeat("x\n", 1_000_000),
		"virtual services":    strings.Repeat("virtual=10.0.0.1:80\n", maxVirtuals+1),
		"real servers":        "virtual=10.0.0.1:80\n" + strings.Repeat("\treal=10.1.0.0->10.1.15.255:80 gate\n", 20),
	} {
		c, remarks := Parse("l.cf", text, nil)
		if c != nil || len(remarks) > maxServers || !strings.Contains(remarks[len(remarks)-1].Text, want) {
			t.Errorf("%s: %d remarks, the last is %v", want, len(remarks), remarks[len(remarks)-1])
		}
	}
}
