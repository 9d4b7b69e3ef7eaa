package hacf

import (
	"strings"
	"testing"
)

// A daemon that ran with such a value must come back from a restart in place.
func TestOnlyNamesMustBeUTF8(t *testing.T) {
	const text = "node a b # B\xfcro\nucast eth0 192.0.2.1\nenv SITE=Z\xfcrich\nlogfile /var/log/z\xfcrich\n"
	if _, _, err := parse(strings.NewReader(text), "ha.cf", 694); err != nil {
		t.Error(err)
	}
	if _, _, err := parse(strings.NewReader(text+"node z\xfcrich\n"), "ha.cf", 694); err == nil || !strings.Contains(err.Error(), "ha.cf:5") {
		t.Errorf("a node's name in Latin-1: %v", err)
	}
}
