package doctor

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/pkg/config/hacf"
	"github.com/quorate/quorate/pkg/finding"
)

// NextStart returns what a node would meet at its next start: a fault in ha.cf or authkeys,
// or an ha.cf that is no longer the one that its daemon runs with.
func NextStart(node, configDir string, running *hacf.Config) finding.List {
	in := inspector{Host{Name: node, ConfigDir: configDir}, &Inspection{Files: map[string]string{}}}
	conf, _ := in.hacf(), in.authkeys()
	found := slices.DeleteFunc(in.Findings, func(f finding.Finding) bool { return !f.Is(finding.BadFile) })
	if conf == nil {
		return found
	}
	if edits := edited(running, conf); len(edits) > 0 {
		found.Add(finding.HaCfEdited, node, strings.Join(edits, ", "))
	}
	return found
}

// edited names the directives that differ. It gives only the values that cl_status tells too,
// because the others may hold passwords.
func edited(old, conf *hacf.Config) (out []string) {
	before, after := old.Params(), conf.Params()
	for _, d := range hacf.Directives() {
		was, _ := old.Param(d.Name)
		is, _ := conf.Param(d.Name)
		switch {
		case slices.Equal(strings.Fields(was), strings.Fields(is)):
		case before[d.Name] != after[d.Name]:
			out = append(out, fmt.Sprintf("%s is %s (was %s)", d.Name, cmp.Or(after[d.Name], "not set"), cmp.Or(before[d.Name], "not set")))
		case before[d.Name] == "": // otherwise only the default was written out
			out = append(out, d.Name)
		}
	}
	if len(out) == 0 { // the order of lines matters to some
		return hacf.DigestDiff(old.Digest(), conf.Digest())
	}
	return out
}

// differingDirectives says in which of the directives that must be equal the nodes differ.
// It is "" if a node does not tell.
func differingDirectives(all []*Inspection) string {
	all = slices.DeleteFunc(slices.Clone(all), func(in *Inspection) bool { return in.Files["ha.cf"] == "" })
	var names, parts []string
	for _, in := range all {
		if in.Digest == "" {
			return ""
		}
		names = append(names, hacf.DigestDiff(all[0].Digest, in.Digest)...)
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		values := differences(all, func(in *Inspection) map[string]string {
			return map[string]string{name: cmp.Or(in.Settings[name], "not set")}
		})
		if len(values) == 0 { // the value is not told, so only the nodes that agree are
			values = differences(all, func(in *Inspection) map[string]string {
				first := slices.IndexFunc(all, func(x *Inspection) bool { return !slices.Contains(hacf.DigestDiff(x.Digest, in.Digest), name) })
				return map[string]string{name: all[first].Node + "'s version"}
			})
		}
		for _, d := range values {
			parts = append(parts, name+" ("+d.text+")")
		}
	}
	return strings.Join(parts, ", ")
}
