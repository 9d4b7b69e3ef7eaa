package daemon

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/client"
	limit "github.com/quorate/quorate/pkg/config/limits"
	"github.com/quorate/quorate/pkg/node/attrd"
	"github.com/quorate/quorate/pkg/node/controller"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// attributes serves the clients and agents that change attributes of this node. Owner
// goroutine only.
type attributes struct {
	d      *Daemon
	pingds []*pingd
	saved  []byte // for the next daemon
}

// pingd is one "respawn … pingd" line: the state of the ping nodes becomes an
// attribute.
type pingd struct {
	agents.Pingd
	last string
}

func (a *attributes) addPingd(args []string) error {
	p, err := agents.ParsePingd(args)
	if err != nil {
		return err
	}
	a.pingds = append(a.pingds, &pingd{Pingd: p})
	a.d.log.Info("Starting pingd", "component", "pingd")
	return nil
}

// setAttribute is for built-in agents in this process. It returns when the attribute
// is written, so that it counts before the result of the operation does.
func (d *Daemon) setAttribute(name, value string) {
	written := make(chan struct{})
	d.call(func() {
		defer close(written)
		d.node.SetAttribute(attrd.Update{Name: name, Value: value, Delete: value == ""})
	})
	select {
	case <-written:
	case <-d.done:
	}
}

// tick looks at the ping nodes.
func (a *attributes) tick(peers []ccm.PeerStatus) {
	if len(a.pingds) > 0 {
		reachable, known := map[string]bool{}, true
		for _, p := range peers {
			if p.Type == "ping" {
				reachable[p.Name] = p.Status == "ping"
				known = known && p.Status != "init"
			}
		}
		for _, p := range a.pingds {
			v := p.Value(reachable)
			if v == p.last || !known {
				continue
			}
			p.last = v
			a.d.log.Info(fmt.Sprintf("send_update: %s=%s (%v)", p.Attribute, v, reachable), "component", "pingd")
			if err := a.d.node.UpdateAttribute(attrd.Update{Name: p.Attribute, Value: v, Dampen: p.Dampen, SetDampen: true, Set: p.Set}); err != nil {
				a.d.log.Error(err.Error(), "component", "pingd")
			}
		}
	}
}

// next returns how long until tick is wanted, or a long time.
func (a *attributes) next() time.Duration {
	if len(a.pingds) > 0 {
		return pingPoll
	}
	return time.Hour
}

// pingPoll is how often the state of the ping nodes is looked at.
const pingPoll = 250 * time.Millisecond

// change carries out an encoded client.AttrUpdate.
func (a *attributes) change(encoded string) *client.Response {
	var r client.AttrUpdate
	if err := json.Unmarshal([]byte(encoded), &r); err != nil {
		return &client.Response{Code: exitcode.Usage, Error: "the change of an attribute cannot be read: " + err.Error()}
	}
	if r.Refresh {
		a.d.node.RefreshAttributes()
		return &client.Response{}
	}
	if controller.IsFailure(r.Name) && !r.Keep {
		return a.changeFailure(r.Name, r.Value)
	}
	u := attrd.Update{Name: r.Name, Delete: r.Value == nil && !r.Keep, Keep: r.Keep, Private: r.Private, Set: r.Set}
	if r.Value != nil {
		u.Value = *r.Value
	}
	if err := limit.AdmitAttribute(u.Name, u.Value); err != nil && !u.Delete {
		return &client.Response{Code: exitcode.DataErr, Error: err.Error() + "; nothing was changed"}
	}
	if r.DampenMS != nil {
		u.Dampen, u.SetDampen = time.Duration(*r.DampenMS)*time.Millisecond, true
	}
	if err := a.d.node.UpdateAttribute(u); err != nil {
		code := exitcode.Usage
		if errors.Is(err, attrd.ErrUnknown) {
			code = exitcode.NoSuchObject
		}
		return &client.Response{Code: code, Error: err.Error()}
	}
	// An agent that has been answered does not set the value again after a crash of the daemon. Directors do, and report often.
	if !strings.HasPrefix(u.Name, "#lvs-") {
		a.d.saveAttributes()
	}
	return &client.Response{}
}

// changeFailure sets or deletes a count of failures or its date. The attribute manager
// keeps no copy, which would come back after a cleanup.
func (a *attributes) changeFailure(name string, value *string) *client.Response {
	if value != nil {
		if _, err := cib.ParseScore(*value); err != nil {
			return &client.Response{Code: exitcode.Usage, Error: fmt.Sprintf("%s cannot be %q: it is a number or INFINITY", name, *value)}
		}
	}
	a.d.machine.Attribute(time.Now(), name, value)
	return &client.Response{}
}

// list returns the attributes of this node.
func (a *attributes) list() *client.Response {
	r := &client.Response{}
	for _, at := range a.d.node.Attributes().Managed {
		r.Attrs = append(r.Attrs, client.AttrValue{Name: at.Name, Value: at.Value})
	}
	failures := a.d.machine.Failures()
	for _, name := range slices.Sorted(maps.Keys(failures)) {
		r.Attrs = append(r.Attrs, client.AttrValue{Name: name, Value: failures[name]})
	}
	return r
}
