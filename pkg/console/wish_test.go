package console

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/config/agentmeta"
	"github.com/quorate/quorate/pkg/edit"
)

func work(t *testing.T, r edit.Request, root *cib.Element) (*edit.Change, error) {
	return change(t.Context(), r, root, new(agentmeta.Catalog), now)
}

// TestWish: what each wish makes of the configuration, as differences.
func TestWish(t *testing.T) {
	for _, c := range []struct {
		wish edit.Request
		want string // in the differences; "" for none
		err  error
	}{
		{wish: edit.Request{Do: "standby", Node: "b"}, want: `name="standby" value="on"`},
		{wish: edit.Request{Do: "standby", Node: "c"}, err: errUnknown},
		{wish: edit.Request{Do: "stop", Resource: "ip"}, want: `name="target-role" value="Stopped"`},
		{wish: edit.Request{Do: "stop", Resource: "all"}, want: `name="target-role" value="Stopped"`},
		{wish: edit.Request{Do: "start", Resource: "old"}, want: "nvpair[@id='q1']"},
		{wish: edit.Request{Do: "start", Resource: "ip"}},
		{wish: edit.Request{Do: "move", Resource: "ip", Node: "a", Span: "PT1H"}, want: `end="2023-11-14 23:13:38Z"`},
		{wish: edit.Request{Do: "move", Resource: "ip", Node: "a", Span: "soon"}, err: errInvalid},
		{wish: edit.Request{Do: "clear", Resource: "ip"}, want: "cli-prefer-ip"},
		{wish: edit.Request{Do: "clear", Resource: "old"}},
		{wish: edit.Request{Do: "option", Name: "no-quorum-policy", Value: "freeze"}, want: `value="freeze"`},
		{wish: edit.Request{Do: "option", Name: "no-quorum-policy", Value: "melt"}, err: errInvalid},
		{wish: edit.Request{Do: "option", Name: "stonith-enabled", Value: "perhaps"}, err: errInvalid},
		{wish: edit.Request{Do: "option", Name: "stonith-enabled"}, want: "o1"},
		{wish: edit.Request{Do: "option", Name: "dc-version", Value: "9"}, err: errUnknown},
		{wish: edit.Request{Do: "reign"}, err: errInvalid},
	} {
		change, err := work(t, c.wish, document(t))
		if !errors.Is(err, c.err) {
			t.Errorf("%+v: %v, want %v", c.wish, err, c.err)
		}
		if err != nil {
			continue
		}
		got := fmt.Sprint(cib.Diff(change.Live, change.Want))
		if c.want == "" && got != "[]" || !strings.Contains(got, c.want) || change.Title == "" {
			t.Errorf("%+v makes %s, want %q (%s)", c.wish, got, c.want, change.Title)
		}
		if bad := cib.Check(change.Want); len(bad) > len(cib.Check(document(t))) {
			t.Errorf("%+v: %v", c.wish, bad)
		}
	}
	// A clone is forgotten by what it is made of.
	for _, id := range []string{"all", "ping"} {
		change, err := work(t, edit.Request{Do: "cleanup", Resource: id}, document(t))
		if err != nil || len(change.Requests) != 1 || change.Requests[0].Resource != "ping" {
			t.Errorf("cleanup of %s: %+v %v", id, change, err)
		}
	}
	if _, err := work(t, edit.Request{Do: "cleanup", Resource: "nobody"}, document(t)); !errors.Is(err, errUnknown) {
		t.Errorf("cleanup of nobody: %v", err)
	}
	// What holds until the next reboot ends, too.
	change, err := work(t, edit.Request{Do: "active", Node: "a"}, document(t))
	if err != nil || len(change.Requests) != 1 || change.Requests[0].Attr.Name != "standby" || strings.Contains(change.Live.String(), `id="t3"`) {
		t.Errorf("active: %+v %v", change, err)
	}
}
