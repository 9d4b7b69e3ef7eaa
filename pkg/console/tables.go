package console

import (
	"context"

	"github.com/quorate/quorate/pkg/edit"
)

// A view is a page in the dialog, with the address #NAME?QUERY. The template NAME shows what
// its function returns. While it is open it follows the cluster, unless it has an element with data-still.
type view struct {
	audience audience
	show     func(context.Context, *question) (any, error)
}

// audience is who may open a view. The daemon still judges each request that the view makes.
type audience bool

const (
	accountsOnly audience = false
	linksToo     audience = true
)

func newView[T any](a audience, show func(context.Context, *question) (T, error)) view {
	return view{a, func(ctx context.Context, q *question) (any, error) { return show(ctx, q) }}
}

var views = map[string]view{
	"about":        newView(linksToo, resourceView),
	"agents":       newView(accountsOnly, agentsView),
	"constraints":  newView(linksToo, constraintsView),
	"diff":         newView(linksToo, diffView),
	"form":         newView(accountsOnly, formView),
	"links":        newView(accountsOnly, linksView),
	"log":          newView(linksToo, logView),
	"node":         newView(linksToo, nodeView),
	"options":      newView(linksToo, optionsView),
	"service":      newView(linksToo, serviceView),
	"service-form": newView(accountsOnly, serviceFormView),
	"timeline":     newView(linksToo, timelineView),
}

// An operation is what a button or form with data-do=NAME asks for. It is previewed before it is made.
type operation struct {
	// change works out the request, for the preview and again when it is confirmed.
	change func(context.Context, *question) (*edit.Change, error)
	// preview, if set, names a template that gets the proposal and adds words or fields to the form of the preview.
	preview string
	// perform, if set, takes the place of applying the change, and returns what to tell the user.
	perform func(context.Context, *question, *proposal) (string, error)
}

// operations has those that are more than an [edit.Action].
var operations = map[string]operation{
	"add-server":      onService(addServer, "service-preview"),
	"add-service":     onService(addService, "service-preview"),
	"confirm-off":     {change: confirmationChange, preview: "confirm-off", perform: confirmOff},
	"disable-fencing": {change: switchFencing("Turn fencing off", false), preview: "without-fencing"},
	"drain":           onService(drainServer, "drain-preview"),
	"enable":          onService(enableServer, "enable-preview"),
	"enable-fencing":  {change: switchFencing("Turn fencing on", true)},
	"maintenance":     {change: requestedChange, preview: "maintenance-preview"},
	"remove-server":   onService(removeServer, "drop-preview"),
	"remove-service":  onService(removeService, "drop-preview"),
	"set-service":     onService(setService, "service-preview"),
	"switchover":      {change: planSwitchover, preview: "switchover-preview", perform: switchover},
	"take-back":       {change: takeBack},
	"test-fence":      {change: fenceTestChange, perform: testFence},
	"unmanage":        {change: requestedChange, preview: "maintenance-preview"},
	"weight":          onService(weighServer, "service-preview"),
}

func operationOf(q *question) operation {
	if op, ok := operations[q.text("do")]; ok {
		return op
	}
	return operation{change: requestedChange}
}
