package lrm

import (
	"path/filepath"
	"testing"
	"time"
)

func TestInitScriptByFullPath(t *testing.T) {
	r := newRig(t, func(*Config) {})
	script := filepath.Join(r.root, "opt/app/init")
	r.write(script, "[ $1 = status ] && exit 3; exit 0")
	for _, class := range []string{"lsb", "service"} {
		for name, rc := range map[string]int{"start": OK, "stop": OK, "monitor": NotRunning} {
			if res := r.do(Op{Resource: "app", Class: class, Type: script, Name: name, Timeout: time.Minute}); res.RC != rc {
				t.Errorf("%s %s: %+v", class, name, res)
			}
		}
	}
	if _, err := r.MetaData(t.Context(), "lsb", "", script); err != nil {
		t.Error(err)
	}
}
