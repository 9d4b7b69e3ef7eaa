package haresources

import (
	"strings"
	"testing"
)

func TestWarnsOfLatin1OutsideComments(t *testing.T) {
	groups, ds, err := Parse(strings.NewReader("n1 apache # b\xfcro\nn1 Filesystem::/dev/sdb::/srv/b\xfcro::ext4\n"), "haresources")
	if err != nil || len(groups) != 2 || len(ds) != 1 || ds[0].Line != 2 {
		t.Errorf("%d groups, %v, %v; want 2 groups and a warning for line 2", len(groups), ds, err)
	}
}
