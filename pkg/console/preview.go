package console

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"html/template"
	"net/url"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/edit"
	"github.com/quorate/quorate/pkg/edit/clusterfile"
)

// proposal is a request with what would come of it.
type proposal struct {
	*edit.Proposal
	operation operation
	// done is what the user is told once it is applied.
	done string
	// Form has the fields of the request.
	Form url.Values
	// Partial tells that all this is about what the account may read only.
	Partial bool
	// Diff, and what the operation's own template makes, are only worked out for a preview.
	Diff  []edit.DiffLine
	Extra template.HTML
}

// Empty tells that there is nothing to do.
func (p *proposal) Empty() bool { return p.Proposal.Empty() && p.operation.perform == nil }

// ReasonOf says why a step is taken. The summary has Pacemaker's words, which blame the nodes for a stop that was asked for.
func (p *proposal) ReasonOf(step pengine.Change) string {
	switch r := p.Plan.Result.Find(step.Resource); {
	case step.Blocked || !r.OK():
	case r.Orphan():
		return "because it is removed"
	case r.Disabled():
		return "because it is set to stay stopped"
	}
	return step.Reason
}

// LeftAlone returns the resource that is to be started, stopped or moved, if the cluster would not touch it, or "".
func (p *proposal) LeftAlone() string {
	if r := p.Plan.Result.Find(p.Form.Get("resource")); slices.Contains([]string{"start", "stop", "move"}, p.Form.Get("do")) && r.OK() && !r.Managed() {
		return r.ID()
	}
	return ""
}

// Seen identifies what a preview shows: the version that it is for, and a digest of the change
// and its objections, which stays the same while others change different things.
func (p *proposal) Seen() string {
	sum := sha256.Sum256(fmt.Appendln(nil, p.Plan.Differences, p.Objections))
	return fmt.Sprintf("%s-%x", p.Plan.For, sum[:12])
}

// is reports whether the proposal is the one of a preview.
func (p *proposal) is(seen string) bool {
	version, digest, _ := strings.Cut(seen, "-")
	return version == p.Plan.For || p.Seen() == p.Plan.For+"-"+digest
}

// propose works out what would come of a request.
func propose(ctx context.Context, q *question) (*proposal, error) {
	defer q.release()
	p := &proposal{operation: operationOf(q), Form: q.form}
	wanted, err := p.operation.change(ctx, q)
	if err != nil {
		return nil, err
	}
	status, err := q.daemon.Status(ctx) // the document does not tell what is missing from it
	if err != nil {
		return nil, err
	}
	p.Partial = status.Partial
	p.Proposal, err = edit.Propose(ctx, wanted, q.catalog(), p.Partial)
	return p, err
}

// preview shows what would come of a request.
func preview(ctx context.Context, q *question) (*proposal, error) {
	p, err := propose(ctx, q)
	if err != nil {
		return nil, err
	}
	report, err := p.Review(ctx, q.daemon, true)
	if err != nil {
		return nil, err
	}
	if report != nil {
		p.Warnings = append(p.Warnings, report.Unchecked...)
	}
	if p.Plan != nil {
		if err := q.compute(ctx); err != nil {
			return nil, err
		}
		p.Diff = clusterfile.Diff(ctx, p.Live, p.Want, q.catalog())
	}
	if name := p.operation.preview; name != "" {
		var html strings.Builder
		err = q.server.tmpl.ExecuteTemplate(&html, name, p)
		p.Extra = template.HTML(html.String()) // the template has escaped it
	}
	return p, err
}

// apply does what was shown: if the request has come to mean something else since, nothing.
func apply(ctx context.Context, q *question) (*proposal, error) {
	seen, forced := q.text("for"), q.text("force") != ""
	try := q.text("untried") == ""
	for attempts, probe := new(edit.Attempts), true; ; {
		p, err := propose(ctx, q)
		if err != nil {
			return nil, err
		}
		report, err := p.Review(ctx, q.daemon, probe)
		switch {
		case err != nil:
			return nil, err
		case p.Plan != nil && !p.is(seen):
			version, _, _ := strings.Cut(seen, "-")
			return nil, fmt.Errorf("%w: what you saw was for %s, and it is %s now: look again", cib.ErrMoved, version, p.Plan.For)
		case len(p.Objections) > 0 && !forced:
			return nil, fmt.Errorf("%w: %s", errInvalid, strings.Join(p.Objections, "; "))
		}
		if try && p.RunsPrograms() {
			if err := tryPrograms(ctx, q, p); err != nil {
				return nil, err
			}
			try = false
		}
		probe = probe && (report == nil || len(report.Hazards) > 0) // a probe takes long, and the addresses were free
		p.done = p.Title
		if perform := p.operation.perform; perform != nil {
			p.done, err = perform(ctx, q, p)
		} else {
			err = p.Apply(ctx, q.daemon, cmp.Or(q.text("why"), p.Title))
		}
		if attempts.Again(ctx, err) {
			continue
		} else if err != nil {
			return nil, err
		}
		q.server.log.Info(fmt.Sprintf("%s: %s", q.visitor.User, p.Title))
		return p, nil
	}
}
