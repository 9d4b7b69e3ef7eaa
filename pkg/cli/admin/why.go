package admin

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/source"
	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/health"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// This file is the commands "quorate why RSC [NODE]" and "quorate why-not RSC
// NODE": the decision about a resource as a sentence, then the sum of scores
// behind it, on a file or on the running cluster. "quorate why NODE" tells whether
// a node is to be fenced, and by which devices it could be.

// flags are the options of one call.
type flags struct {
	source.Source
	json, live bool
	date       string
	not        bool
}

// NewWhy returns the command why.
func NewWhy(env *cli.Env) *cobra.Command {
	c := newCommand(env, &flags{})
	c.Use, c.Args = "why RSC [NODE] | why NODE", cobra.RangeArgs(1, 2)
	c.Short = "why a resource is placed where it is, and what the loss of a node would do"
	c.Example = "  quorate why webfs\n  quorate why webfs n1 --xml-file pe-input-7.bz2\n  quorate why n1"
	return c
}

// NewWhyNot returns the command why-not.
func NewWhyNot(env *cli.Env) *cobra.Command {
	c := newCommand(env, &flags{not: true})
	c.Use, c.Args = "why-not RSC NODE", cobra.ExactArgs(2)
	c.Short = "why a resource is not placed on a node"
	c.Example = "  quorate why-not webfs n1"
	return c
}

func newCommand(env *cli.Env, f *flags) *cobra.Command {
	c := &cobra.Command{
		Long: `The policy engine computes a score for every resource on every node and takes the
best. This command shows the decision, what made it, and how the score adds up:
each addend with the constraint, option or attribute behind it. It asks the
running cluster, or reads a file; with CIB_file in the environment, that one.`,
		RunE: func(cmd *cobra.Command, args []string) error { return f.run(cmd.Context(), env, args) },
	}
	p := c.Flags()
	p.StringVarP(&f.File, "xml-file", "x", "", "take the CIB from a file (.bz2 too), - is standard input")
	p.BoolVarP(&f.Pipe, "xml-pipe", "p", false, "take the CIB from standard input")
	p.StringVarP(&f.Text, "xml-text", "X", "", "take the CIB from the command line")
	p.BoolVarP(&f.live, "live-check", "L", false, "ask the running cluster (the default)")
	p.StringVarP(&f.date, "set-datetime", "t", "", "pretend that it is another time (ISO 8601)")
	p.BoolVar(&f.json, "json", false, "print data instead of text; a score of 1000000 is INFINITY")
	c.MarkFlagsMutuallyExclusive("xml-file", "xml-pipe", "xml-text", "live-check")
	return c
}

func (f *flags) run(ctx context.Context, env *cli.Env, args []string) error {
	if ctx == nil {
		ctx = context.Background()
	}
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	doc, err := source.Load(ctx, env, f.Source)
	if err != nil {
		return err
	}
	for _, note := range caveats(doc) {
		fmt.Fprintln(env.Stderr, "note:", note)
	}
	now, err := f.now(doc)
	if err != nil {
		return err
	}
	res, err := pengine.Schedule(doc.Root, now, pengine.Options{Explain: true, LocalOnly: doc.Live}) // as the cluster itself does
	if err != nil {
		return &exitcode.Exit{Code: exitcode.DataErr, Err: err}
	}
	w, refused := res.Why(args[0]), res.Refused[args[0]]
	if w == nil && refused != "" {
		return f.refused(env, args[0], refused)
	}
	if w == nil && len(args) == 1 {
		if n := res.FindNode(args[0]); n.OK() {
			return f.node(ctx, env, doc, res, n)
		}
		return unknown("resource or node", args[0], append(res.NodeNames(), res.Resources()...))
	}
	if w == nil {
		return unknown("resource", args[0], res.Resources())
	}
	node := ""
	if len(args) > 1 {
		if node = match(args[1], res.NodeNames()); node == "" {
			return unknown("node", args[1], res.NodeNames())
		}
		only(w, node)
	}
	waits := waits(ctx, env, doc.Live, awaits(res.Graph, w))
	if refused != "" {
		waits = append(waits, refused)
	}
	failures := failuresOf(res, args[0], node)
	var exclusions []exclusion
	if doc.Live && node == "" {
		exclusions = exclusionsOf(ctx, env, res, args[0])
	}
	out := &bytes.Buffer{}
	if f.json {
		enc := json.NewEncoder(out)
		enc.SetIndent("", "  ")
		if err := enc.Encode(struct {
			*pengine.Why
			Waits     []string    `json:"waits,omitempty"`
			Failures  []string    `json:"failures,omitempty"`
			Exclusion []exclusion `json:"exclusion,omitempty"`
		}{w, waits, failures, exclusions}); err != nil {
			return err
		}
	} else {
		(&text{out: out, node: node, not: f.not, waits: append(failures, waits...)}).print(w)
		for _, e := range exclusions {
			e.print(out)
		}
	}
	_, err = env.Stdout.Write(out.Bytes())
	return err
}

