package console

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/quorate/quorate/pkg/edit/outcome"
)

// outcomeTime bounds the wait for the cluster to carry a change out.
const outcomeTime = 10 * time.Minute

// report is a line of the answer to a change, after its title.
type report struct {
	// State is Busy for a step on the way. The last line is Good or Bad.
	State Tone   `json:"state"`
	Text  string `json:"text"`
	// Again asks for the next preview of the same request, because this change was its first step.
	Again bool `json:"again,omitempty"`
}

// reporter sends each line at once.
type reporter struct{ http.ResponseWriter }

func (r reporter) send(line report) {
	out := http.NewResponseController(r.ResponseWriter)
	_ = out.SetWriteDeadline(time.Now().Add(outcomeTime + writeTime))
	_ = json.NewEncoder(r.ResponseWriter).Encode(line) // if the browser has gone, its request ends the wait
	_ = out.Flush()
}

func (r reporter) Write(step []byte) (int, error) {
	r.send(report{State: Busy, Text: strings.TrimSpace(string(step))})
	return len(step), nil
}

// A sequel waits for the rest of an outcome, writes a line for each step on the way, and returns the result.
type sequel func(ctx context.Context, progress io.Writer) (string, error)

// applyAndFollow makes a change and answers with its title. With the field follow, it goes on to
// report what a command would print, until the cluster has carried the change out.
func (s *server) applyAndFollow(w http.ResponseWriter, r *http.Request, v visitor) {
	var then sequel
	p, err := answerOf(s, r, v, func(ctx context.Context, q *question) (*proposal, error) {
		p, err := apply(ctx, q)
		then = q.sequel
		return p, err
	})
	if err != nil {
		refuse(w, err)
		return
	}
	answer(w, p.done)
	if r.FormValue("follow") == "" {
		return
	}
	out, last := reporter{w}, report{State: Good, Again: p.Prepares()}
	if p.operation.perform == nil {
		out.send(report{State: Busy})
		last.Text, err = s.await(r.Context(), v, p, out)
	}
	if err == nil && then != nil {
		var text string
		out.send(report{State: Busy})
		text, err = then(r.Context(), out)
		last.Text = strings.TrimSpace(last.Text + "\n" + text)
	}
	if err != nil {
		last = report{State: Bad, Text: err.Error()}
	}
	out.send(last)
}

func (s *server) await(ctx context.Context, v visitor, p *proposal, out reporter) (string, error) {
	c, err := s.dial(v.ticket)
	if err != nil {
		return "", err
	}
	defer c.Close()
	var result strings.Builder
	_, err = outcome.Watch{Progress: out, Result: &result, Timeout: outcomeTime, Partial: p.Partial}.Await(ctx, c, p.Proposal)
	return strings.TrimSpace(result.String()), err
}
