package unit

import (
	"log/slog"
	"path/filepath"
	"reflect"
	"slices"
	"testing"
)

func TestDropInsFollowTheConfiguration(t *testing.T) {
	for _, readOnly := range []bool{false, true} {
		d := &Driver{SystemdDir: t.TempDir(), UnitDir: t.TempDir(), Logger: slog.New(slog.DiscardHandler)}
		files := d.dropInFiles("web.service")
		if _, err := writeIfNew(files[1], "of version 0.3.0"); err != nil {
			t.Fatal(err)
		}
		if readOnly { // a file in the place of the directory stops root too
			_, _ = writeIfNew(filepath.Dir(files[0]), "")
			files[0], files[1] = files[1], files[0]
		}
		wanted := map[string]*dropIn{"web.service": {resource: "web", permits: []string{"web.service"}}}
		if changed, err := d.writeDropIns(wanted, d.presentDropIns()); !changed || err != nil || !slices.Equal(d.presentDropIns(), files[:1]) {
			t.Errorf("read-only %v: changed %v, %v, %v", readOnly, changed, err, d.presentDropIns())
		}
		if changed, _ := d.writeDropIns(wanted, d.presentDropIns()); changed || !reflect.DeepEqual(d.readDropIn("web.service"), *wanted["web.service"]) {
			t.Errorf("read-only %v: changed again %v, and reads as %+v", readOnly, changed, d.readDropIn("web.service"))
		}
		if changed, _ := d.writeDropIns(nil, d.presentDropIns()); !changed || len(d.presentDropIns()) > 0 {
			t.Errorf("read-only %v: left are %v", readOnly, d.presentDropIns())
		}
	}
}
