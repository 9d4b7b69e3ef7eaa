package notify

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pengine"
)

// document has the resources, with META replaced by the settings, and a check c for "a".
func document(t *testing.T, resources string, settings ...string) *cib.Element {
	set := `<meta_attributes id="m">`
	for _, s := range settings {
		name, value, _ := strings.Cut(s, "=")
		set += fmt.Sprintf(`<nvpair name="notify.%s" value="%s"/>`, name, value)
	}
	root, err := cib.Parse([]byte(`<cib><configuration><resources>`+strings.Replace(resources, "META", set+"</meta_attributes>", 1)+`</resources><constraints>
<rsc_location rsc="a"><rule score="-INFINITY"><expression attribute="c" operation="ne" value="ok"/></rule></rsc_location></constraints></configuration></cib>`), "test")
	if err != nil {
		t.Fatal(err)
	}
	return root
}

// play feeds steps such as "start a" or "monitor a 7", and returns what would be run.
func play(t *testing.T, m *Machine, root *cib.Element, steps string) string {
	calls, _ := m.Configure(root)
	for step := range strings.SplitSeq(steps, ", ") {
		var verb, name string
		var rc int
		_, _ = fmt.Sscan(step, &verb, &name, &rc) // the later words are optional
		var due []Call
		switch r := (lrmcore.Result{Op: lrmcore.Op{Resource: name, Name: verb}, RC: rc}); verb {
		case "check":
			due = m.Attribute("c", name)
		case "carrier":
			due = m.Attribute(pengine.NoCarrierAttribute, name)
		case "force":
			due = m.Forced(name)
		case "shutdown":
			due = m.Stopping()
		case "delete":
			due, _ = m.Configure(document(t, ""))
		case "probe":
			r.Op.Name = "monitor"
			due = m.Result(r)
		case "monitor":
			r.Op.Interval = time.Second
			fallthrough
		default:
			due = m.Result(r)
		}
		calls = append(calls, due...)
	}
	var lines []string
	for _, c := range calls {
		for _, words := range c.Commands {
			lines = append(lines, strings.Join(words, " "))
		}
	}
	return strings.Join(lines, ", ")
}

const primitive = `<primitive id="a">META</primitive>`

func TestEvents(t *testing.T) {
	const group = `<group id="g">META<primitive id="a"/><primitive id="b"/></group>`
	const promotable = `<master id="ms">META<primitive id="a"/></master>`
	general := []string{"program=/p"}
	for name, c := range map[string]struct {
		resources   string
		settings    []string
		steps, want string
	}{
		"move":             {primitive, general, "probe a 7, start a, monitor a, stop a, stop a", "/p a gain, /p a loss"},
		"failed start":     {primitive, general, "start a 1, stop a", ""},
		"failed stop":      {primitive, general, "start a, stop a 1", "/p a gain"},
		"found running":    {primitive, general, "probe a", "/p a gain"},
		"failed check":     {primitive, general, "start a, check failed, stop a, check ok", "/p a gain, /p a fault"},
		"failed monitor":   {primitive, general, "start a, monitor a 1, stop a, start a, stop a", "/p a gain, /p a fault, /p a gain, /p a loss"},
		"lost carrier":     {primitive, general, "start a, carrier eth0:lost:a, stop a", "/p a gain, /p a fault"},
		"and heartbeats":   {primitive, general, "start a, carrier eth0:unstable:b,a, force a", "/p a gain, /p a fault"},
		"carrier flaps":    {primitive, general, "start a, carrier eth0:unstable:a, carrier, stop a", "/p a gain, /p a loss"},
		"vanished":         {primitive, general, "start a, monitor a 7", "/p a gain, /p a fault"},
		"end of the lease": {primitive, general, "start a, force a, monitor a, stop a", "/p a gain, /p a loss"},
		"lease returns":    {primitive, general, "start a, force a, start a", "/p a gain, /p a loss, /p a gain"},
		"shutdown":         {primitive, general, "start a, shutdown, stop a", "/p a gain, /p a stop"},
		"standby stops":    {primitive, general, "check failed, shutdown", ""},
		"deleted":          {primitive, general, "start a, delete, stop a, start a", "/p a gain, /p a loss"},
		"partial group":    {group, general, "start a, start b 1, stop b, stop a", ""},
		"group":            {group, general, "start a, start b, stop b, start b, stop b, stop a", "/p g gain, /p g loss"},
		"promotion":        {promotable, general, "start a:0, promote a:0, demote a:0, stop a:0", "/p ms gain, /p ms loss"},
		"own lines":        {primitive, []string{"gain=/up 'x y'", "loss=/down", "program=/p z"}, "start a, shutdown, stop a", "/up x y, /p z a gain, /down, /p z a stop"},
		"keepalived": {primitive, []string{"loss=/backup", "program=/p INSTANCE V", "vrrp-priority=9"}, "check failed, check ok, start a, shutdown, stop a",
			"/backup, /p INSTANCE V BACKUP 9, /p INSTANCE V FAULT 9, /backup, /p INSTANCE V BACKUP 9, /p INSTANCE V MASTER 9, /p INSTANCE V STOP 9"},
	} {
		if got := play(t, New(nil, nil), document(t, c.resources, c.settings...), c.steps); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestNextDaemon(t *testing.T) {
	root, told := document(t, primitive, "program=/p"), map[string]Event{"a": Gain}
	if got := play(t, New(told, []lrmcore.Leftover{{Op: lrmcore.Op{Resource: "a"}, Active: true}}), root, "probe a"); got != "" {
		t.Errorf("a restart that keeps the resource runs %q", got)
	}
	if got := play(t, New(told, nil), root, "probe a 7"); got != "/p a loss" {
		t.Errorf("after the guard has released it: %q", got)
	}
}

func TestBrokenSettings(t *testing.T) {
	for _, setting := range []string{"program=relative", "program=/p 'open", "gian=/p", "timeout=soon", "vrrp-priority=high", "loss= "} {
		if _, broken := New(nil, nil).Configure(document(t, primitive, setting)); broken["a"] == nil {
			t.Errorf("%s is accepted", setting)
		}
	}
}
