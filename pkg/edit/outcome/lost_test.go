package outcome

import (
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/client"
)

// unknownOnLostNode plans a cluster whose lost node n1 may or may not run the resource db.
func unknownOnLostNode(t *testing.T, targetRole string) *pengine.Result {
	t.Helper()
	root, err := cib.Parse([]byte(`<cib have-quorum="1" validate-with="pacemaker-3.9"><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="s" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"/></nodes><resources><primitive id="db" class="lsb" type="db">
<meta_attributes id="m"><nvpair id="r" name="target-role" value="`+targetRole+`"/></meta_attributes></primitive></resources><constraints/></configuration>
<status><node_state id="1" uname="n1" in_ccm="false" crmd="offline" join="down" expected="member" quorate-unreleased="true">
<lrm id="1"><lrm_resources><lrm_resource id="db" quorate-unreleased="true"/></lrm_resources></lrm></node_state></status></cib>`), "cib")
	if err != nil {
		t.Fatal(err)
	}
	res, err := pengine.Schedule(root, time.Now(), pengine.Options{LocalOnly: true})
	if err != nil {
		t.Fatal(err)
	}
	return res
}

func TestStopOfADisabledResourceWaitsForProof(t *testing.T) {
	res := unknownOnLostNode(t, "Stopped")
	for id, want := range map[string][]string{"db": {"proof that db does not run on n1, which is lost"}, "other": nil, "": nil} {
		if got := doubtedStops(res, id, func(string) bool { return false }); !slices.Equal(got, want) {
			t.Errorf("the stop of %q waits for %q", id, got)
		}
	}
}

func TestWaitsForALostNodeWithoutAPlannedTakeover(t *testing.T) {
	res := unknownOnLostNode(t, "Started")
	for id, want := range map[string][]string{"db": {"the stop of db on n1, which is lost"}, "other": nil} {
		if got := lostStops(res, map[string]bool{id: true}); !slices.Equal(got, want) {
			t.Errorf("a change of %s waits for %q", id, got)
		}
	}
}

func TestStandbyWaitsForWhatIsUnknownOfItsNode(t *testing.T) {
	res := unknownOnLostNode(t, "Started")
	for node, want := range map[string][]string{"n1": {"proof that db does not run on n1, which is lost"}, "n2": nil} {
		if got := doubtedStops(res, "", func(n string) bool { return n == node }); !slices.Equal(got, want) {
			t.Errorf("the standby of %s waits for %q", node, got)
		}
	}
}

func TestWaitsUntilAllMembersHaveReported(t *testing.T) {
	for state, waits := range map[string]bool{"S_INTEGRATION": true, "S_PENDING": true, "S_NOT_DC": false, "S_IDLE": false, "S_TRANSITION_ENGINE": false} {
		if got := unjoined(&client.Status{State: state, View: ccm.View{Quorum: true}}); (got != nil) != waits {
			t.Errorf("in %s it waits for %q", state, got)
		}
		if got := unjoined(&client.Status{State: state}); got != nil {
			t.Errorf("in %s without quorum it waits for %q", state, got)
		}
	}
}