// caveats says why the answer may miss a resource that runs.
func caveats(doc *source.Document) (notes []string) {
	if doc.Partial {
		notes = append(notes, finding.PartialView.New().Text)
	}
	if doc.Live && doc.Root.Get("have-quorum") == "0" {
		notes = append(notes, "this node has no quorum, and cannot know what runs on a node that it does not reach")
	}
	return notes
}

// failuresOf returns what the agents of a resource said when they failed, on one node or all.
func failuresOf(res *pengine.Result, id, node string) (texts []string) {
	failures := health.Failures(res)
	for _, instances := range health.Primitives(res) {
		for _, f := range failures[instances[0].XMLID()] {
			if (node == "" || f.Node == node) && health.Describe(instances).Within(id) {
				texts = append(texts, f.Text)
			}
		}
	}
	return texts
}

// refused answers about what the running cluster does not execute.
func (f *flags) refused(env *cli.Env, id, why string) error {
	if !f.json {
		_, err := fmt.Fprintln(env.Stdout, why)
		return err
	}
	enc := json.NewEncoder(env.Stdout)
	enc.SetIndent("", "  ")
	return enc.Encode(map[string]string{"resource": id, "sentence": why})
}

// now is the time that decides about rules and expired failures.
func (f *flags) now(doc *source.Document) (time.Time, error) {
	if f.date != "" {
		t, err := cib.ParseTime(f.date, time.Now())
		if err != nil {
			return t, exitcode.Errorf(exitcode.Usage, "the date %q cannot be read; write it as in ISO 8601", f.date)
		}
		return t, nil
	}
	if !doc.Live {
		if t, ok := recorded(doc.Root); ok {
			return t, nil
		}
	}
	return time.Now(), nil
}

// recorded is the time for which a stored policy input was computed.
func recorded(root *cib.Element) (time.Time, bool) {
	sec, err := strconv.ParseInt(root.Get("execution-date"), 10, 64)
	return time.Unix(sec, 0), err == nil
}

func match(name string, all []string) string {
	for _, n := range all {
		if strings.EqualFold(n, name) {
			return n
		}
	}
	return ""
}

func unknown(what, name string, all []string) error {
	list := strings.Join(all[:min(len(all), 20)], ", ")
	if len(all) > 20 {
		list += ", …"
	}
	if list == "" {
		list = "none"
	}
	return exitcode.Errorf(exitcode.NoSuchObject, "there is no %s %q in the CIB; known: %s", what, name, list)
}

// only drops what is about other nodes.
func only(w *pengine.Why, node string) {
	for _, n := range w.Scores {
		if n.Node == node {
			w.Scores = []pengine.NodeWhy{n}
			break
		}
	}
	if len(w.Scores) != 1 || w.Scores[0].Node != node {
		w.Scores = []pengine.NodeWhy{}
	}
	for _, m := range w.Members {
		only(m, node)
	}
}
