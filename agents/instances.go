package agents

import (
	"context"

	"github.com/quorate/quorate/cib"
)

// cloneView is what the cluster says of the instances of this resource.
type cloneView struct {
	// promoted is another node on which it is promoted without a failure, or "".
	promoted string
	// managed tells that the cluster manages the instance on this node.
	managed bool
}

func askClone(ctx context.Context, c *request) (v cloneView, err error) {
	here := c.Params["CRM_meta_on_node"]
	if here == "" {
		return v, nil
	}
	out, err := c.command(ctx, "crm_mon", "--output-as=xml", "--exclude=all", "--include=resources")
	if err != nil {
		return v, err
	}
	status, err := cib.ParseText(out, "crm_mon")
	if err != nil {
		return v, err
	}
	id := cib.BaseID(c.Instance)
	status.Walk(func(e *cib.Element) bool {
		promoted := e.Get("role") == "Promoted" || e.Get("role") == "Master"
		switch on := e.First("node"); {
		case e.ID() != id || on == nil:
		case on.Get("name") == here:
			v.managed = e.Get("managed") == "true"
		case promoted && e.Get("failed") == "false":
			v.promoted = on.Get("name")
		}
		return true
	})
	return v, nil
}
