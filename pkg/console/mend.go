package console

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/pkg/edit"
	"github.com/quorate/quorate/pkg/finding"
)

// shownFinding is a finding with the buttons that mend it.
type shownFinding struct {
	finding.Finding
	Buttons []button
}

// button previews the operation Do with its Fields, or else opens the view Link.
type button struct {
	ID, Label string
	Do, Link  string
	Fields    map[string]string
	// Operates tells that no role grants it.
	Operates bool
}

// AsksAboutFencing tells that nobody has decided yet how a lost node is kept from its resources.
func (h headline) AsksAboutFencing() bool { return slices.ContainsFunc(h.Health.Findings, undecided) }

func undecided(f finding.Finding) bool { return f.Is(finding.NoFenceDevice) }

// Findings leaves out what the question about fencing says. An operation that mends several has its button at the first.
func (h headline) Findings() (out []shownFinding) {
	offered := map[finding.Operation]bool{}
	for _, f := range h.Health.Findings {
		if undecided(f) {
			continue
		}
		shown := shownFinding{Finding: f}
		for _, o := range f.Operations {
			if b := buttonFor(o); b.Label != "" && !offered[o] {
				b.ID, offered[o] = fmt.Sprint("mend ", o), true
				shown.Buttons = append(shown.Buttons, b)
			}
		}
		out = append(out, shown)
	}
	return out
}

// buttonFor has no label for an action that only a later version knows.
func buttonFor(o finding.Operation) button {
	request := func(label string, do edit.Action, fields map[string]string) button {
		return button{Label: label, Do: string(do), Fields: fields}
	}
	resource, node := map[string]string{"resource": o.Resource}, map[string]string{"node": o.Node}
	set := "Set " + strings.ReplaceAll(o.Name, ".", " ") + " to " + o.Value
	switch o.Do {
	case finding.Retry:
		return request("Retry "+o.Resource, edit.Retry, resource)
	case finding.RetryNode:
		return request("Retry on "+o.Node, edit.RetryAll, node)
	case finding.ClearMoves:
		return request("End moves and bans of "+o.Resource, edit.Clear, resource)
	case finding.Start:
		return request("Start "+o.Resource, edit.Start, resource)
	case finding.Stop:
		return request("Stop "+o.Resource, edit.Stop, resource)
	case finding.Online:
		return request("Set "+o.Node+" active", edit.Online, node)
	case finding.EndMaintenance:
		return request("End the maintenance of "+cmp.Or(o.Resource, "the cluster"), edit.Manage, resource)
	case finding.SetOp:
		return request(set, edit.Set, map[string]string{"resource": o.Resource, "op." + o.Name: o.Value})
	case finding.SetMeta:
		return request(set, edit.Set, map[string]string{"resource": o.Resource, "meta." + o.Name: o.Value})
	case finding.SetOption:
		return request(set, edit.Option, map[string]string{"name": o.Name, "value": o.Value})
	case finding.EnableFencing:
		return button{Label: "Turn fencing on", Do: "enable-fencing"}
	case finding.DisableFencing:
		return button{Label: "Turn fencing off", Do: "disable-fencing"}
	case finding.AddFenceDevice:
		return button{Label: "Add a fence device", Link: "#agents?id=stonith"}
	case finding.TestFence:
		return button{Label: "Test " + o.Resource, Do: "test-fence", Fields: resource, Operates: true}
	case finding.ConfirmOff:
		return button{Label: "Confirm that " + o.Node + " is off", Do: "confirm-off", Fields: node, Operates: true}
	}
	return button{}
}
