package access

import (
	"errors"
	"testing"

	"github.com/quorate/quorate/cib"
)

func TestNotifyNeedsTheRightToDefine(t *testing.T) {
	const read = `<acl_permission id="read" kind="read" xpath="/cib"/>`
	for _, c := range []struct {
		xpath, name string
		allowed     bool
	}{
		{"//meta_attributes", "target-role", true},
		{"//meta_attributes", "notify.program", false},
		{"//nvpair[not(@name='enable-acl')]", "notify.gain", false},
		{"//primitive[@id='web']", "notify.program", true},
		{"//resources", "notify.program", true},
	} {
		root := cluster(t, read+`<acl_permission id="write" kind="write" xpath="`+c.xpath+`"/>`)
		web := root.Path("configuration", "resources", "primitive")
		set := cib.New("meta_attributes", "id", "m").WithChild(cib.New("nvpair", "id", "m1", "name", c.name, "value", "/bin/true"))
		_, patch, err := Resolve(root, cib.Op{Verb: cib.VerbModify, XML: web.WithChild(set), Restricted: true, User: "joe"})
		if c.allowed && (err != nil || patch == nil) || !c.allowed && !errors.Is(err, cib.ErrDenied) {
			t.Errorf("%s with the right to %s: %v", c.name, c.xpath, err)
		}
	}
}
