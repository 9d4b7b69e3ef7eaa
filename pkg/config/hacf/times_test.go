package hacf

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/config/diag"
)

const shortHead = "node a b\nbcast eth0\nkeepalive 5ms\n"

func TestDecimalCommaInATimeGetsAWarning(t *testing.T) {
	for value, want := range map[string]bool{"0,3": true, "1 3": true, "3,": false, "3.0": false} {
		c, remarks, err := Parse(strings.NewReader(shortHead+"deadtime "+value+"\n"), "ha.cf")
		if err != nil {
			t.Fatal(err)
		}
		warned := slices.ContainsFunc(remarks, func(d diag.Diagnostic) bool { return d.Line == 4 && d.Severity == diag.Warning })
		if warned != want || c.Deadtime != 3*time.Second {
			t.Errorf("deadtime %s is %v, with %v", value, c.Deadtime, remarks)
		}
	}
}

func TestDefaultWarntimeCanBeWrittenInTheFile(t *testing.T) {
	c, _, err := Parse(strings.NewReader(shortHead+"deadtime 25ms\n"), "ha.cf")
	if err != nil {
		t.Fatal(err)
	}
	if c.Warntime != 12*time.Millisecond {
		t.Errorf("warntime is %v", c.Warntime)
	}
}
