package lrm

import (
	"os"
	"testing"
)

func TestDebiansPostgresqlScriptHandsOverToSystemd(t *testing.T) {
	if _, err := os.Stat("/etc/init.d/postgresql"); err != nil {
		t.Skip("SKIPPED: Debian's postgresql-common is not installed")
	}
	if got := bare(Config{LSBDir: "/etc/init.d"}).scriptUnit(&Op{Class: "lsb", Type: "postgresql", Name: "stop"}); got != "postgresql.service" {
		t.Errorf("its unit is %q", got)
	}
}
