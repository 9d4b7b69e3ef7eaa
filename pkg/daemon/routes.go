package daemon

import (
	"context"
	"maps"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrm"
)

// adoptRoute runs a recurring monitor for a Route that an earlier daemon has left active. Only
// that claims the unmarked route of versions up to 0.2.0; a probe would take it for the node's
// own, and the resource would be restarted with all that depends on it.
func adoptRoute(ctx context.Context, op lrm.Op, runDir string) {
	agent, ok := agents.Lookup(op.Class, op.Provider, op.Type)
	if !ok || op.Type != "Route" {
		return
	}
	params := map[string]string{}
	maps.Copy(params, op.Params)
	params["CRM_meta_interval"] = "1"
	agent.Run(ctx, "monitor", agents.Env{Instance: op.Resource, Params: params, RunDir: runDir}) // the probe will report
}
