package fencing

import (
	"slices"
	"testing"
)

// What is known to be down stays so until the node has been a member again, whoever
// brings the news.
func TestMergeKnowsWhoCameBack(t *testing.T) {
	var a, b History
	for _, h := range []*History{&a, &b} {
		h.Installed(1, []string{"n1", "n2", "n3"})
		h.Installed(2, []string{"n1", "n2"})
		h.SetDown("n3", 2)
	}
	b.Installed(3, []string{"n2", "n3"}) // without n1, whose word is old now
	a.Merge(b.Clone())
	if a.IsDown("n3") {
		t.Error("n3 was a member after it had been down")
	}
	b.SetDown("n3", 4)
	a.Merge(&b)
	if !a.IsDown("n3") || a.IsDown("n2") {
		t.Errorf("down are %v, seen %v", a.Down, a.Seen)
	}
}

// Members that ask to leave are down when they are gone, others are not.
func TestLeavingIsNoDeath(t *testing.T) {
	var h History
	h.Installed(1, []string{"n1", "n2", "n3"})
	h.Leaves("n2", true)
	h.Leaves("n3", true)
	h.Leaves("n3", false) // it was restarted instead
	h.Installed(2, []string{"n1"})
	if !h.IsDown("n2") || h.IsDown("n3") {
		t.Errorf("down are %v", h.Down)
	}
}

// Events are merged once, the newest first, those that wait on top; a word that was
// refuted stays refuted.
func TestMergeEvents(t *testing.T) {
	var a, b History
	a.Add(Event{Target: "n2", Action: "off", Status: Success, Delegate: Human, Completed: 10})
	b.Merge(&a)
	b.Add(Event{Target: "n3", Action: "reboot", Status: Success, Delegate: Lease, Completed: 20})
	if !b.Refute("n2", 7, "it was not") || b.Refute("n3", 7, "a lease is no word") {
		t.Error("only the word of a human can be refuted")
	}
	shown := a.Events
	a.Add(Event{Target: "n3", Action: "reboot", Status: Pending})
	a.Merge(b.Clone())
	a.Merge(b.Clone())
	want := []Event{{Target: "n3", Action: "reboot", Status: Pending}, b.Events[0], b.Events[1]}
	if !slices.Equal(a.Events, want) || a.Events[2].Status != Failed {
		t.Errorf("%+v", a.Events)
	}
	if len(shown) != 1 || shown[0].Status != Success {
		t.Errorf("what was handed out has changed: %+v", shown)
	}
	a.Add(Event{Target: "n3", Action: "off", Status: Success, Delegate: Human, Completed: 30})
	if _, waits := a.Waiting("n3"); waits {
		t.Error("what waited is done")
	}
	if !a.Forget("n3") || len(a.Events) != 1 || a.Forget("n3") {
		t.Errorf("%+v", a.Events)
	}
}

// The newest event is the first also where it has an older date: another DC has
// another calendar.
func TestOrderOfEvents(t *testing.T) {
	var a, b History
	a.Add(Event{Target: "n1", Status: Success, Completed: 5000})
	a.Add(Event{Target: "n2", Status: Success, Completed: 5000})
	b.Merge(&a)
	b.Add(Event{Target: "n3", Status: Pending})
	b.Add(Event{Target: "n3", Status: Success, Completed: 1000})
	a.Merge(&b)
	for _, h := range []*History{&a, &b} {
		if e := h.Events; len(e) != 3 || e[0].Target != "n3" || e[1].Target != "n2" || e[2].Target != "n1" {
			t.Errorf("%+v", e)
		}
	}
}

// TestWhatAnswersARequest: whatever ended of a node is the end of a request, but only what
// was asked for is success.
func TestWhatAnswersARequest(t *testing.T) {
	for _, c := range []struct {
		e          Event
		action     string
		ends, does bool
	}{
		{Event{Action: "off", Status: Success, Index: 3}, "off", true, true},
		{Event{Action: "off", Status: Success, Index: 2}, "off", false, true},
		{Event{Action: "off", Status: Pending}, "off", false, false},
		{Event{Action: "off", Status: Failed, Index: 3}, "off", true, false},
		{Event{Action: "off", Status: Success, Delegate: Human, Index: 3}, "reboot", true, true},
		{Event{Action: "reboot", Status: Success, Index: 3}, "off", true, false},
		{Event{Action: "off", Status: Success, Delegate: Lease, Index: 3}, "off", true, false},
		{Event{Action: "on", Status: Success, Index: 3}, "off", false, false},
		{Event{Action: "reboot", Status: Success, Index: 3}, "on", false, false},
		{Event{Action: "on", Status: Success, Index: 3}, "on", true, true},
	} {
		c.e.Target = "n1"
		if ends, does := c.e.Ends("n1", c.action, 3), c.e.Does(c.action); ends != c.ends || does != c.does {
			t.Errorf("%+v for %s: ends it %v, does it %v", c.e, c.action, ends, does)
		}
	}
}

// TestIndexOutlivesTheHistory: who waits for an event to come sees it also when somebody has
// cleaned up the history meanwhile.
func TestIndexOutlivesTheHistory(t *testing.T) {
	var h, other History
	for range 3 {
		h.Add(Event{Target: "n1", Action: "off", Status: Success})
	}
	since := h.Next()
	h.Forget("")
	other.Merge(h.Clone())
	if other.Add(Event{Target: "n1", Action: "off", Status: Success}); !other.Events[0].Ends("n1", "off", since) {
		t.Errorf("%+v is not seen from %d on", other.Events[0], since)
	}
}

func TestFencingDoesNotCoverALaterExit(t *testing.T) {
	var old, later History
	old.SetFenced("n1", 3)
	if !old.Clone().FencedAfter("n1", 2) || old.FencedAfter("n1", 3) {
		t.Errorf("fenced in view 3: %+v", old)
	}
	later.Installed(4, []string{"n1"})
	later.Leaves("n1", true)
	later.Installed(5, nil)
	for _, pair := range [][2]*History{{&old, &later}, {&later, &old}} {
		h := pair[0].Clone()
		if h.Merge(pair[1]); !h.IsDown("n1") || h.FencedAfter("n1", 0) {
			t.Errorf("after it has returned and left in order: %+v", h)
		}
	}
}
