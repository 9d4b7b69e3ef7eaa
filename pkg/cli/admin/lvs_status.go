package admin

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/source"
	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/lvs"
	lvsop "github.com/quorate/quorate/pkg/lvs/operate"
	"github.com/quorate/quorate/pkg/sys/plain"
)

// status is the output of lvs status.
type status struct {
	Findings  []fault      `json:"findings"`
	Directors []lvs.Report `json:"directors"`
	// defined are the services of the CIB.
	defined []lvs.Service
}

// fault is a finding in the JSON form of lvs status.
type fault struct {
	// Service is "" for a fault of a whole director.
	Service string `json:"service,omitempty"`
	// Outage is set when clients of the service reach no real server.
	Outage bool   `json:"outage"`
	Text   string `json:"text"`
}

func newStatus(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "status [NAME]",
		Short: "show the state and the connections of each real server",
		Long: `status covers the services in the CIB and those of every ldirectord that runs on
a node of the cluster. Each real server has a row, as the director with the address
sees it, and a further one for directors that disagree. Connection counts are a
few seconds old.`,
		Args: cobra.MaximumNArgs(1),
	}
	asJSON := c.Flags().Bool("json", false, "print data instead of text")
	c.RunE = func(cmd *cobra.Command, args []string) error {
		doc, err := source.Load(cmd.Context(), env, source.Source{})
		if err != nil {
			return err
		}
		s, err := statusOf(doc.Root, strings.Join(args, ""))
		if err != nil {
			return err
		}
		if !*asJSON {
			return s.print(env.Stdout)
		}
		enc := json.NewEncoder(env.Stdout)
		enc.SetIndent("", "  ")
		return enc.Encode(s)
	}
	return c
}

func statusOf(root *cib.Element, name string) (status, error) {
	s := status{Findings: []fault{}, Directors: lvs.Only(name, lvs.ReadReports(root))}
	services := lvs.ByService(s.Directors)
	setup := lvs.Stored(root) // the directors report wrong definitions
	if _, err := lvsop.Find(&setup, name); err != nil && name != "" && len(services) == 0 {
		return s, err
	}
	s.defined = setup.Services
	for _, d := range setup.Services {
		outage := func(text, resource string) {
			s.Findings = append(s.Findings, fault{Service: d.Name, Outage: true, Text: fmt.Sprintf("%s: %s; see quorate why %s", d.Name, text, resource)})
		}
		virtual, _ := d.Floating()
		switch i := slices.IndexFunc(services, func(v []lvs.View) bool { return v[0].Name == d.Name }); {
		case name != "" && d.Name != name:
		case i < 0:
			outage("no director runs it", lvs.CloneID)
		case d.Anycast().IsValid() && holders(services[i]) == "":
			s.Findings = append(s.Findings, fault{Service: d.Name, Outage: true, Text: d.Name + ": no director is fit to announce the address"})
		case virtual.IsValid() && holders(services[i]) == "":
			outage("no director has the address", cmp.Or(lvs.NewEditor(root).Holder(virtual).ID(), d.Name))
		}
	}
	for _, f := range lvs.Findings(s.Directors) {
		s.Findings = append(s.Findings, fault{Service: f.Subject, Outage: f.Level == finding.Down, Text: f.Text})
	}
	return s, nil
}

func holders(views []lvs.View) (text string) {
	for _, v := range views {
		if v.Holder {
			text += " on " + v.Node
		}
	}
	return text
}

func (s status) print(out io.Writer) error {
	if len(s.Findings)+len(s.Directors) == 0 {
		_, err := fmt.Fprintln(out, "There are no virtual services; quorate lvs add creates one.")
		return err
	}
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	for _, f := range s.Findings {
		fmt.Fprintln(w, "!", plain.Line(f.Text))
	}
	for _, views := range lvs.ByService(s.Directors) {
		fmt.Fprintf(w, "%s: %s%s\n  SERVER\tDIRECTOR\tSTATE\tWEIGHT\tACTIVE\tINACTIVE\tREASON\n", views[0].Name, views[0].Title(), holders(views))
		for _, r := range lvs.Rows(views) {
			fmt.Fprintf(w, "  %s\t%s\t%s\t%d\t%d\t%d\t%s\n", r.Title(), strings.Join(r.Nodes, " "), r.Condition(), r.Weight, r.Active, r.Inactive, cmp.Or(plain.Line(r.Reason), "-"))
		}
		fmt.Fprintln(w)
	}
	var details []string
	nodes := map[string][]string{}
	for _, r := range s.Directors {
		detail := describeDirector(r)
		if nodes[detail] == nil {
			details = append(details, detail)
		}
		nodes[detail] = append(nodes[detail], r.Node)
	}
	for _, detail := range details {
		who := "All directors"
		if len(details) > 1 {
			who = "On " + strings.Join(nodes[detail], ", ")
		}
		fmt.Fprintf(w, "%s: %s\n", who, detail)
	}
	for _, d := range s.defined {
		printDeviations(w, d, s.Directors)
	}
	return w.Flush()
}

func describeDirector(r lvs.Report) string {
	detail := "no connection sync"
	if r.Source != lvs.Source {
		detail = "configured by " + r.Source
	} else if r.Sync != "" {
		detail = "connection sync over " + r.Sync
	}
	if r.NotReady != "" {
		detail += "; not ready for a planned move: " + r.NotReady
	}
	return plain.Line(r.Backend + ", " + detail)
}
