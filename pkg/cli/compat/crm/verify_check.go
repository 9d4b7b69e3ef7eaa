package crm

import (
	"context"
	"fmt"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/cli/compat"
	"github.com/quorate/quorate/pkg/cli/source"
	"github.com/quorate/quorate/pkg/config/agentmeta"
	"github.com/quorate/quorate/pkg/config/configcheck"
	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/fencing/devices"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// check collects what is wrong in one document.
type check struct {
	t                *compat.Tool
	explain, strict  bool
	errors, warnings int
}

// say prints one finding; what is hidden still counts for -V and XML.
func (c *check) say(show bool, format string, a ...any) {
	if !show {
		return
	}
	fmt.Fprintf(c.t.Env.Stderr, format+"\n", a...)
	if c.t.Format == compat.JSON {
		c.t.Say(format, a...)
	}
}

// document checks everything.
func (c *check) document(ctx context.Context, doc *source.Document) {
	for _, r := range doc.Report {
		if r.Kind == cib.Dropped {
			c.warnings++
		}
		c.say(c.explain, "%s:%d: %s", doc.Name, r.Line, r)
	}
	doc.Warn(c.t.Env.Stderr)
	invalid := false
	for _, p := range cib.Check(doc.Root) {
		where, severity := verifyPlace(doc.Name, p.Line, p.ID), "warning"
		if p.Severity == cib.Error {
			invalid = true
			c.errors++
			severity = "error"
		}
		c.say(p.Severity == cib.Error || c.explain, "%s: %s: %s", where, severity, p.Sentence)
	}
	if invalid {
		c.say(c.t.Verbose > 0, "(main) \terror: CIB did not pass schema validation")
		// What the schema forbids may mislead the policy engine.
		return
	}
	c.mistakes(ctx, doc)
	res, err := schedule(doc)
	if err != nil {
		c.errors++
		c.say(true, "%s: error: %v", doc.Name, err)
		return
	}
	for _, m := range res.Messages {
		if m.Result() {
			c.t.Printf("%s\n", m)
			continue
		}
		if m.Counts && m.Level == "warning" {
			c.warnings++
		} else if m.Counts {
			c.errors++
		}
		c.say(m.Shown(c.t.Verbose), "%s", m)
	}
	if c.explain {
		c.places(doc, res)
	}
}

// mistakes reports what Pacemaker's crm_verify lets pass. Clients refuse a configuration
// by the exit code, so they count for that only with --strict.
func (c *check) mistakes(ctx context.Context, doc *source.Document) {
	if source.Local() != "" && !c.explain && !c.strict && !c.t.Env.Terminal() {
		return // a client that works on a copy expects Pacemaker's words alone
	}
	for _, f := range configcheck.Check(ctx, doc.Root, new(agentmeta.Catalog)) {
		if f.Severity != diag.Info && c.strict {
			c.errors++
		} else {
			f.Severity = min(f.Severity, diag.Warning)
		}
		if doc.Live {
			f.Line = 0
		}
		c.say(f.Severity != diag.Info || c.explain, "%s: %s", verifyPlace(doc.Name, f.Line, f.ID), f)
	}
}

// places says the same in sentences of our own, each with file, line and id.
func (c *check) places(doc *source.Document, res *pengine.Result) {
	at := index(doc.Root)
	for _, l := range []struct {
		kind string
		said []string
	}{{"error", res.Errors}, {"warning", res.Warnings}, {"warning", devices.Read(doc.Root, res).Problems}, {"note", res.Notes}} {
		for _, s := range l.said {
			c.say(true, "%s: %s: %s", at.place(doc.Name, s), l.kind, s)
		}
	}
}

// verdict is the closing text with its exit code.
func (c *check) verdict() error {
	text := ""
	switch {
	case c.errors > 0:
		text = "crm_verify: Errors found during check: config not valid"
	case c.warnings > 0:
		text = "crm_verify: Warnings found during check: config may not be valid"
	default:
		return nil
	}
	if c.t.Verbose == 0 {
		text += "\n-V may provide more details"
	}
	return exitcode.Errorf(exitcode.Config, "%s", text)
}

func verifyPlace(name string, line int, id string) string {
	if line > 0 {
		name = fmt.Sprintf("%s:%d", name, line)
	}
	if id != "" {
		name += ": " + id
	}
	return name
}

// ids finds elements of a document by id.
type ids map[string]*cib.Element

func index(root *cib.Element) ids {
	out := ids{}
	add := func(name string, e *cib.Element) {
		if name != "" && out[name] == nil {
			out[name] = e
		}
	}
	config, status := root.First("configuration"), root.First("status")
	config.Walk(func(x *cib.Element) bool {
		add(x.ID(), x)
		return true
	})
	config.Walk(func(x *cib.Element) bool {
		add(x.Get("uname"), x)
		return true
	})
	if options := config.First("crm_config"); options != nil {
		options.Walk(func(x *cib.Element) bool {
			add(x.Get("name"), x)
			return true
		})
	}
	if status != nil {
		status.Walk(func(x *cib.Element) bool {
			add(x.ID(), x)
			return true
		})
	}
	return out
}

// nouns stand before the name of an object in the engine's sentences.
var nouns = map[string]bool{"resource": true, "node": true, "clone": true, "group": true, "bundle": true, "template": true,
	"constraint": true, "location": true, "colocation": true, "order": true, "ticket": true, "rule": true, "expression": true,
	"date_expression": true, "operation": true, "option": true, "set": true, "history": true}

// verifyPlace returns where the first object that a sentence names stands: a word
// after a noun, or the first word.
func (m ids) place(name, sentence string) string {
	words := strings.Fields(sentence)
	for i, word := range words {
		if i > 0 && !nouns[strings.ToLower(words[i-1])] {
			continue
		}
		if e := m[strings.Trim(word, `",;:()`)]; e != nil {
			return verifyPlace(name, e.Line, e.ID())
		}
	}
	return name
}
