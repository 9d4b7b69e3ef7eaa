package haresources

import (
	"strings"
	"testing"
)

func TestWhatIsNotUTF8(t *testing.T) {
	const first = "\ufeffn1 apache # b\xfcro\n# \xd6\xd0\n"
	for line, refused := range map[string]struct{ strictly, loosely bool }{
		"n1 exim": {},
		"n1 Filesystem::/dev/sdb::/srv/b\xfcro::ext4": {true, true},
		"n\x001\x00 \x00a\x00":                        {true, true},
		"n1 exim #b\xfcro":                            {false, true},
		"#rsc_colocation b\xfcro apache INFINITY":     {false, true},
	} {
		at3 := func(err error) bool {
			return err != nil && strings.HasPrefix(err.Error(), "h:3: error: this line is not UTF-8")
		}
		if _, ds, err := Parse(strings.NewReader(first+line), "h"); at3(err) != refused.strictly || (len(ds) > 0) != refused.strictly {
			t.Errorf("%q: %v, %v", line, ds, err)
		}
		if _, _, err := ParseLoose(strings.NewReader(first+line), "h"); at3(err) != refused.loosely || (err != nil) != refused.loosely {
			t.Errorf("%q, for the converter: %v", line, err)
		}
	}
}
