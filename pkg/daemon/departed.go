package daemon

import (
	"fmt"
	"log/slog"

	"github.com/quorate/quorate/pkg/client/adminapi"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

// saveDeparted records which nodes have published that their stops are done.
func saveDeparted(runDir string, terms map[string]exclusion.Terms, log *slog.Logger) {
	var nodes []string
	for node, t := range terms {
		if t.Left {
			nodes = append(nodes, node)
		}
	}
	if err := adminapi.WriteDeparted(runDir, nodes); err != nil {
		log.Warn(fmt.Sprintf("quorate stop --all cannot learn which nodes have stopped: %v", err))
	}
}
