package console

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/quorate/quorate/pkg/auth/access"
	"github.com/quorate/quorate/pkg/auth/accounts"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/config/agentmeta"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// ask makes one of the console's own requests.
func ask[T client.Login | accounts.LinkRequest | agentmeta.Name | string](ctx context.Context, c *client.Client, verb string, argument T) (*client.Response, error) {
	body, err := json.Marshal(argument)
	if err != nil {
		return nil, err
	}
	return c.Do(ctx, &client.Request{Verb: verb, Edit: body})
}

// catalogOf returns the agents as the daemon tells of them.
func catalogOf(c *client.Client) *agentmeta.Catalog {
	return &agentmeta.Catalog{Remote: daemonAgents{c}}
}

type daemonAgents struct{ *client.Client }

func (d daemonAgents) list(ctx context.Context, class string) ([]agentmeta.Name, error) {
	return client.Query[[]agentmeta.Name](ctx, d.Client, &client.Request{Verb: access.VerbAgents, Agent: class})
}

func (d daemonAgents) List(ctx context.Context, class string) []agentmeta.Name {
	names, _ := d.list(ctx, class) // the next request on the connection reports the error
	return names
}

func (d daemonAgents) Metadata(ctx context.Context, n agentmeta.Name) (string, error) {
	r, err := ask(ctx, d.Client, access.VerbMetadata, n)
	switch {
	case exitcode.Of(err) == exitcode.NoSuchObject:
		return "", fmt.Errorf("agent %s is %w", n, agentmeta.ErrMissing)
	case err != nil:
		return "", err
	}
	return r.XML, nil
}
