package apiserver

import (
	"encoding/json"
	"errors"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// Printed is an answer with a document. Printing takes time, so it is not for the daemon's loop.
func Printed(root *cib.Element) *client.Response {
	return &client.Response{XML: string(cib.PrintCompact(root))}
}

// withoutHistories drops the lrm elements of a document, which may be nil.
func withoutHistories(root *cib.Element) *cib.Element {
	for _, state := range root.First("status").All("node_state") {
		if history := state.First("lrm"); history != nil {
			status := root.First("status")
			root = root.WithReplaced(status, status.WithReplaced(state, state.WithReplaced(history, nil)))
		}
	}
	return root
}

// Refusal puts an error into an answer.
func Refusal(err error) *client.Response {
	code := 1
	if x := (*exitcode.Exit)(nil); errors.As(err, &x) {
		code = x.Code
	}
	return &client.Response{Code: code, Error: err.Error()}
}

// ShuttingDown is the answer once the daemon has ended.
func ShuttingDown() *client.Response {
	return &client.Response{Code: exitcode.Disconnect, Error: "the daemon is shutting down"}
}

// JSON is an answer with a value, or the refusal for an error.
func JSON[T any](value T, err error) *client.Response {
	r := new(client.Response)
	if err == nil {
		r.Data, err = json.Marshal(value)
	}
	if err != nil {
		return Refusal(err)
	}
	return r
}

// Unreadable refuses a request whose argument cannot be decoded.
func Unreadable() *client.Response {
	return &client.Response{Code: exitcode.Usage, Error: "the request cannot be read"}
}
