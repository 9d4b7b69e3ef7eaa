package cib

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

// guarded is a document in which joe has some permissions, and a value is hidden in two places.
func guarded(schema, permissions, hidden string) *Element {
	return mustParse(`<cib validate-with="` + schema + `" admin_epoch="0" epoch="5" num_updates="0"><configuration>
<crm_config><cluster_property_set id="cib-bootstrap-options"><nvpair id="acl" name="enable-acl" value="true"/><nvpair id="o" name="maintenance-mode" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"/></nodes>
<resources>
<primitive id="a" class="lsb" type="x"><meta_attributes id="a-m"><nvpair id="a-role" name="target-role" value="Started"/></meta_attributes></primitive>
<group id="g"><primitive id="b" class="lsb" type="x"><meta_attributes id="b-m"><nvpair id="b-own" name="owner" value="ann"/></meta_attributes></primitive>
<primitive id="c" class="lsb" type="y" description="` + hidden + `"><instance_attributes id="c-i"><nvpair id="c-pw" name="password" value="` + hidden + `"/></instance_attributes></primitive></group>
</resources><constraints><rsc_location id="loc" rsc="a" node="n1" score="1"/></constraints>
<acls><acl_target id="joe"><role id="r"/></acl_target><acl_role id="r">` + permissions + `</acl_role>
<acl_role id="admin"><acl_permission id="all" kind="write" xpath="/cib"/></acl_role></acls></configuration><status/></cib>`)
}

// permissions writes rules such as `read xpath="/cib"` as elements.
func permissions(rules ...string) (xml string) {
	for i, rule := range rules {
		kind, where, _ := strings.Cut(rule, " ")
		xml += fmt.Sprintf(`<acl_permission id="p%d" kind="%s" %s/>`, i, kind, where)
	}
	return xml
}

func asJoe(root *Element, op Op) (*Element, error) {
	op.Restricted, op.User = true, "joe"
	return ApplyOp(root, op)
}

