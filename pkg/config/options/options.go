// Package options describes the cluster options, the parameters that all fence devices have,
// and the meta attributes of primitives.
package options

import (
	_ "embed"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// table holds one option a line: the program that uses it, its name, type and
// default ("-" is none), for a select its values, and a sentence in Markdown.
// The type may end in ",advanced" or ",deprecated".
//
//go:embed options.txt
var table string

// Option is one line of the table.
type Option struct {
	Name, Type, Default, Meaning string
	// Allowed are the values of a select.
	Allowed []string
	// Markdown is Meaning with its links into the manual.
	Markdown             string
	Advanced, Deprecated bool
}

var link = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`\[([^]]*)\]\([^)]*\)`) })

// Own reports whether the cluster itself writes the option.
func (o Option) Own() bool {
	return o.Name == "dc-version" || o.Name == "cluster-infrastructure" || o.Name == "have-watchdog"
}

// HaresourcesSet is the id of the set of options that marks a configuration as made from haresources.
const HaresourcesSet = "haresources"

// Cluster returns the cluster options. One that several programs use is listed for each.
func Cluster() []Option { return slices.Concat(Of("based"), Of("controld"), Of("schedulerd")) }

// Device returns the parameters that all fence devices have.
func Device() []Option { return Of("fenced") }

// Primitive returns the meta attributes of primitives.
func Primitive() []Option { return Of("primitive") }

// Of returns the options that clients ask the program "pacemaker-" and this name for.
func Of(program string) (out []Option) {
	for line := range strings.Lines(table) {
		f := strings.SplitN(strings.TrimSpace(line), " ", 5)
		if len(f) < 5 || f[0] != program {
			continue
		}
		typ, mark, _ := strings.Cut(f[2], ",")
		o := Option{Name: f[1], Type: typ, Default: f[3], Meaning: f[4], Advanced: mark == "advanced", Deprecated: mark == "deprecated"}
		if o.Default == "-" {
			o.Default = ""
		}
		if o.Type == "select" {
			values, meaning, _ := strings.Cut(o.Meaning, " ")
			o.Allowed, o.Meaning = strings.Split(values, ","), meaning
		}
		if o.Markdown = o.Meaning; strings.Contains(o.Meaning, "](") {
			o.Meaning = link().ReplaceAllString(o.Meaning, "$1")
		}
		o.Meaning = strings.ReplaceAll(o.Meaning, "`", "")
		out = append(out, o)
	}
	return out
}
