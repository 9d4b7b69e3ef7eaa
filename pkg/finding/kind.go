package finding

import (
	"cmp"
	"os"
	"slices"
	"strings"
)

// Kind is one entry of the table of findings, from which docs/findings.md is generated.
// Only this package can make one, so only it decides codes and levels.
type Kind struct {
	section section
	code    string
	cause   Cause
	// level is the usual one, and mild the one that [Kind.Mild] gives.
	level, mild Level
	// meaning is for the reference page. Of the kinds that share a code and a cause, one has it.
	meaning string
	// args names the arguments of [Kind.New], which text and remedy use as $name. subject and
	// object name those that also go into these fields of the finding.
	args, subject, object string
	text, remedy          string
	// does carries the remedy out. A variant with a remedy of its own does not inherit it.
	does does
	// traits and summary hold for every finding and obstacle with this cause. The summary stands
	// in for a text that is hidden; see [Finding.WithoutQuotes].
	traits  trait
	summary string

	parent *Kind
}

// Cause tells apart the findings of a code that has several.
type Cause string

// section is a heading of docs/findings.md.
type section string

type trait uint8

const (
	// public: its texts are made only of the CIB, the kernel's state and the names of programs.
	// Those of any other readiness check may quote a service's files or data, and so a password.
	public trait = 1 << iota
	// unnoticed: a start may succeed in spite of it.
	unnoticed
	// ofPromotion: it hinders the promotion of an instance, not its start.
	ofPromotion
	// refutable: it does not count if the resource runs elsewhere in spite of it.
	refutable
)

// inText is the remedy of a variant that must not take its parent's.
const inText = "-"

var table []*Kind

func (s section) declare(k Kind) *Kind {
	k.section = s
	table = append(table, &k)
	return &k
}

// cause declares a cause that findings of several codes may have.
func (s section) cause(k Kind) Cause { return s.declare(k).cause }

// variant declares a kind that is like k in what it leaves out. One with its own text has its own args.
func (k *Kind) variant(v Kind) *Kind {
	if v.text == "" {
		v.text, v.args = k.text, cmp.Or(v.args, k.args)
	}
	if v.level == "" {
		v.level, v.mild = k.level, cmp.Or(v.mild, k.mild)
	}
	if v.remedy == "" && v.does == nil {
		v.does = k.does
	}
	if v.remedy = cmp.Or(v.remedy, k.remedy); v.remedy == inText {
		v.remedy = ""
	}
	v.parent, v.code, v.cause = k, cmp.Or(v.code, k.code), cmp.Or(v.cause, k.cause)
	v.subject, v.object = cmp.Or(v.subject, k.subject), cmp.Or(v.object, k.object)
	return cmp.Or(v.section, k.section).declare(v)
}

// New makes a finding from the particulars that the declaration names in args, in that order.
func (k *Kind) New(args ...string) Finding {
	names := strings.Fields(k.args)
	value := func(name string) string {
		if i := slices.Index(names, name); i >= 0 && i < len(args) {
			return args[i]
		}
		return ""
	}
	return Finding{Level: k.level, Code: k.code, Cause: k.cause, Subject: value(k.subject), Object: value(k.object),
		Text: os.Expand(k.text, value), Remedy: os.Expand(k.remedy, value), Operations: k.does.with(value)}
}

// Because returns the kind with a cause: the variant that is declared for it, if there is one.
func (k *Kind) Because(c Cause) *Kind {
	if i := slices.IndexFunc(table, func(v *Kind) bool { return v.parent == k && v.cause == c && v.text == k.text }); i >= 0 && c != k.cause {
		return table[i]
	}
	out := *k
	out.cause = c
	return &out
}

// Mild returns the kind at its lower level if the circumstance holds that its meaning names.
func (k *Kind) Mild(holds bool) *Kind {
	if !holds || k.mild == "" {
		return k
	}
	out := *k
	out.level = k.mild
	return &out
}

// Is reports whether a finding has the code of one of the kinds, and its cause if it has one.
// Nothing else of a kind travels, so variants that differ only in level or wording are alike to it.
func (f Finding) Is(kinds ...*Kind) bool {
	return slices.ContainsFunc(kinds, func(k *Kind) bool { return f.Code == k.code && (k.cause == "" || f.Cause == k.cause) })
}

// has is false for a cause that only a later version knows.
func (c Cause) has(t trait) bool {
	return slices.ContainsFunc(table, func(k *Kind) bool { return k.traits&t != 0 && k.cause == c })
}

func (c Cause) summary() string {
	if i := slices.IndexFunc(table, func(k *Kind) bool { return k.summary != "" && k.cause == c }); i >= 0 {
		return table[i].summary
	}
	return "a check reports " + string(c)
}
