package health

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/sys/bounded"
)

// arbiterPatience is how long an arbiter has to answer.
const arbiterPatience = 5 * time.Second

// ArbiterSocket is where an arbiter writes its status to whoever connects. It reads nothing.
func ArbiterSocket(runDir string) string { return filepath.Join(runDir, "arbiter.sock") }

// QueryArbiter asks the arbiter of this machine and judges its answer.
func QueryArbiter(ctx context.Context, runDir string) (*Report, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "unix", ArbiterSocket(runDir))
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	var st client.Status
	if err = conn.SetDeadline(time.Now().Add(arbiterPatience)); err == nil {
		err = json.NewDecoder(io.LimitReader(conn, bounded.Config)).Decode(&st)
	}
	if err != nil {
		return nil, fmt.Errorf("the arbiter does not answer: %w", err)
	}
	return assessArbiter(&st), nil
}

// assessArbiter judges what an arbiter knows: who is there, and whether they have quorum.
func assessArbiter(st *client.Status) *Report {
	r := &Report{Arbiter: true, Node: st.Node, DC: st.View.DC, Quorum: st.View.Quorum, Findings: finding.List{}, Nodes: []Node{}, Resources: []Resource{}}
	for _, e := range st.Electorate {
		n := Node{Name: e.Name, State: Online, Arbiter: e.Arbiter}
		if e.Name != st.Node && !heard(peerOf(st, e.Name)) {
			n.State = Offline
			r.Findings.Add(finding.UnheardByArbiter, e.Name)
		}
		r.Nodes = append(r.Nodes, n)
	}
	if !r.Quorum {
		// The nodes may well have quorum without it.
		r.Findings = slices.Insert(r.Findings, 0, finding.ArbiterOutside.Because(finding.Cause(st.View.Cause)).New(st.Node, whyNoQuorum(st.View)))
	}
	r.State = r.Findings.State()
	return r
}
