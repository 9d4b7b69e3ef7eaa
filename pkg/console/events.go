package console

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/quorate/quorate/pkg/auth/accounts"
)

// beatEvery is how often a browser hears that the console lives and how old the picture
// is; writeTime is how long it may take to read it.
const (
	beatEvery = 2 * time.Second
	writeTime = 20 * time.Second
)

// beat tells how fresh the page is.
type beat struct {
	// Age is that of the data on the page, in seconds; negative if there is none.
	Age float64 `json:"age"`
	// Behind tells that the daemon has given newer data, which is not drawn yet.
	Behind bool `json:"behind,omitempty"`
	// Trouble is why there is nothing newer, or "".
	Trouble string `json:"trouble,omitempty"`
	// Rights follow changes of the roles.
	Rights accounts.Rights `json:"rights"`
}

func (f *feed) beat(p *page, v visitor) beat {
	b := beat{Age: -1, Behind: f.newest().asked.After(p.at), Trouble: p.trouble, Rights: v.Rights}
	if !p.at.IsZero() {
		b.Age = time.Since(p.at).Seconds()
	}
	return b
}

// events is the live page as server-sent events: "page" has what is new and the number
// of the page as its id, by which a browser goes on after a break; "beat" comes in
// between; "end" when the visit is over.
func (s *server) events(w http.ResponseWriter, r *http.Request, v visitor) {
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("X-Accel-Buffering", "no")
	out := http.NewResponseController(w)
	send := func(id int64, event string, data any) bool {
		var b bytes.Buffer
		enc := json.NewEncoder(&b)
		enc.SetEscapeHTML(false) // no browser takes this for a page
		if err := enc.Encode(data); err != nil {
			return false
		}
		_ = out.SetWriteDeadline(time.Now().Add(writeTime))
		if id > 0 {
			fmt.Fprintf(w, "id: %d\n", id)
		}
		_, err := fmt.Fprintf(w, "event: %s\ndata: %s\n", event, b.Bytes()) // which ends with a line
		return err == nil && out.Flush() == nil
	}
	fmt.Fprintf(w, "retry: %d\n\n", retryAfter.Milliseconds()) // how soon a browser comes back
	leave := s.pages.Enter(r.RemoteAddr)
	if leave == nil {
		send(0, "beat", beat{Age: -1, Trouble: "too many pages of this console are open at your address; close some"})
		return
	}
	defer leave()
	f := s.feeds.join(v)
	defer s.feeds.leave(v, f)
	from, _ := strconv.ParseInt(r.Header.Get("Last-Event-ID"), 10, 64)
	tick := time.NewTicker(beatEvery)
	defer tick.Stop()
	for {
		p := f.page.Load()
		if from > p.number {
			from = 0 // of a clock that was ahead
		}
		if p.number > from && p.blocks != nil {
			if !send(p.number, "page", p.since(from)) {
				return
			}
			from = p.number
		}
		if !send(0, "beat", f.beat(p, v)) {
			return
		}
		select {
		case <-p.next:
		case <-tick.C:
		case <-r.Context().Done():
			return
		}
		var err error
		if v, err = s.visitorOf(r); err != nil {
			send(0, "end", "the visit is over")
			return
		}
		f.ticket.Store(new(v.ticket))
	}
}
