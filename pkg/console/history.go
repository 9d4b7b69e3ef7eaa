package console

import (
	"context"
	"fmt"
	"net/http"
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/config/history"
	"github.com/quorate/quorate/pkg/edit"
	"github.com/quorate/quorate/pkg/edit/clusterfile"
	"github.com/quorate/quorate/pkg/health/events"
)

// timelineLength is how many events are listed.
const timelineLength = 200

// timeline answers with what quorate events says, newest first.
func (s *server) timeline(w http.ResponseWriter, r *http.Request, v visitor) error {
	var list []events.Entry
	err := s.with(r, v, func(ctx context.Context, c *client.Client) (err error) {
		list, err = client.Query[[]events.Entry](ctx, c, &client.Request{Verb: client.VerbEvents})
		return err
	})
	if err != nil {
		return err
	}
	slices.Reverse(list)
	return s.tmpl.ExecuteTemplate(w, "timeline", list[:min(len(list), timelineLength)])
}

// versionDiff is what one version of the configuration changed.
type versionDiff struct {
	From, To history.Entry
	Lines    []edit.DiffLine
}

func (s *server) diff(w http.ResponseWriter, r *http.Request, v visitor) error {
	var d *versionDiff
	err := s.with(r, v, func(ctx context.Context, c *client.Client) (err error) {
		if err := take(ctx, s.compute); err != nil {
			return err
		}
		defer func() { <-s.compute }()
		d, err = diffOf(ctx, c, r.FormValue("id"))
		return err
	})
	if err != nil {
		return err
	}
	return s.tmpl.ExecuteTemplate(w, "version", d)
}

func diffOf(ctx context.Context, c *client.Client, version string) (*versionDiff, error) {
	resp, err := c.Do(ctx, &client.Request{Verb: client.VerbHistory})
	if err != nil {
		return nil, err
	}
	list := resp.History
	i := slices.IndexFunc(list, func(e history.Entry) bool { return e.Version.Configuration() == version })
	if i < 1 {
		return nil, fmt.Errorf("%w: this node remembers no version before %s", errUnknown, version)
	}
	var roots [2]*cib.Element
	for k, e := range list[i-1 : i+1] {
		if resp, err = c.Do(ctx, &client.Request{Verb: client.VerbVersion, Version: e.Version.String()}); err != nil {
			return nil, err
		}
		if roots[k], err = cib.Parse([]byte(resp.XML), "version "+e.Version.String()); err != nil {
			return nil, err
		}
	}
	return &versionDiff{list[i-1], list[i], clusterfile.Diff(ctx, roots[0], roots[1], catalogOf(c))}, nil
}
