package crmmon

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/pkg/cli/compat"
)

// sectionNames are those of --include; --exclude has no default and no prefix.
const sectionNames = "all, attributes, bans[:PREFIX], counts, dc, default, failcounts, failures, fencing, fencing-failed, fencing-pending, fencing-succeeded, maint-mode, nodes, none, operations, options, resources, stack, summary, tickets, times"

// membership is what the daemon knows beyond the CIB.
const membership = "membership"

// timing is what -t shows beside the operations; no other option names it.
const timing = "timing-details"

// The parts of a picture: all of them, and those that a name stands for or that
// text has by default.
var (
	summary  = []string{"counts", "dc", "maint-mode", "stack", "times"}
	fencings = []string{fencingFailed, fencingPending, fencingSucceeded}
	usual    = append([]string{"failures", fencingFailed, fencingPending, membership, "nodes", "resources"}, summary...)
	sections = append([]string{"attributes", "bans", "failcounts", fencingSucceeded, "operations", "options", "tickets"}, usual...)
)

// switches returns what an option of the command line does that shows or hides
// sections.
func (o *flags) switches(list ...section) func(string) error {
	return func(string) error {
		o.choice = append(o.choice, list...)
		return nil
	}
}

// choose applies the switches of sections in their order to what the form has by
// default: XML everything, text the usual sections.
func (o *flags) choose() error {
	if !slices.Contains([]string{"", "0", "1", "2", "3"}, o.fencing) {
		return compat.Usage("Fence history must be 0-3")
	}
	for _, filter := range []*string{&o.Node, &o.Resource} {
		if *filter == everything {
			*filter = ""
		}
	}
	all := o.legacy || o.t.Structured()
	o.mark(sections, all)
	o.mark(usual, true)
	o.mark([]string{fencingSucceeded}, o.fencing >= "2")
	o.mark([]string{fencingFailed, fencingPending}, o.fencing != "0")
	o.FencingDetail = o.fencing >= "2"
	for _, s := range o.choice {
		if err := o.section(s, all); err != nil {
			return err
		}
	}
	o.Attributes, o.Failcounts, o.Operations = !o.Hide["attributes"], !o.Hide["failcounts"], !o.Hide["operations"]
	o.Timing = o.Timing && o.Operations
	o.Tickets, o.Bans, o.Settings = !o.Hide["tickets"], !o.Hide["bans"], !o.Hide["options"]
	if !slices.ContainsFunc(summary, func(s string) bool { return !o.Hide[s] }) {
		// One switch in the place of its parts, so that a key can bring all back.
		o.mark(summary, true)
		o.HideHeaders = true
	}
	return nil
}

func (o *flags) mark(names []string, show bool) {
	for _, n := range names {
		o.Hide[n] = !show
	}
}

// section applies one switch; all tells that the form has every section by default.
func (o *flags) section(s section, all bool) error {
	base, prefix, prefixed := strings.Cut(s.name, ":")
	switch {
	case base == "bans" && s.show:
		o.BanPrefix = prefix
		o.mark([]string{base}, true)
	case prefixed, base == "default" && !s.show:
		return unknownSection(s)
	case base == "all", base == "none":
		show := s.show == (base == "all")
		settings := o.Hide["options"]
		o.mark(sections, show)
		if show && !all {
			o.Hide["options"] = settings
		}
		o.FencingDetail = o.FencingDetail || show
	case base == "default" && all:
		o.mark(sections, true)
	case base == "default":
		o.mark(usual, true)
	case base == "summary":
		o.mark(summary, s.show)
	case base == "fencing":
		o.FencingDetail = s.show
		o.mark(fencings, s.show)
	case base == timing:
		o.Timing = s.show
	case slices.Contains(sections, base):
		o.mark([]string{base}, s.show)
	default:
		return unknownSection(s)
	}
	return nil
}

// unknownSection lists the names that there are, which the name "list" asks for, too.
func unknownSection(s section) error {
	option, names := "--include", sectionNames
	if !s.show {
		option, names = "--exclude", strings.NewReplacer("[:PREFIX]", "", " default,", "").Replace(names)
	}
	return compat.Usage("%s options: %s", option, names)
}
