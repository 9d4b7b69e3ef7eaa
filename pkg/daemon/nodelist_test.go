package daemon

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib"
)

func TestNodeListFollowsTheNodes(t *testing.T) {
	path := filepath.Join(t.TempDir(), "corosync", "corosync.conf")
	for _, c := range []struct{ cluster, nodes, want string }{
		{"web", `<node id="1" uname="a"/><node id="2" uname="b.example.org"/>`, "web a b.example.org"},
		{"two words", `<node id="1" uname="a"/><node id="3" uname="c"/><node id="4" uname="router" type="ping"/><node id="5" uname="x&#10;}"/>`, "quorate a c"},
	} {
		root, err := cib.ParseText("<cib><configuration><nodes>"+c.nodes+"</nodes></configuration></cib>", "the test")
		if err != nil {
			t.Fatal(err)
		}
		if err := writeNodeList(path, nodeList(c.cluster, root)); err != nil {
			t.Fatal(err)
		}
		text, _ := os.ReadFile(path)
		var names []string
		for _, m := range regexp.MustCompile(`name: (.*)`).FindAllStringSubmatch(string(text), -1) {
			names = append(names, m[1])
		}
		if strings.Join(names, " ") != c.want {
			t.Errorf("want %s in\n%s", c.want, text)
		}
	}
}

func TestNodeListSparesTheFileOfCorosync(t *testing.T) {
	dir := t.TempDir()
	file, link, theirs := filepath.Join(dir, "file"), filepath.Join(dir, "link"), "totem {\n}\n"
	if err := os.WriteFile(file, []byte(theirs), 0o644); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink("unmounted", link); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{file, link} {
		if writeNodeList(path, nodeList("", cib.Empty(""))) == nil {
			t.Errorf("%s: no error", path)
		}
	}
	text, _ := os.ReadFile(file)
	if to, _ := os.Readlink(link); string(text) != theirs || to != "unmounted" {
		t.Errorf("the file has %q, and the link leads to %q", text, to)
	}
}
