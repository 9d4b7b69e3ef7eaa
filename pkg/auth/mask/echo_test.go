package mask

import (
	"strings"
	"testing"
)

func TestAMissingPasswordScriptIsNamed(t *testing.T) {
	const said = "/bin/sh: 1: /usr/local/bin/bmcpw: not found"
	if got := (Masker{}).Text(Echoes(said, map[string]string{"password_script": "/usr/local/bin/bmcpw"})); got != said {
		t.Errorf("got %q", got)
	}
	for name, value := range map[string]string{"password_script": "/bin/echo hunter2", "password": "/hunter2"} {
		if got := (Masker{}).Text(Echoes("cannot use "+value+" or /etc/pw: hunter2", map[string]string{name: value})); strings.Contains(got, "hunter2") {
			t.Errorf("%s: got %q", name, got)
		}
	}
}
