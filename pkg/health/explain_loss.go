package health

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/health/loss"
)

// AddLoss adds what the loss of the node would do, and how long that takes.
func (a *Fate) AddLoss(in Input) error {
	in.Analyze, in.Explain = loss.Analyze, false
	report, err := Assess(in)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(report.Losses, func(l Loss) bool { return l.Node == a.Node })
	if i < 0 {
		return nil
	}
	a.Loss = &report.Losses[i]
	for _, r := range report.Resources {
		if f := r.Failover; f != nil && f.From == a.Node && len(f.To) > 0 && !f.Checked {
			a.unchecked = append(a.unchecked, r.ID)
		}
	}
	if !slices.ContainsFunc(a.Loss.Effects, func(e loss.Effect) bool { return e.Outcome == loss.Moves || e.Outcome == loss.Promotes }) {
		return nil
	}
	var takeover *client.Takeover
	for _, st := range append([]*client.Status{in.Local}, in.Members...) {
		if st != nil && st.Node == a.Node && st.Observed != nil {
			takeover = st.Observed.Takeover
		}
	}
	a.Timing = append(a.waiting(takeover), fmt.Sprintf("the actions then take about %s, going by their last run, and %s if each uses up its timeout", rounded(a.Loss.Usual), rounded(a.Loss.Limit)))
	return nil
}

// waiting says what the other nodes wait for before they take over.
func (a *Fate) waiting(t *client.Takeover) []string {
	if t == nil {
		return []string{"the others first wait for its deadline or its fencing; how long is not known from here, see quorate timing"}
	}
	out := []string{fmt.Sprintf("the others take over %s after its last heartbeat", rounded(t.After))}
	if t.Addresses > 0 {
		out = append(out, fmt.Sprintf("addresses that no service needs move after %s already", rounded(t.Addresses)))
	}
	if t.Hold > 0 {
		out = append(out, fmt.Sprintf("services with a later deadline wait up to %s more", rounded(t.Hold)))
	}
	switch {
	case t.Unbounded && a.Enabled && len(a.Steps) > 0:
		out = append(out, "services also wait until a device has fenced it")
	case t.Unbounded:
		out = append(out, "services without a deadline wait until you run: quorate fence confirm "+a.Node)
	}
	return out
}

func rounded(d time.Duration) string {
	return fmt.Sprintf("%.4g s", max(0.1, d.Round(100*time.Millisecond).Seconds()))
}

const leftAlone = "down with it; in maintenance or unmanaged, so not taken over before the node is fenced or confirmed off"

func (a *Fate) printLoss(out io.Writer) {
	l := a.Loss
	if l == nil {
		return
	}
	fmt.Fprintf(out, "\nIf %s is lost:\n", a.Node)
	if l.NoQuorum != "" {
		fmt.Fprintf(out, "  quorum is lost too, and nothing takes over: %s. With quorum:\n", l.NoQuorum)
	}
	if l.NoFencing != "" {
		fmt.Fprintf(out, "  it cannot be fenced: %s. After quorate fence confirm %s:\n", l.NoFencing, a.Node)
	}
	if len(l.Unmanaged) > 0 {
		fmt.Fprintf(out, "  %s: %s\n", strings.Join(l.Unmanaged, ", "), leftAlone)
	} else if len(l.Effects) == 0 {
		fmt.Fprintln(out, "  no resource is affected")
	}
	var fates []string
	ids := map[string][]string{}
	for _, e := range l.Effects {
		text := fateOf(e)
		if slices.Contains(a.unchecked, e.Resource) {
			text += " (not checked there)"
		}
		if ids[text] == nil {
			fates = append(fates, text)
		}
		ids[text] = append(ids[text], e.Resource)
	}
	for _, text := range fates {
		fmt.Fprintf(out, "  %s: %s\n", strings.Join(ids[text], ", "), text)
	}
	for _, text := range a.Timing {
		fmt.Fprintf(out, "  time: %s\n", text)
	}
}

func fateOf(e loss.Effect) string {
	to := strings.Join(e.To, ", ")
	switch e.Outcome {
	case loss.Moves:
		return "started on " + to
	case loss.Promotes:
		return "promoted on " + to
	case loss.Follows:
		return "started where the check that it follows passes next"
	case loss.Continues:
		return "still running on " + to
	case loss.Restarts:
		return "restarted on " + to
	case loss.Tied:
		return "not taken over, because the configuration allows no other node"
	case loss.Nowhere:
		return "running nowhere (" + Reasons(e.Reasons) + ")"
	case loss.Unfit:
		return "taken over by an unfit node (" + Reasons(e.Reasons) + ")"
	case loss.Demoted:
		return "promoted nowhere (" + Reasons(e.Reasons) + ")"
	}
	return "not known yet, because an agent has only just started"
}
