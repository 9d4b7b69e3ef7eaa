package clusterfile

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pkg/client/adminapi"
	"github.com/quorate/quorate/pkg/config/hacf"
	"github.com/quorate/quorate/pkg/edit"
)

// Unmet returns the parts of a change that are not in force on all hosts, and the difference. The key is left to the caller.
func (r Running) Unmet(c adminapi.Change) (unmet adminapi.Change, lines []edit.DiffLine) {
	// differs adds what each host tells, once, and reports whether a part is unmet.
	differs := func(part adminapi.Part, of func(adminapi.Host) []edit.DiffLine) bool {
		var found []edit.DiffLine
		where := map[edit.DiffLine][]string{}
		for _, h := range r.Hosts {
			own := of(h)
			if len(own) == 0 && slices.Contains(r.Pending[h.Name], part) {
				own = []edit.DiffLine{{Sign: "~", Text: fmt.Sprintf("ha.cf: an unfinished change of the %s", part)}}
			}
			for _, l := range own {
				if where[l] = append(where[l], h.Name); len(where[l]) == 1 {
					found = append(found, l)
				}
			}
		}
		for _, l := range found {
			if len(where[l]) < len(r.Hosts) {
				l.Text += " (on " + strings.Join(where[l], ", ") + ")"
			}
			lines = append(lines, l)
		}
		return len(found) > 0
	}
	if c.Voters != nil {
		if lines = votersDiff(r.Voters, c.Voters); len(lines) > 0 || differs(adminapi.PartVoters, func(h adminapi.Host) []edit.DiffLine {
			return votersDiff(listedVoters(meaning(h.Lines...)), c.Voters)
		}) {
			unmet.Voters = c.Voters
		}
	}
	if c.Timers != nil && differs(adminapi.PartTimers, func(h adminapi.Host) (out []edit.DiffLine) {
		for _, name := range adminapi.TimerNames {
			if have := h.Timers(); c.Timers.Unlike(have)[name] != 0 {
				have = adminapi.Timers{name: cmp.Or(have[name], have["deadtime"])} // the default of address_deadtime
				out = append(out, edit.DiffLine{Sign: "~", Text: fmt.Sprintf("timers: %s: %s -> %s", name, have.Text(name), c.Timers.Text(name))})
			}
		}
		return out
	}) {
		unmet.Timers = c.Timers
	}
	if c.Links != nil && differs(adminapi.PartLinks, func(h adminapi.Host) []edit.DiffLine {
		after, _ := h.Rewrite(strings.Join(h.Lines, "\n"), adminapi.Change{Links: c.Links}) // the file's words have been checked
		return linesDiff(linkLines(h.Lines), linkLines(strings.Split(after, "\n")))
	}) {
		unmet.Links = c.Links
	}
	if c.Lines != nil && differs(adminapi.PartLines, func(h adminapi.Host) []edit.DiffLine {
		return linesDiff(furtherOnly(h.Lines), furtherOnly(c.Lines))
	}) {
		unmet.Lines = c.Lines
	}
	return unmet, lines
}

func listedVoters(conf *hacf.Config) agree.Voters {
	voters := agree.Voters{}
	for _, name := range slices.Concat(conf.Nodes, conf.Arbiters) {
		weight, given := conf.Weights[name]
		if !given {
			weight = agree.DefaultWeight
		}
		voters[name] = agree.Voter{Weight: weight, Arbiter: conf.HasArbiter(name)}
	}
	return voters
}

func votersDiff(have, want agree.Voters) (lines []edit.DiffLine) {
	all := agree.Voters{}
	maps.Copy(all, have)
	maps.Copy(all, want)
	for _, name := range all.Names() {
		text := "nodes: " + name
		if all[name].Arbiter {
			text = "arbiter: " + name
		}
		old, had := have[name]
		switch now, has := want[name]; {
		case !had:
			lines = append(lines, edit.DiffLine{Sign: "+", Text: text})
		case !has:
			lines = append(lines, edit.DiffLine{Sign: "-", Text: text})
		case old != now:
			lines = append(lines, edit.DiffLine{Sign: "~", Text: fmt.Sprintf("%s: %d -> %d votes", text, old.Weight, now.Weight)})
		}
	}
	return lines
}

func linkLines(lines []string) (out []string) {
	for _, l := range udpLinks(lines) {
		text := adminapi.LinkLine(l)
		if l.Port != hacf.DefaultPort {
			text += fmt.Sprint(" on port ", l.Port)
		}
		out = append(out, text)
	}
	return out
}

func linesDiff(have, want []string) (lines []edit.DiffLine) {
	for _, line := range lacking(want, have) {
		lines = append(lines, edit.DiffLine{Sign: "-", Text: "ha.cf: " + line})
	}
	for _, line := range lacking(have, want) {
		lines = append(lines, edit.DiffLine{Sign: "+", Text: "ha.cf: " + line})
	}
	return lines
}

// Unlisted returns the machines that vote or stand in an ha.cf, and are not among the wanted voters.
func (r Running) Unlisted(want agree.Voters) []string {
	all := maps.Clone(r.Voters)
	for _, h := range r.Hosts {
		maps.Copy(all, listedVoters(meaning(h.Lines...)))
	}
	return slices.DeleteFunc(all.Names(), func(name string) bool {
		_, stays := want[name]
		return stays
	})
}
