package pcmkimport

import (
	"os"
	"strings"
	"testing"
)

func scsiDevice(pairs string) string {
	return `<primitive id="disk" class="stonith" type="fence_scsi">` + pairs +
		`<meta_attributes id="dm"><nvpair id="dp" name="provides" value="unfencing"/></meta_attributes></primitive>`
}

func TestReservationKeysStay(t *testing.T) {
	const reversed = "totem { cluster_name: Shop } nodelist { node { name: n2; nodeid: 2; ring0_addr: 192.0.2.2 } node { name: N1; nodeid: 1; ring0_addr: 192.0.2.1 } }"
	for _, pairs := range []string{"", `<instance_attributes id="i"><nvpair id="disk-pcmk_nodelist" name="pcmk_nodelist" value="old"/></instance_attributes>`} {
		dir := t.TempDir()
		if code, said := run(t, dir, reversed, document(scsiDevice(pairs))); code != 0 {
			t.Fatal(said)
		}
		hacf, _ := os.ReadFile(dir + "/out/ha.cf")
		doc, _ := os.ReadFile(dir + "/out/crm/cib.xml")
		if !strings.Contains(string(hacf), "cluster Shop\n") || !strings.Contains(string(doc), `name="pcmk_nodelist" value="n2,n1"`) || strings.Contains(string(doc), `"old"`) {
			t.Errorf("%s\n%s", hacf, doc)
		}
		if code, said := run(t, dir, reversed, document(scsiDevice(pairs)), "--yaml"); code != 0 || !strings.Contains(said, "n2,n1") {
			t.Errorf("as a cluster file: %s", said)
		}
	}
}

func TestChangedKeysAreRefused(t *testing.T) {
	for want, c := range map[string][2]string{
		"cannot hold the cluster name": {"totem { cluster_name: a,b }", ""},
		"node N1 gets its name":        {"", `<instance_attributes id="i"><nvpair id="k" name="key_value" value="hash"/></instance_attributes>`},
	} {
		dir := t.TempDir()
		if code, said := run(t, dir, pair+c[0], document(scsiDevice(c[1]))); code == 0 || !strings.Contains(said, want) || exists(dir+"/out") {
			t.Errorf("want %q, got %d:\n%s", want, code, said)
		}
	}
}
