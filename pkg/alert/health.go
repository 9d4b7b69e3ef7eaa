package alert

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/pkg/finding"
)

const (
	// Settle is how long a new health must last to be told, so that the steps of a failover are not.
	Settle = 10 * time.Second
	// restless is when a health that keeps changing is told all the same.
	restless = time.Minute
)

// Health is what was last told of the cluster's health. The zero value is a healthy cluster.
type Health struct {
	// Serial grows with each message, so that nodes can tell the newer of two without clocks.
	Serial uint64 `json:"serial"`
	Digest string `json:"digest,omitempty"`
}

// Newer returns the later of two.
func (h Health) Newer(other Health) Health {
	if cmp.Or(cmp.Compare(other.Serial, h.Serial), cmp.Compare(other.Digest, h.Digest)) > 0 {
		return other
	}
	return h
}

func faults(found finding.List) finding.List {
	return slices.DeleteFunc(slices.Clone(found), func(f finding.Finding) bool { return !f.IsFault() })
}

// digest identifies what is wrong.
func digest(faults finding.List) string {
	var keys []string
	for _, f := range faults {
		keys = append(keys, fmt.Sprintf("%q", f.Key()))
	}
	if len(keys) == 0 {
		return ""
	}
	slices.Sort(keys)
	return fmt.Sprintf("%.12x", sha256.Sum256([]byte(strings.Join(slices.Compact(keys), ""))))
}

// Watch decides when a change of health is told. It is a pure state machine.
type Watch struct {
	seen    string
	since   time.Time // when seen was first seen
	differs time.Time // since when the health has not been the one told; zero if it is
	outages outages
}

// Pending reports whether a change waits to settle.
func (w *Watch) Pending() bool { return !w.differs.IsZero() }

// Observe takes the cluster's findings. If they are to be told, it returns the message
// and what has then been told.
func (w *Watch) Observe(cluster string, told Health, found finding.List, now time.Time) (*Message, Health) {
	wrong := faults(found)
	is, urgent := digest(wrong), w.outages.look(wrong, now)
	if is == told.Digest {
		*w = Watch{outages: w.outages}
		return nil, told
	}
	if !w.Pending() {
		w.seen, w.since, w.differs = is, now, now
	} else if is != w.seen {
		w.seen, w.since = is, now
	}
	if !urgent && now.Sub(w.since) < Settle && now.Sub(w.differs) < restless {
		return nil, told
	}
	told = Health{Serial: told.Serial + 1, Digest: is}
	since := w.since
	*w = Watch{outages: w.outages}
	return ofHealth(cluster, told, found, since, now), told
}

// Reminder returns the message that was last told, in today's words, if its faults last. Otherwise it returns nil.
func Reminder(cluster string, told Health, found finding.List, now time.Time) *Message {
	if wrong := faults(found); len(wrong) > 0 && digest(wrong) == told.Digest {
		return ofHealth(cluster, told, found, now.Add(-Settle), now)
	}
	return nil
}

func ofHealth(cluster string, told Health, found finding.List, since, now time.Time) *Message {
	wrong := faults(found)
	m := Message{ID: fmt.Sprintf("health-%d-%x", told.Serial, now.UnixMicro()), Kind: AboutHealth, Cluster: cluster, Time: since, State: wrong.State()}
	headline := strings.ToUpper(string(m.State))
	if len(wrong) > 0 {
		headline += ": " + wrong[0].Text
	} else if found.State() != finding.Healthy {
		headline += ", apart from planned work"
	}
	return new(compose(m, headline, wrong))
}