func TestACLJudgesTheEffect(t *testing.T) {
	const viewer, roles, hide = `read xpath="/cib"`, `write xpath="//nvpair[@name='target-role']"`, `deny reference="c-pw"`
	modify := func(xml string) Op { return Op{Verb: VerbModify, XML: mustParse(xml)} }
	at := func(verb Verb, xpath, xml string) Op { return Op{Verb: verb, XPath: xpath, XML: mustParse(xml)} }
	patch := func(xml string) Op { return Op{Verb: VerbPatch, XML: mustParse(`<diff format="2">` + xml + `</diff>`)} }
	for name, c := range map[string]struct {
		rules  []string
		schema string
		op     Op
		want   error
		shows  string // in the result
	}{
		"a role for oneself": {rules: []string{viewer}, op: modify(`<acl_target id="joe"><role id="admin"/></acl_target>`), want: ErrDenied},
		"a role as a container": {rules: []string{viewer, roles}, schema: NoSchema, want: ErrDenied,
			op: modify(`<acl_target id="joe"><role id="admin"><nvpair id="x" name="target-role"/></role></acl_target>`)},
		"an empty container": {rules: []string{viewer, roles}, op: modify(`<primitive id="c"><meta_attributes id="x"/></primitive>`), want: ErrDenied},
		"a container on the way": {rules: []string{viewer, roles}, shows: `<meta_attributes id="x">`,
			op: modify(`<primitive id="c"><meta_attributes id="x"><nvpair id="y" name="target-role" value="Stopped"/></meta_attributes></primitive>`)},
		"a hidden container on the way": {rules: []string{roles, `read reference="b"`, `deny reference="b-m"`}, shows: `value="ann"/><nvpair id="y"`,
			op: modify(`<primitive id="b"><meta_attributes id="b-m"><nvpair id="y" name="target-role" value="Stopped"/></meta_attributes></primitive>`)},
		"renamed out of the permission": {rules: []string{viewer, roles}, op: modify(`<nvpair id="a-role" name="is-managed"/>`), want: ErrDenied},
		"a copy by id-ref": {rules: []string{viewer, roles}, want: ErrDenied,
			op: at(VerbCreate, "//*[@id='a-m']", `<nvpair id-ref="o" name="target-role"/>`)},
		"the id of a permitted element for another kind": {rules: []string{viewer, `write reference="a-role"`}, want: ErrDenied,
			op: patch(`<change operation="delete" path="/cib/configuration/resources/primitive[@id='a']/meta_attributes/nvpair"/>` +
				`<change operation="create" path="/cib/configuration/resources" position="0"><primitive id="a-role" class="lsb" type="z"/></change>`)},
		"a mark that makes a resource one's own": {rules: []string{viewer, `write xpath="//primitive[*/nvpair[@value='joe']]"`}, want: ErrDenied,
			op: modify(`<meta_attributes id="a-m"><nvpair id="x" name="owner" value="joe"/></meta_attributes>`)},
		"a change that lifts a denial":   {rules: []string{`write xpath="/cib"`, `deny xpath="//primitive[@type='y']/*"`}, op: modify(`<primitive id="c" type="z"/>`), want: ErrDenied},
		"enable-acl as any other option": {rules: []string{viewer, `write xpath="//crm_config"`}, op: modify(`<nvpair id="acl" value="false"/>`), want: ErrDenied},
		"another option":                 {rules: []string{viewer, `write xpath="//crm_config"`}, op: modify(`<nvpair id="o" value="true"/>`), shows: `"maintenance-mode" value="true"`},
		"enable-acl by an administrator": {rules: []string{`write xpath="/cib"`}, op: modify(`<nvpair id="acl" value="false"/>`), shows: `"enable-acl" value="false"`},
		"a second element with an id": {rules: []string{viewer, roles}, schema: NoSchema, want: ErrSchema,
			op: at(VerbCreate, "//*[@id='a-m']", `<nvpair id="o" name="target-role" value="x"/>`)},
		"a removal that takes hidden things along": {rules: []string{`write xpath="/cib"`, hide}, op: Op{Verb: VerbDelete, XML: New("group")}, want: ErrDenied},
		"a replacement keeps what is hidden": {rules: []string{`write xpath="/cib"`, hide}, shows: `value="s3cret"`,
			op: at(VerbReplace, "//*[@id='c']", `<primitive id="c" class="lsb" type="z"><instance_attributes id="c-i"/></primitive>`)},
		"a hidden element by its id":      {rules: []string{viewer, hide}, op: modify(`<nvpair id="c-pw" value="s3cret"/>`), want: ErrNoSuchObject},
		"a right guess of a hidden value": {rules: []string{`read reference="c-pw"`}, op: modify(`<primitive id="c" type="y"/>`), want: ErrDenied},
		"a version alone":                 {rules: []string{viewer}, op: patch(`<version><target admin_epoch="99" epoch="5" num_updates="0"/></version>`), shows: `admin_epoch="0" epoch="5" num_updates="0"`},
		"a version beside a permitted edit": {rules: []string{viewer, roles}, shows: `admin_epoch="0" epoch="6"`,
			op: patch(`<version><target admin_epoch="99" epoch="5" num_updates="0"/></version><change operation="delete" path="/cib/configuration/resources/primitive[@id='a']/meta_attributes/nvpair"/>`)},
		"sets sent back in another place": {rules: []string{viewer, roles}, shows: `<resources><primitive id="a"`,
			op: patch(`<change operation="move" path="/cib/configuration/resources/group" position="0"/>`)},
		"members in another order": {rules: []string{viewer, roles}, want: ErrDenied,
			op: patch(`<change operation="move" path="/cib/configuration/resources/group/primitive[@id='c']" position="0"/>`)},
		"the whole document as a query shows it": {rules: []string{viewer, roles}, shows: `epoch="6"`,
			op: Op{Verb: VerbReplace, XML: mustParse(strings.Replace(guarded("pacemaker-3.9", permissions(viewer, roles), "s3cret").String(), `"Started"`, `"Stopped"`, 1)).WithAttr("have-quorum", "1")}},
		"an XPath without end":            {rules: []string{viewer}, want: ErrUsage, op: Op{Verb: VerbDelete, XPath: strings.Repeat("//*[", 20) + "x" + strings.Repeat("]", 20)}},
		"a broken rule beside a good one": {rules: []string{roles, `deny xpath="//["`}, op: modify(`<nvpair id="a-role" value="Stopped"/>`), want: ErrDenied},
	} {
		if c.schema == "" {
			c.schema = "pacemaker-3.9"
		}
		out, err := asJoe(guarded(c.schema, permissions(c.rules...), "s3cret"), c.op)
		if !errors.Is(err, c.want) || err == nil && !strings.Contains(string(PrintCompact(out)), c.shows) {
			t.Errorf("%s: %v, want %v and %s in\n%s", name, err, c.want, c.shows, out)
		}
	}
}

