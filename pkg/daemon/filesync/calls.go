package filesync

import (
	"cmp"
	"context"
	"encoding/json"
	"sync"
	"time"
	"uuid"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/pkg/client/adminapi"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// Tag is the first byte of the messages between keepers.
const Tag = 'k'

// answerTimeout is short, because a question to a daemon that restarts is lost.
const answerTimeout = 1500 * time.Millisecond

// message is a question, or else the answer to the one with its id.
type message struct {
	ID       string           `json:"id"`
	Question *adminapi.Sync   `json:"question,omitempty"`
	Report   *adminapi.Report `json:"report,omitempty"`
	Refusal  string           `json:"refusal,omitempty"`
}

// calls has a chan message for each question that is not answered yet, by its id.
type calls = sync.Map

func (k *Keeper) send(to string, m message) {
	b, err := json.Marshal(m)
	if err != nil { // strings and numbers always can be
		panic(err)
	}
	k.Cluster.Send(to, append([]byte{Tag}, b...))
}

// Ask puts a question to a voter that is heard, or to this one. Without an answer the error has the code [exitcode.Timeout].
func (k *Keeper) Ask(ctx context.Context, voter string, q *adminapi.Sync) (*adminapi.Report, error) {
	if q = cmp.Or(q, new(adminapi.Sync)); voter == k.Self {
		return k.answer(q)
	}
	id, answered := uuid.New().String(), make(chan message, 1)
	k.calls.Store(id, answered)
	defer k.calls.Delete(id)
	k.send(voter, message{ID: id, Question: q})
	select {
	case m := <-answered:
		if m.Report == nil {
			return nil, exitcode.Errorf(exitcode.Config, "%s", m.Refusal)
		}
		return m.Report, nil
	case <-time.After(answerTimeout):
		return nil, exitcode.Errorf(exitcode.Timeout, "no answer within %v", answerTimeout)
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// Receive takes a message from another keeper, and ignores any other. It does not wait.
func (k *Keeper) Receive(msg ccm.Message) {
	var m message
	if len(msg.Payload) == 0 || msg.Payload[0] != Tag || json.Unmarshal(msg.Payload[1:], &m) != nil {
		return
	}
	if m.Question == nil {
		if answered, ok := k.calls.LoadAndDelete(m.ID); ok {
			answered.(chan message) <- m
		}
		return
	}
	go func() {
		report, err := k.answer(m.Question)
		answer := message{ID: m.ID, Report: report}
		if err != nil {
			answer.Refusal = err.Error()
		}
		k.send(msg.From, answer)
	}()
}
