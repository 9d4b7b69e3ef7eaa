package sim

import (
	"time"

	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/fencing/devices"
	"github.com/quorate/quorate/pkg/node/nodecore"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// answerTime is how long a daemon waits for another's answer to a question.
const answerTime = 30 * time.Second

// requestFence is "stonith_admin --reboot" of the target, run on the origin.
func (s *sim) requestFence(target, origin *node) bool {
	if !origin.responds() || origin.arbiter || !origin.d.view.Quorum {
		return false
	}
	d := origin.d
	root := d.app.rep.Root()
	res, err := pengine.Schedule(root, d.now(), pengine.Options{})
	if err != nil {
		return false
	}
	s.checks.excuse("", 0)
	r := nodecore.FenceRequest{Node: target.name, Action: "reboot", Client: "operator", Origin: origin.name, Steps: devices.Read(root, res).Orders(target.name, "reboot")}
	d.owner(func() {
		d.node.RequestFence(r, func(code int, text string) {
			s.tell(origin, "the request to fence %s ends with %d %s", r.Node, code, text)
		})
	})
	return true
}

// AskFence implements [nodecore.Membership].
func (d *daemon) AskFence(dc string, r nodecore.FenceRequest, reply nodecore.Reply) {
	answered := false
	once := func(code int, text string) {
		if !answered {
			answered = true
			reply(code, text)
		}
	}
	d.mail(dc, func(x *daemon) {
		code, text := x.node.AcceptFence(r)
		x.mail(d.n.name, func(back *daemon) {
			if back == d {
				once(code, text)
			}
		})
	})
	d.n.daemonAfter(d, int64(answerTime), func() { d.owner(func() { once(exitcode.Timeout, dc+" did not answer") }) })
}
