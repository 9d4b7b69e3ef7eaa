package edit

import (
	"context"
	"fmt"
	"slices"
	"uuid"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/auth/mask"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/config/agentmeta"
	"github.com/quorate/quorate/pkg/config/configcheck"
	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/config/plan"
	"github.com/quorate/quorate/pkg/health"
)

// Proposal is a change with what would come of it.
type Proposal struct {
	*Change
	// Plan is nil if the configuration stays as it is.
	Plan *plan.Plan
	// Steps are what the cluster would do.
	Steps []pengine.Change
	// Touched are further primitives whose outcome matters even if nothing is planned for them.
	Touched []string
	// Warnings tell of steps that will probably fail, and are no reason to refuse the change.
	Warnings []string
}

// Propose previews a change, and adds the mistakes that it brings to its Objections.
// With partial, the document is only what an account may read.
func Propose(ctx context.Context, c *Change, catalog *agentmeta.Catalog, partial bool) (*Proposal, error) {
	if c.goal != nil {
		if _, err := plan.Preview(c.Live, c.goal, partial); err != nil {
			return &Proposal{Change: c}, err
		}
	}
	p, err := plan.Preview(c.Live, c.Want, partial)
	if err != nil || p == nil {
		return &Proposal{Change: c}, err
	}
	for _, f := range configcheck.Change(ctx, c.Live, c.Want, catalog) {
		if f.Severity != diag.Info {
			c.Objections = append(c.Objections, f.Text)
		}
	}
	if !partial {
		c.absentServers(p.Result)
		c.Objections = append(c.Objections, c.StrandedFollowers(p.Result)...)
	}
	if c.Guarded && !partial {
		c.Objections = append(c.Objections, c.unchecked(p.Result)...)
		for _, r := range c.newCasualties(p.Result) {
			if _, err := Find(c.Want, r.ID); err != nil && isGenerated(c.Live, r.ID) || c.meantToStop(r.ID) {
				continue
			}
			if subject, _ := Find(c.Want, c.Subject); !r.Within(c.Subject) || !Disabled(subject) {
				c.Objections = append(c.Objections, r.ID+" would be stopped "+c.outageEnd()+c.failingCheck(p.Result, r))
			}
		}
	}
	return &Proposal{Change: c, Plan: p, Steps: p.Result.Summary()}, nil
}

// StrandedFollowers tells of the resources that follow a check to the node that the change vacates. Only their service can move them.
func (c *Change) StrandedFollowers(res *pengine.Result) (texts []string) {
	for _, f := range plan.Follows(c.Want) {
		if c.vacated != "" && slices.ContainsFunc(casualties(res), func(r health.Resource) bool { return r.Within(f.Resource) && slices.Contains(r.Nodes, c.vacated) }) {
			texts = append(texts, fmt.Sprintf("%s follows its check to %s, and would run nowhere until the service has switched over to another node", f.Resource, c.vacated))
		}
	}
	return texts
}

// outageEnd says how long other resources stay stopped. The stop before a removal is only its first step.
func (c *Change) outageEnd() string {
	if c.goal != nil {
		return "until " + c.Subject + " is removed"
	}
	return "and not started anywhere"
}

// newCasualties leaves out the resources that are being stopped whether or not the change is made.
func (c *Change) newCasualties(res *pengine.Result) []health.Resource {
	list := casualties(res)
	if len(list) == 0 {
		return nil
	}
	anyway, err := pengine.Schedule(c.Live, res.Now, pengine.Options{LocalOnly: true})
	if err != nil {
		return list
	}
	due := casualties(anyway)
	return slices.DeleteFunc(list, func(r health.Resource) bool {
		return slices.ContainsFunc(due, func(d health.Resource) bool { return d.ID == r.ID })
	})
}

// casualties returns the running resources that a transition leaves running nowhere.
func casualties(res *pengine.Result) (out []health.Resource) {
	balance := map[string]int{}
	for _, a := range res.Graph.Actions {
		switch id := primitiveOf(a); a.Operation {
		case "start", "migrate_from":
			balance[id]++
		case "stop":
			balance[id]--
		}
	}
	for _, instances := range health.Primitives(res) {
		if r := health.Describe(instances); r.State == health.Running && len(r.Nodes)+balance[r.ID] <= 0 {
			out = append(out, r)
		}
	}
	return out
}

// primitiveOf returns the configured id of the resource that an action is for, or "".
func primitiveOf(a *pengine.GraphAction) string {
	if a.Kind != pengine.RscOp || a.Primitive == nil {
		return ""
	}
	return cib.BaseID(a.Primitive.ID)
}

// Empty tells that there is nothing to do.
func (p *Proposal) Empty() bool { return p.Plan == nil && len(p.Requests) == 0 }

// DiffLine is one line of a preview. Sign is "+", "-", " " for what encloses those, or "~" for a change that is told in words.
type DiffLine struct{ Sign, Text string }

// Apply makes the change. The cluster refuses it if the configuration has changed since.
func (p *Proposal) Apply(ctx context.Context, c *client.Client, why string) error {
	if p.Plan != nil {
		if _, err := c.Do(ctx, &client.Request{Verb: client.VerbEdit, Edit: cib.EncodeOp(p.Plan.Op(why)), RequestID: uuid.New().String()}); err != nil {
			return err
		}
	}
	for _, q := range p.Requests {
		if _, err := c.Do(ctx, q); err != nil {
			if p.Plan != nil {
				return fmt.Errorf("the configuration is changed, but not all is done: %w", err)
			}
			return err
		}
	}
	return nil
}

// Masker hides the values of parameters whose names suggest a secret.
func Masker() mask.Masker { return mask.Masker{} }
