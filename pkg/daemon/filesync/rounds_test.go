package filesync

import (
	"testing"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pkg/client/adminapi"
)

func TestWhoseTurnItIs(t *testing.T) {
	type reports = map[string]*adminapi.Report
	pending := []adminapi.Part{adminapi.PartLines}
	done, waits := &adminapi.Report{Ready: true}, &adminapi.Report{Ready: true, Pending: pending}
	fails, rejoins := &adminapi.Report{Ready: true, Pending: pending, Failures: 1}, &adminapi.Report{}
	for _, c := range []struct {
		name, first, members string
		others               reports
		want                 bool
	}{
		{"the first", "b", "abc", reports{"a": waits, "c": waits}, true},
		{"not the first", "c", "abc", reports{"a": waits, "c": waits}, false},
		{"the first has not come back", "a", "bc", reports{"c": waits}, false},
		{"the first fails", "a", "abc", reports{"a": fails, "c": waits}, false},
		{"the next", "a", "abc", reports{"a": done, "c": waits}, true},
		{"another is next", "c", "abc", reports{"a": waits, "c": done}, false},
		{"the next fails", "c", "abc", reports{"a": fails, "c": done}, true},
		{"a member restarts", "a", "abc", reports{"a": done}, false},
		{"a member rejoins", "a", "abc", reports{"a": rejoins, "c": waits}, false},
		{"a voter is down", "a", "ab", reports{"a": done}, true},
		{"kept out by the old file", "a", "", reports{"a": done}, true},
		{"no quorum anywhere", "b", "", reports{"a": waits}, false},
	} {
		r := round{self: "b", reports: c.others, outside: c.members == "", view: ccm.View{Quorum: c.members != ""}}
		r.Edition = adminapi.Edition{adminapi.PartLines: {Serial: 1, First: c.first}}
		for _, name := range c.members {
			r.view.Members = append(r.view.Members, ccm.Member{Name: string(name)})
		}
		if r.isTurn() != c.want {
			t.Errorf("%s: want %v", c.name, c.want)
		}
	}
}

func TestRemovalIsRecordedUntilTheMachineIsBack(t *testing.T) {
	dir := t.TempDir()
	for i, step := range []struct {
		view          ccm.View
		leaving, want bool
	}{
		{ccm.View{}, false, false},
		{ccm.View{Quorum: true}, true, true},
		{ccm.View{}, false, true},
		{ccm.View{Quorum: true}, false, false},
		{ccm.View{Cause: agree.CauseRemoved}, false, true},
	} {
		k, err := New(Config{StateDir: dir})
		if err != nil {
			t.Fatal(err)
		}
		k.leaving = step.leaving
		if k.noteRemoval(step.view); adminapi.WasRemoved(dir) != step.want {
			t.Errorf("step %d: want %v", i, step.want)
		}
	}
}
