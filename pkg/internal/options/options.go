// Package options describes the cluster options and the parameters that all fence devices have.
package options

import (
	_ "embed"
	"slices"
	"strings"
)

// table holds one option a line: the program that uses it, its name, type and
// default ("-" is none), for a select its values, and a sentence.
//
//go:embed options.txt
var table string

// Option is one line of the table.
type Option struct {
	Name, Type, Default, Meaning string
	// Allowed are the values of a select.
	Allowed []string
}

// Own reports whether the cluster itself writes the option.
func (o Option) Own() bool {
	return o.Name == "dc-version" || o.Name == "cluster-infrastructure" || o.Name == "have-watchdog"
}

// Cluster returns the cluster options. One that several programs use is listed for each.
func Cluster() []Option { return slices.Concat(Of("based"), Of("controld"), Of("schedulerd")) }

// Device returns the parameters that all fence devices have.
func Device() []Option { return Of("fenced") }

// Of returns the options that clients ask the program "pacemaker-" and this name for.
func Of(program string) (out []Option) {
	for line := range strings.Lines(table) {
		f := strings.SplitN(strings.TrimSpace(line), " ", 5)
		if len(f) < 5 || f[0] != program {
			continue
		}
		o := Option{Name: f[1], Type: f[2], Default: f[3], Meaning: f[4]}
		if o.Default == "-" {
			o.Default = ""
		}
		if o.Type == "select" {
			values, meaning, _ := strings.Cut(o.Meaning, " ")
			o.Allowed, o.Meaning = strings.Split(values, ","), meaning
		}
		out = append(out, o)
	}
	return out
}
