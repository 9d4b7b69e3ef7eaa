package daemon

import (
	"strings"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// pretendedKey is the transition key of a failure that an administrator pretends: no
// transition asked for it.
const pretendedKey = "0:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx"

// pretendFailure has a resource fail here without its agent, for the cluster to recover
// it: what is the resource's name, its agent and any reason.
func (d *Daemon) pretendFailure(what string) *client.Response {
	rsc, agent, _ := strings.Cut(what, " ")
	agent, reason, _ := strings.Cut(agent, " ")
	f := strings.SplitN(agent, ":", 3)
	if rsc == "" || len(f) != 3 {
		return &client.Response{Code: exitcode.Usage, Error: "the request names no resource with its agent"}
	}
	op := lrmcore.Op{Resource: rsc, Class: f[0], Provider: f[1], Type: f[2], Name: lrmcore.Pretended, TransitionKey: pretendedKey}
	if reason != "" {
		op.Params = map[string]string{"CRM_meta_reason": reason}
	}
	d.lrm.Execute(op)
	return &client.Response{}
}
