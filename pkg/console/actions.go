package console

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/auth/access"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/edit"
	"github.com/quorate/quorate/pkg/edit/clusterfile"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// askTime bounds a question to the daemon, longer than an edit may take.
const askTime = 45 * time.Second

// with asks the daemon on behalf of a visitor. All guests together have one question at a
// time, so that they keep nobody else waiting. What is slow to be read is written after it.
func (s *server) with(r *http.Request, v visitor, f func(context.Context, *client.Client) error) error {
	ctx, cancel := context.WithTimeout(r.Context(), askTime)
	defer cancel()
	if v.ReadOnly {
		if err := take(ctx, s.guests); err != nil {
			return err
		}
		defer func() { <-s.guests }()
	}
	c, err := s.dial(v.ticket)
	if err != nil {
		return err
	}
	defer c.Close()
	return f(ctx, c)
}

// take waits for a place in a channel.
func take(ctx context.Context, places chan struct{}) error {
	select {
	case places <- struct{}{}:
		return nil
	case <-ctx.Done():
		return exitcode.Errorf(exitcode.Timeout, "the console is busy with other questions; try again in a minute")
	}
}

// work works on the configuration and its status, one at a time: both the daemon and the
// policy engine have much to do for it.
func (s *server) work(ctx context.Context, c *client.Client, f func(*cib.Element) error) error {
	if err := take(ctx, s.compute); err != nil {
		return err
	}
	defer func() { <-s.compute }()
	root, err := c.Document(ctx)
	if err != nil {
		return err
	}
	return f(root)
}

// look answers a question with a piece of the page.
func (s *server) look(ask question) func(http.ResponseWriter, *http.Request, visitor) error {
	return func(w http.ResponseWriter, r *http.Request, v visitor) error {
		var tmpl string
		var data any
		err := s.with(r, v, func(ctx context.Context, c *client.Client) error {
			return s.work(ctx, c, func(root *cib.Element) (err error) {
				tmpl, data, err = ask(root, r.FormValue("id"), time.Now())
				return err
			})
		})
		if err != nil {
			return err
		}
		return s.tmpl.ExecuteTemplate(w, tmpl, data)
	}
}

// logged is how many versions of the configuration are listed.
const logged = 50

// changes answers with what quorate cib log says.
func (s *server) changes(w http.ResponseWriter, r *http.Request, v visitor) error {
	var resp *client.Response
	err := s.with(r, v, func(ctx context.Context, c *client.Client) (err error) {
		resp, err = c.Do(ctx, &client.Request{Verb: client.VerbHistory})
		return err
	})
	if err != nil {
		return err
	}
	list := resp.History[max(0, len(resp.History)-logged):]
	slices.Reverse(list)
	return s.tmpl.ExecuteTemplate(w, "log", list)
}

// proposal is a request with what would come of it.
type proposal struct {
	*edit.Proposal
	// Partial tells that all this is about what the account may read only.
	Partial bool
	// Diff is only worked out for a preview.
	Diff []edit.DiffLine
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
func (s *server) propose(ctx context.Context, c *client.Client, v visitor, r edit.Request) (*proposal, error) {
	p := new(proposal)
	return p, s.work(ctx, c, func(root *cib.Element) error {
		wanted, err := change(ctx, r, root, catalogOf(c), time.Now())
		if err != nil {
			return err
		}
		p.Partial = cib.ACLEnabled(root) && !cib.Account{Name: v.User}.Unlimited()
		p.Proposal, err = edit.Propose(ctx, wanted, catalogOf(c), p.Partial)
		return err
	})
}

// plan shows what would come of a wish.
func (s *server) plan(w http.ResponseWriter, r *http.Request, v visitor) error {
	return s.with(r, v, func(ctx context.Context, c *client.Client) error {
		p, err := s.propose(ctx, c, v, request(r.PostForm))
		if err != nil {
			return err
		}
		report, err := p.Review(ctx, c, true)
		if err != nil {
			return err
		}
		if report != nil {
			p.Notes = append(p.Notes, report.Unchecked...)
		}
		if p.Plan != nil {
			if err := take(ctx, s.compute); err != nil {
				return err
			}
			defer func() { <-s.compute }()
			p.Diff = clusterfile.Diff(ctx, p.Live, p.Want, catalogOf(c))
		}
		return s.tmpl.ExecuteTemplate(w, "plan", p)
	})
}

// apply does what was shown: if the request has come to mean something else since, nothing.
func (s *server) apply(w http.ResponseWriter, r *http.Request, v visitor) error {
	seen, forced := r.PostFormValue("for"), r.PostFormValue("force") != ""
	return s.with(r, v, func(ctx context.Context, c *client.Client) error {
		for attempts, probe := new(edit.Attempts), true; ; {
			p, err := s.propose(ctx, c, v, request(r.PostForm))
			if err != nil {
				return err
			}
			report, err := p.Review(ctx, c, probe)
			switch {
			case err != nil:
				return err
			case p.Plan != nil && !p.is(seen):
				version, _, _ := strings.Cut(seen, "-")
				return fmt.Errorf("%w: what you saw was for %s, and it is %s now: look again", cib.ErrMoved, version, p.Plan.For)
			case len(p.Objections) > 0 && !forced:
				return fmt.Errorf("%w: %s", errInvalid, strings.Join(p.Objections, "; "))
			}
			probe = probe && (report == nil || len(report.Hazards) > 0) // a probe takes long, and the addresses were free
			if err = p.Apply(ctx, c, cmp.Or(r.PostFormValue("why"), p.Title)); attempts.Again(ctx, err) {
				continue
			} else if err != nil {
				return err
			}
			s.log.Info(fmt.Sprintf("%s: %s", v.User, p.Title))
			answer(w, p.Title)
			return nil
		}
	})
}

// link makes a link by which anybody may look, as its maker sees things.
func (s *server) link(w http.ResponseWriter, r *http.Request, v visitor) error {
	length, _ := time.ParseDuration(r.PostFormValue("for")) // the daemon refuses the zero of a mistake
	return s.with(r, v, func(ctx context.Context, c *client.Client) error {
		ticket, err := ask(ctx, c, access.VerbLink, length)
		if err == nil {
			answer(w, "view/"+ticket.Text+"/")
		}
		return err
	})
}