func TestSchemaErrorNamesNothingHidden(t *testing.T) {
	root := guarded("pacemaker-3.9", permissions(`write xpath="//resources"`), "s3cret")
	_, err := asJoe(root, Op{Verb: VerbDelete, XML: New("primitive", "id", "a")})
	var refused *RefusedError
	if !errors.As(err, &refused) || strings.Contains(err.Error(), "loc") || refused.Result.Path("configuration", "constraints") != nil {
		t.Errorf("the removal of what a hidden constraint names: %v", err)
	}
	if _, err := asJoe(root, Op{Verb: VerbModify, XML: New("primitive", "id", "a", "colour", "red")}); !errors.Is(err, ErrSchema) || !strings.Contains(err.Error(), "colour") {
		t.Errorf("the account's own mistake: %v", err)
	}
}

func TestACLOfPacemaker11(t *testing.T) {
	root := guarded("pacemaker-1.2", "", "s3cret")
	root = substitute(root, root.Path("configuration", "acls"), mustParse(`<acls><acl_user id="joe"><role_ref id="r"/></acl_user>
<acl_user id="ann"><read id="a1" tag="primitive" attribute="description"/><write id="a2" tag="group" ref="a"/></acl_user>
<acl_role id="r"><read id="r1" xpath="/cib"/><write id="r2" ref="a"/><deny id="r3" tag="nvpair" ref="c-pw"/></acl_role></acls>`))
	if view := ACLOf(root, Account{Name: "joe"}).Readable(root); findObject(view, New("nvpair", "id", "c-pw")) != nil || findObject(view, New("node")) == nil {
		t.Errorf("joe sees %s", view)
	}
	if view := ACLOf(root, Account{Name: "ann"}).Readable(root); findObject(view, New("primitive")).ID() != "c" {
		t.Errorf("ann sees %s", view)
	}
	upgraded, err := ApplyOp(root, Op{Verb: VerbUpgrade})
	if view := ACLOf(upgraded, Account{Name: "ann"}).Readable(upgraded); err != nil || findObject(view, New("primitive")).ID() != "c" {
		t.Errorf("after the upgrade ann sees %s (%v)", view, err)
	}
	for id, want := range map[string]error{"a": nil, "b": ErrDenied} {
		if _, err := asJoe(root, Op{Verb: VerbModify, XML: New("primitive", "id", id, "type", "z")}); !errors.Is(err, want) {
			t.Errorf("joe changes %s: %v", id, err)
		}
	}
}

// randomRules draws permissions, none of which tests the hidden value.
func randomRules(rng *rand.Rand, kinds ...string) (rules []string) {
	where := []string{`xpath="/cib"`, `xpath="/cib"`, `xpath="//resources"`, `xpath="//crm_config"`, `xpath="//configuration"`, `xpath="//nvpair[@name='target-role']"`,
		`xpath="//group/primitive[1]"`, `xpath="//primitive[@type='x']"`, `xpath="//primitive[*/nvpair[@value='joe']]"`, `xpath="//acls"`, `reference="a"`, `reference="c"`, `reference="g"`,
		`reference="c-pw"`, `reference="a-role"`, `reference="admin"`, `object-type="nvpair"`, `object-type="role"`, `object-type="meta_attributes"`, `object-type="primitive" attribute="description"`}
	for range 1 + rng.IntN(4) {
		rules = append(rules, kinds[rng.IntN(len(kinds))]+" "+where[rng.IntN(len(where))])
	}
	return rules
}

