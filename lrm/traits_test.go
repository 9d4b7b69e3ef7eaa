package lrm

import (
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/lrm/lrmcore"
)

func TestTraitsOfAgents(t *testing.T) {
	r := newRig(t, nil)
	r.script("a", `case $1 in meta-data) echo x >> $HA_RSCTMP/asked; cat <<X
<?xml version="1.0"?><resource-agent name="a"><parameters><parameter name="state"/><parameter name="fake" reloadable="1"/><parameter name="passwd" private="1"/></parameters>
<actions><action name="start"/><action name="reload-agent"/></actions></resource-agent>
X
esac`)
	r.script("mute", `[ $1 = meta-data ] && sleep 300; exit 0`)
	want := &lrmcore.Traits{Reloads: true, Restart: []string{"state", "passwd"}, Private: []string{"passwd"}}
	// A result waits a second for them; on a busy machine the next one has them.
	eventually(t, "what the agent says of itself is known", func() bool { return r.do(op("a", "start")).Traits != nil })
	for _, name := range []string{"start", "promote", "demote"} {
		if res := r.do(op("a", name)); !reflect.DeepEqual(res.Traits, want) {
			t.Fatalf("%+v, want %+v", res.Traits, want)
		}
	}
	asked, err := os.ReadFile(r.run + "/asked")
	if err != nil || strings.Count(string(asked), "x") != 1 {
		t.Errorf("the agent was asked %q, %v", asked, err)
	}
	if res := r.do(op("mute", "start")); res.RC != lrmcore.OK || res.Traits != nil {
		t.Errorf("an agent without meta-data: %+v", res)
	}
	d := op("Dummy", "start")
	d.Provider = "quorate"
	if res := r.do(d); res.Traits == nil || !res.Traits.Reloads || !reflect.DeepEqual(res.Traits.Restart, []string{"state"}) {
		t.Errorf("the built-in Dummy: %+v", res.Traits)
	}
}

// An agent that was too slow for its meta-data once is asked again.
func TestTraitsOfABusyMachine(t *testing.T) {
	r := newRig(t, nil)
	r.known.timeout = 300 * time.Millisecond
	r.script("slow", `[ $1 = meta-data ] || exit 0
[ -e $HA_RSCTMP/quiet ] || sleep 300
echo '<?xml version="1.0"?><resource-agent name="slow"/>'`)
	if res := r.do(op("slow", "start")); res.Traits != nil {
		t.Fatalf("%+v", res)
	}
	if err := os.WriteFile(r.run+"/quiet", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for deadline := time.Now().Add(time.Minute); r.do(op("slow", "start")).Traits == nil; {
		if time.Now().After(deadline) {
			t.Fatal("it is never asked again")
		}
	}
}

func TestHungMetaDataDelaysNoStop(t *testing.T) {
	r := newRig(t, nil)
	r.known.timeout = time.Hour
	r.script("svc", `cd "$HA_RSCTMP"; [ $1 = start ] && exit 0; exec 9>lock; flock 9; [ $1 = meta-data ] || exit 0; touch there; sleep 300`)
	r.do(op("svc", "start"))
	eventually(t, "the question has the lock", r.made)
	stop := op("svc", "stop")
	stop.Timeout = 20 * time.Second
	if res := r.do(stop); !res.Succeeded() {
		t.Errorf("%+v", res)
	}
}

// After a reload a stop gets the parameters that hold now.
func TestStopAfterReload(t *testing.T) {
	r := newRig(t, nil)
	r.script("p", `case $1 in stop) echo "with $OCF_RESKEY_v";; esac`)
	for _, s := range []struct{ name, v string }{{"start", "1"}, {"reload-agent", "2"}, {"stop", "3"}} {
		o := op("p", s.name)
		o.Params = map[string]string{"v": s.v}
		if res := r.do(o); s.name == "stop" && res.Output != "with 2" {
			t.Errorf("%+v", res)
		}
	}
}

func FuzzTraits(f *testing.F) {
	f.Add(`<resource-agent><parameters><parameter name="a" reloadable="1"/></parameters><actions><action name="reload-agent"/></actions></resource-agent>`)
	f.Add("<")
	f.Fuzz(func(t *testing.T, s string) {
		if tr, err := parseTraits(s); (tr == nil) != (err != nil) {
			t.Errorf("%v and %v", tr, err)
		}
	})
}
