package daemon

import (
	"context"
	"encoding/json"
	"errors"

	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/config/agentmeta"
	"github.com/quorate/quorate/pkg/daemon/apiserver"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// metadata asks an installed agent for its metadata.
func (d *Daemon) metadata(ctx context.Context, req *client.Request) *client.Response {
	var name agentmeta.Name
	if json.Unmarshal(req.Edit, &name) != nil {
		return apiserver.Unreadable()
	}
	a, err := d.checks.agents(&d.opts).Load(ctx, name)
	switch {
	case errors.Is(err, agentmeta.ErrMissing):
		return &client.Response{Code: exitcode.NoSuchObject, Error: err.Error()}
	case err != nil:
		return apiserver.Refusal(err)
	}
	return &client.Response{XML: a.XML}
}