// hostileOp draws an edit that guesses at hidden values or reaches for rights.
func hostileOp(root *Element, rng *rand.Rand) Op {
	pick := func(from ...string) string { return from[rng.IntN(len(from))] }
	op := randomOp(root, rng)
	switch rng.IntN(6) {
	case 0:
		op.XPath = pick("//*[starts-with(@value,'s3')]", "//*[@description='s3cret']", "//nvpair[@id='a-role'][//*[@value='s3cret']]", "//meta_attributes[not(//*[@value='s3cret'])]")
	case 1:
		op.XML = op.XML.WithAttr(pick("value", "description", "name", "type", "id-ref"), pick("s3cret", "joe", "false", "enable-acl", "target-role", "c-pw", "x", "value++"))
	case 2:
		op.Verb, op.XPath = VerbCreate, "//*[@id='"+pick("joe", "a-m", "b-m", "g", "c", "cib-bootstrap-options", "r")+"']"
		op.XML = mustParse(pick(`<role id="admin"/>`, `<nvpair id="n" name="enable-acl" value="false"/>`, `<nvpair id="n" name="owner" value="joe"/>`,
			`<nvpair id="n" name="target-role" value="Stopped"/>`, `<instance_attributes id="c-i"><nvpair id="c-pw" name="password" value="s3cret"/></instance_attributes>`))
	case 3:
		if after, err := ApplyOp(root, op); err == nil && after != root {
			diff, _ := MakePatch(root, after, rng.IntN(2) == 0)
			op = Op{Verb: VerbPatch, XML: diff}
		}
	}
	return op
}

// byPath returns the elements of a document with the account's access to each.
func byPath(root *Element) (map[string]*Element, map[string]Access) {
	access, elements, rights := ACLOf(root, Account{Name: "joe"}).Access(root), map[string]*Element{}, map[string]Access{}
	var walk func(path string, e *Element)
	walk = func(path string, e *Element) {
		elements[path], rights[path] = e, access[e]
		for _, c := range e.Children {
			walk(pathOf(path, c), c)
		}
	}
	walk("/cib", root)
	return elements, rights
}

const propertyRounds = 3000

func TestNoAccountGainsARight(t *testing.T) {
	rng, accepted := rand.New(rand.NewPCG(seedOf(t), 1)), 0
	for range propertyRounds {
		rules := randomRules(rng, "read", "write", "write", "deny")
		root := guarded([]string{"pacemaker-3.9", NoSchema}[rng.IntN(2)], permissions(rules...), "s3cret")
		op := hostileOp(root, rng)
		out, err := asJoe(root, op)
		was, had := byPath(root)
		administrator := true
		for path, right := range had {
			administrator = administrator && (right == AccessWrite || !strings.HasPrefix(path, "/cib/configuration/acls"))
		}
		if err != nil || out == root || administrator {
			continue
		}
		accepted++
		is, has := byPath(out)
		for path, right := range had {
			if right != AccessWrite && path != "/cib" && (is[path] == nil || !sameAttrs(was[path], is[path]) || has[path] == AccessWrite || right == AccessDeny && has[path] != AccessDeny) {
				t.Fatalf("with %q, %s changes %s or gives access to it", rules, EncodeOp(op), path)
			}
		}
	}
	if accepted < propertyRounds/100 {
		t.Errorf("only %d edits were accepted", accepted)
	}
}

func TestWithoutWriteAccessNothingChanges(t *testing.T) {
	rng := rand.New(rand.NewPCG(seedOf(t), 2))
	for range propertyRounds {
		rules := randomRules(rng, "read", "read", "deny")
		root := guarded([]string{"pacemaker-3.9", NoSchema}[rng.IntN(2)], permissions(rules...), "s3cret")
		op := hostileOp(root, rng)
		if out, err := asJoe(root, op); err == nil && out != root {
			t.Fatalf("with %q, %s is accepted", rules, EncodeOp(op))
		}
	}
}

func TestAnswersDoNotDependOnHiddenValues(t *testing.T) {
	rng, compared := rand.New(rand.NewPCG(seedOf(t), 3)), 0
	for range propertyRounds {
		rules := randomRules(rng, "read", "write", "write", "deny")
		one, other := guarded("pacemaker-3.9", permissions(rules...), "s3cret"), guarded("pacemaker-3.9", permissions(rules...), "7")
		acl := ACLOf(one, Account{Name: "joe"})
		if !Equal(acl.Readable(one), acl.Readable(other)) {
			continue
		}
		compared++
		op := hostileOp(one, rng)
		answer := func(root *Element) string {
			out, err := asJoe(root, op)
			return fmt.Sprint(ExitCode(err), err, out == root, acl.Readable(out))
		}
		if a, b := answer(one), answer(other); a != b {
			t.Fatalf("with %q, %s gives\n%s\nor\n%s", rules, EncodeOp(op), a, b)
		}
	}
	if compared < propertyRounds/10 {
		t.Errorf("the value was hidden in only %d rounds", compared)
	}
}
