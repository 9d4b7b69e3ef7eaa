package exclusion

import (
	"encoding/json"
	"maps"
	"time"
)

// plainTerms has the fields of [Terms] without its methods.
type plainTerms Terms

// encodedTerms are terms as they are stored and sent. An address that only its stop
// releases is written as [Kept], and its real hold stands in ByStop.
type encodedTerms struct {
	plainTerms
	ByStop map[string]time.Duration `json:"by_stop,omitempty"`
}

// MarshalJSON implements [json.Marshaler].
func (t Terms) MarshalJSON() ([]byte, error) {
	e := encodedTerms{plainTerms: plainTerms(t)}
	if len(t.ByStop) > 0 {
		e.Holds, e.ByStop = map[string]time.Duration{}, map[string]time.Duration{}
		maps.Copy(e.Holds, t.Holds)
	}
	for id := range t.ByStop {
		if e.ByStop[id] = t.Holds[id]; t.Hold(id, true) > 0 {
			e.Holds[id] = Kept
		}
	}
	return json.Marshal(e)
}

// UnmarshalJSON implements [json.Unmarshaler].
func (t *Terms) UnmarshalJSON(b []byte) error {
	var e encodedTerms
	if err := json.Unmarshal(b, &e); err != nil {
		return err
	}
	*t = Terms(e.plainTerms)
	for id, hold := range e.ByStop {
		t.markByStop(id)
		if hold > 0 && t.Holds != nil {
			t.Holds[id] = hold
		} else {
			delete(t.Holds, id)
		}
	}
	return nil
}
