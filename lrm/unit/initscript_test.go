package unit

import (
	"os"
	"testing"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/script"
)

func TestDebiansPostgresqlScriptHandsOverToSystemd(t *testing.T) {
	if _, err := os.Stat("/etc/init.d/postgresql"); err != nil {
		t.Skip("SKIPPED: Debian's postgresql-common is not installed")
	}
	d := &Driver{LSBDir: "/etc/init.d", Scripts: &script.Driver{LSBDir: "/etc/init.d"}}
	if got := d.scriptUnit(&lrmcore.Op{Class: "lsb", Type: "postgresql", Name: "stop"}); got != "postgresql.service" {
		t.Errorf("its unit is %q", got)
	}
}
