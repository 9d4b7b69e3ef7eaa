package access

import (
	"encoding/json"
	"maps"
	"os"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/fencing"
	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/node/nodecore"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

func TestManualHasTheTable(t *testing.T) {
	text, err := os.ReadFile("../../../docs/access.md")
	if err != nil {
		t.Fatal(err)
	}
	rights := map[string]Right{"none": None, "read a part": ReadPart, "read the nodes": ReadNodes, "read all": ReadAll, "write": Write, "operate": Operate, "unlimited": Unlimited, "root": Root}
	ways := map[string]Way{"socket": Socket, "port": Port, "console": Session, "link": Link, "login page": Anonymous}
	_, table, _ := strings.Cut(string(text), "| request | used by | right | ways |\n")
	table, _, _ = strings.Cut(table, "\n\n")
	documented := map[string]Rule{}
	for _, row := range strings.Split(table, "\n")[1:] {
		cells := strings.Split(row, "|")
		rule := Rule{Right: rights[strings.TrimSpace(cells[3])]}
		for way := range strings.SplitSeq(cells[4], ",") {
			rule.Ways |= ways[strings.TrimSpace(way)]
		}
		for _, verb := range regexp.MustCompile("`(.*?)`").FindAllStringSubmatch(cells[1], -1) {
			documented[verb[1]] = rule
		}
	}
	if !maps.Equal(documented, Requests) {
		t.Errorf("the manual has\n%v\nand the daemon\n%v", documented, Requests)
	}
}

// cluster is a document in which joe has the given permissions.
func cluster(t *testing.T, permissions string) *cib.Element {
	root, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="5" num_updates="0"><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="o1" name="enable-acl" value="true"/></cluster_property_set></crm_config><nodes><node id="1" uname="n1"/></nodes>
<resources><primitive id="web" class="lsb" type="x"/><primitive id="db" class="lsb" type="x" description="s3cret"/></resources><constraints/>
<acls><acl_target id="joe"><role id="r"/></acl_target><acl_role id="r">`+permissions+`</acl_role></acls></configuration>
<status><node_state id="1" uname="n1"><transient_attributes id="1"><instance_attributes id="status-1"><nvpair id="status-1-open" name="open" value="1"/></instance_attributes>
<instance_attributes id="vault"><nvpair id="v" name="token" value="s3cret"/></instance_attributes></transient_attributes>
<lrm id="1"><lrm_resources><lrm_resource id="web"/><lrm_resource id="db"/></lrm_resources></lrm></node_state></status></cib>`), "test")
	if err != nil {
		t.Fatal(err)
	}
	return root
}

const (
	readAll   = `<acl_permission id="p1" kind="read" xpath="/cib"/>`
	hideDB    = `<acl_permission id="p2" kind="deny" reference="db"/>`
	hideVault = `<acl_permission id="p3" kind="deny" xpath="//*[@id='vault']"/>`
)

func asJoe(root *cib.Element, req client.Request) (View, error) {
	return Authorize(Caller{Account: cib.Account{Name: "joe"}, Way: Socket}, &req, "n1", func() *cib.Element { return root })
}

func TestUnknownVerbIsRefusedToRoot(t *testing.T) {
	_, err := Authorize(Caller{Account: cib.Account{Name: "root"}, Way: Socket, Root: true}, &client.Request{Verb: "new"}, "n1", nil)
	if exitcode.Of(err) != exitcode.Usage {
		t.Errorf("a verb without a rule: %v", err)
	}
}

func TestAttributesAndCleanups(t *testing.T) {
	const status = `<acl_permission id="p4" kind="write" xpath="//status"/>`
	const history = `<acl_permission id="p5" kind="write" xpath="//lrm_resource[@id='web']"/>`
	set := func(name, value string) client.Request {
		return client.Request{Verb: client.VerbAttr, Attr: &client.AttrUpdate{Name: name, Value: &value}}
	}
	cleanup := func(resource string) client.Request {
		return client.Request{Verb: client.VerbCleanup, Resource: resource}
	}
	for name, c := range map[string]struct {
		permissions string
		req         client.Request
		allowed     bool
	}{
		"a new attribute":                     {status, set("fresh", "1"), true},
		"an attribute with the same value":    {status, set("open", "1"), true},
		"the same value without write access": {readAll, set("open", "1"), false},
		"a right guess of a hidden value":     {readAll + hideVault, set("token", "s3cret"), false},
		"an attribute in a denied set":        {status + hideVault, set("token", "x"), false},
		"the deletion of one that is absent":  {readAll, client.Request{Verb: client.VerbAttr, Attr: &client.AttrUpdate{Name: "absent"}}, false},
		"a permitted history":                 {history, cleanup("web"), true},
		"another history":                     {history, cleanup("db"), false},
		"all histories":                       {history, cleanup(""), false},
		"all histories with write access":     {status, cleanup(""), true},
		"an XPath as the name":                {history, cleanup(`x" or @id="web" and //*[@value='s3cret'] or @id="x`), false},
	} {
		if _, err := asJoe(cluster(t, c.permissions), c.req); (err == nil) != c.allowed {
			t.Errorf("%s: %v", name, err)
		}
	}
	root := cluster(t, readAll)
	if _, err := asJoe(nodecore.Bare(root), cleanup("web")); err == nil {
		t.Error("a cleanup is allowed because nothing has a history yet")
	}
}

func TestAnswersKeepToTheView(t *testing.T) {
	view, err := asJoe(cluster(t, readAll+hideDB+hideVault), client.Request{Verb: client.VerbStatus})
	if err != nil {
		t.Fatal(err)
	}
	if got := view.Attributes("n1"); !reflect.DeepEqual(got, []client.AttrValue{{Name: "open", Value: "1"}}) {
		t.Errorf("attributes: %v", got)
	}
	only, _ := asJoe(cluster(t, `<acl_permission id="p" kind="read" xpath="//nvpair[@name='open']"/>`), client.Request{Verb: client.VerbAttrs})
	if got := only.Attributes("n1"); len(got) != 1 {
		t.Errorf("the one attribute that may be read: %v", got)
	}
	status := &client.Status{Problems: []string{"db fails"}, Findings: []finding.Finding{{Object: "db"}}, Fencing: []fencing.Event{{Reason: "db fails"}}, Lease: ccm.LeaseState{Exclusion: "not for db"},
		Observed: &client.Observed{FenceTests: []client.FenceTest{{Device: "db"}}}, View: ccm.View{DC: "n9"}}
	text := func(v View) string {
		b, _ := json.Marshal(v.Status(status))
		return string(b)
	}
	if got := text(view); strings.Contains(got, "db") || !strings.Contains(got, "n9") {
		t.Errorf("the status without db: %s", got)
	}
	if view, _ = asJoe(cluster(t, `<acl_permission id="p" kind="read" reference="web"/>`), client.Request{Verb: client.VerbStatus}); strings.Contains(text(view), "n9") {
		t.Errorf("the status without nodes: %s", text(view))
	}
}

// What a denial matched may still be in old versions and events.
func TestDenialOfWhatIsGoneHidesThePast(t *testing.T) {
	root := cluster(t, readAll+`<acl_permission id="p" kind="deny" xpath="//primitive[@id='gone']"/>`)
	for _, verb := range []string{client.VerbHistory, client.VerbVersion, client.VerbEvents} {
		if _, err := asJoe(root, client.Request{Verb: verb}); err == nil {
			t.Errorf("%s is allowed", verb)
		}
	}
}

func TestResolvedEditGivesTheSameEverywhere(t *testing.T) {
	root := nodecore.Bare(cluster(t, `<acl_permission id="p" kind="write" xpath="//resources"/><acl_permission id="q" kind="deny" xpath="//primitive[@id='web']"/>`))
	edit := cib.Op{Verb: cib.VerbModify, XPath: "//primitive", XML: cib.New("primitive", "type", "y"), Restricted: true, User: "joe"}
	after, patch, err := Resolve(root, edit)
	if err != nil || after.Path("configuration", "resources").Children[1].Get("type") != "y" {
		t.Fatalf("the first primitive that joe sees: %v in %s", err, after)
	}
	replica := func() *nodecore.Replica {
		r := nodecore.NewReplica(func() {})
		if err := r.Restore(cib.PrintCompact(root)); err != nil {
			t.Fatal(err)
		}
		return r
	}
	for _, loading := range []bool{false, true} {
		r := replica()
		r.Loading(loading)
		if err := r.Apply(1, cib.EncodeOp(*patch)); err != nil || !cib.Equal(r.Root(), after) {
			t.Errorf("loading %v: %v, %s", loading, err, r.Root())
		}
		if err := r.Apply(2, cib.EncodeOp(*patch)); err == nil {
			t.Error("the patch applies to a version that it was not judged on")
		}
	}
	if err := replica().Apply(1, cib.EncodeOp(edit)); err == nil {
		t.Error("the edit is replicated as it is, although it finds the hidden primitive when it is read from disk")
	}
}

func TestOnlyUnlimitedAccountsSeeWhatChecksQuote(t *testing.T) {
	status := &client.Status{Observed: &client.Observed{Readiness: &finding.Readiness{
		Obstacles: []finding.Obstacle{{Resource: "www", Cause: finding.ConfigTest, Text: "invalid upstream app:hunter2@db"}, {Cause: "of-tomorrow", Text: "hunter2", Remedy: "hunter2"},
			{Cause: finding.PortTaken, Text: "port 80"}},
		Unchecked: []finding.Obstacle{{Cause: finding.NotCheckable, Text: "hunter2"}},
		Setups:    []finding.Setup{{Settings: map[string][]string{"hunter2": nil}, Unusable: map[string]finding.Obstacle{"k": {Cause: finding.Permissions, Text: "hunter2"}}, Blocked: map[uint16]string{80: "drop comment hunter2"}}}}},
		Findings: finding.List{{Cause: "writes-blocked", FromCheck: true, Text: "hunter2"}}, Problems: []string{"hunter2"}}
	reader, err := asJoe(cluster(t, readAll), client.Request{Verb: client.VerbStatus})
	if err != nil {
		t.Fatal(err)
	}
	for _, view := range []View{reader, {All: true, Files: true}} {
		if got, _ := json.Marshal(view.Status(status)); strings.Contains(string(got), "hunter2") != view.Files || !strings.Contains(string(got), "config-test") || !strings.Contains(string(got), "port 80") {
			t.Errorf("%+v sees %s", view, got)
		}
	}
	if reader.Files {
		t.Error("a reader may see files")
	}
}
