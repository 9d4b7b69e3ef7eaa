package program

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

func TestListOptions(t *testing.T) {
	for _, c := range []struct{ command, kind, agent, usual, hidden string }{
		{"crm_attribute", "cluster", "cluster-options", "no-quorum-policy", "transition-delay"},
		{"crm_resource", "fencing", "fence-attributes", "pcmk_host_map", "pcmk_off_retries"},
		{"crm_resource", "primitive", "primitive-meta", "is-managed", "restart-type"},
	} {
		list := func(more ...string) string {
			var out strings.Builder
			e, _ := find(c.command)
			if code := e.execute(&cli.Env{Stdout: &out, Stderr: &out, RunDir: t.TempDir()}, append([]string{"--list-options", c.kind}, more...)); code != 0 {
				t.Fatalf("%s: %d: %s", c.kind, code, &out)
			}
			return out.String()
		}
		if text := list(); strings.Count(text, "* "+c.usual+": ") != 1 || strings.Contains(text, c.hidden) || strings.Contains(text, "](") {
			t.Errorf("%s:\n%s", c.kind, text)
		}
		if text := list("--all"); !strings.Contains(text, "\n    * "+c.hidden+": ") {
			t.Errorf("%s with --all:\n%s", c.kind, text)
		}
		root, err := cib.ParseText(list("--output-as", "xml"), "output")
		if err != nil {
			t.Fatal(err)
		}
		agent := root.First("resource-agent")
		marked := slices.ContainsFunc(agent.First("parameters").All("parameter"), func(p *cib.Element) bool {
			return p.Get("name") == c.hidden && (p.Get("advanced") == "1" || p.First("deprecated") != nil)
		})
		if agent.Get("name") != c.agent || !marked {
			t.Errorf("%s:\n%s", c.kind, cib.Print(root))
		}
	}
	answers(t, exitcode.Usage, "Allowed values: fencing, primitive", "crm_resource", "--list-options=cluster")
	answers(t, exitcode.Usage, "Allowed values: cluster", "crm_attribute", "--list-options=")
	answers(t, 0, "--list-options", "crm_attribute", "--help-all") // by this pcs decides whether to use it
}

func TestCmapctl(t *testing.T) {
	device := func(id, list string) string {
		return `<primitive id="` + id + `" class="stonith" type="fence_scsi"><instance_attributes id="` + id + `-i"><nvpair id="` + id + `-l" name="pcmk_nodelist" value="` + list + `"/></instance_attributes></primitive>`
	}
	useShadow(t, "</resources>", device("a", "gone,n1")+"</resources>")
	answers(t, 0, "nodelist.node.1.name (str) = n1\n", "corosync-cmapctl", "nodelist")
	answers(t, 0, "= n1\nnodelist.node.1.name", "corosync-cmapctl", "nodelist", "nodelist.node")
	answers(t, exitcode.Usage, "answers only totem.cluster_name and nodelist", "corosync-cmapctl", "-g", "runtime.votequorum.two_node")
	answers(t, 102, "", "corosync-cmapctl", "totem.cluster_name") // no daemon, so no name

	useShadow(t, "</resources>", device("a", "gone,n1")+device("b", "n1")+"</resources>")
	answers(t, exitcode.Config, "differ in pcmk_nodelist", "corosync-cmapctl", "nodelist")
	t.Setenv("QUORATE_NODELIST", "x,y,n1")
	answers(t, 0, "nodelist.node.2.name (str) = n1\n", "corosync-cmapctl", "nodelist")

	if slices.Contains(linkNames(), "corosync-cmapctl") {
		t.Error("make install would shadow Corosync's command")
	}
}
