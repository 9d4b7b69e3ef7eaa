package mon

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/pkg/config/diag"
)

// inside reads a line of a watch.
func (p *parser) inside(word, rest string) {
	switch {
	case p.watch == nil:
		p.bad("put it below a line with watch", "%s belongs to no watch", word)
		return
	case word == "service":
		if !tag().MatchString(rest) {
			p.bad("write service NAME", "%q is no name of a service", rest)
		}
		if slices.ContainsFunc(p.watch.Services, func(s *Service) bool { return s.Name == rest }) {
			p.bad("give it another name", "service %s is there twice in watch %s", rest, p.watch.Group)
		}
		p.service = &Service{Line: p.line, Name: rest, DepMemory: p.memory, Depend: map[Behavior]*Depend{}}
		p.rules, p.own = nil, p.behavior
		p.watch.Services = append(p.watch.Services, p.service)
		return
	case p.service == nil:
		p.bad("begin a service first", "%s stands in watch %s, but in no service", word, p.watch.Group)
		return
	}
	known, err := p.ofService(word, rest)
	if !known {
		if p.rules == nil {
			if _, err := new(parser).ofRules(&Rules{}, word, "1"); !errors.Is(err, errUnknown) {
				p.bad("begin a period first", "%s stands in no period", word)
				return
			}
			err = errUnknown
		} else {
			_, err = p.ofRules(p.rules, word, rest)
		}
	}
	if errors.Is(err, errUnknown) {
		p.bad("see mon(8)", "service %s: %v %q", p.service.Name, err, word)
	} else if err != nil {
		p.bad("", "%s %s: %v", word, rest, err)
	}
}

var errUnknown = errors.New("there is no keyword")

// ofService reads a line of a service; known is false for those of periods.
func (p *parser) ofService(word, rest string) (known bool, err error) {
	s := p.service
	times := map[string]*time.Duration{"interval": &s.Interval, "failure_interval": &s.FailureInterval, "randskew": &s.Skew, "traptimeout": &s.TrapTimeout,
		"trapduration": &s.TrapDuration, "dep_memory": &s.DepMemory}
	if to := times[word]; to != nil {
		if rest == "" {
			return true, errors.New("it has no value")
		}
		if *to, err = ParseTime(rest); err == nil && word == "interval" && *to == 0 {
			err = errors.New("it must be more than 0")
		}
		return true, err
	}
	switch word {
	case "description":
		s.Description = rest
	case "monitor":
		s.Monitor, err = split(rest)
		if n := len(s.Monitor); n > 0 && s.Monitor[n-1] == ";;" {
			s.Monitor, s.NoHosts = s.Monitor[:n-1], true
		}
		if err == nil && len(s.Monitor) == 0 {
			err = errors.New("the program is missing")
		}
	case "allow_empty_group":
		s.AllowEmpty = true
	case "unack_summary":
		switch strings.ToLower(rest) {
		case "", "1", "y", "yes":
			s.UnackSummary = true
		case "0", "n", "no":
			s.UnackSummary = false
		default:
			err = errors.New("it is neither yes nor no")
		}
	case "exclude_hosts":
		s.ExcludeHosts = strings.Fields(rest)
	case "exclude_period":
		s.ExcludePeriod, err = ParsePeriod(rest)
		if s.ExcludePeriod == nil && err == nil {
			err = errors.New("the period is missing")
		}
	case "dep_behavior":
		old := p.own
		if err = behavior(rest, &p.own); err == nil && p.own != old && s.Depend[old] != nil {
			s.Depend[p.own] = s.Depend[old]
			delete(s.Depend, old)
		}
	case "depend", "alertdepend", "monitordepend", "hostdepend":
		b := map[string]Behavior{"depend": p.own, "alertdepend": SuppressAlerts, "monitordepend": SuppressMonitors, "hostdepend": SuppressHosts}[word]
		s.Depend[b], err = ParseDepend(rest, p.watch.Group)
		if err != nil {
			delete(s.Depend, b)
		}
	case "redistribute":
		var a []Alert
		if a, err = p.alerts(rest, nil, word); len(a) > 0 {
			s.Redistribute = &a[0]
		}
	case "period":
		p.rules = &Rules{Line: p.line, Text: rest, Label: rest}
		if m := label().FindStringSubmatch(rest); m != nil {
			p.rules.Label, rest = m[1], m[2]
		}
		if i := slices.IndexFunc(s.Rules, func(r *Rules) bool { return r.Label == p.rules.Label }); i >= 0 {
			err = fmt.Errorf("this period stands in line %d already; give it a label, as in period night: %s", s.Rules[i].Line, rest)
		} else if p.rules.When, err = ParsePeriod(rest); err == nil {
			s.Rules = append(s.Rules, p.rules)
		}
	default:
		return false, nil
	}
	return true, err
}

var label = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^([A-Za-z_]\w*):\s*(.*)$`) })

// ofRules reads a line of a period.
func (p *parser) ofRules(r *Rules, word, rest string) (known bool, err error) {
	f := strings.Fields(rest)
	switch word {
	case "alert", "upalert", "startupalert":
		_, err = p.alerts(rest, r, word)
	case "no_comp_alerts":
		r.Always = true
	case "alertevery":
		if len(f) == 2 && f[1] == "strict" {
			r.Strict, f = true, f[:1]
		} else if len(f) == 2 && f[1] == "observe_detail" {
			r.Detail, f = true, f[:1]
		}
		if len(f) != 1 {
			return true, errors.New("write a time, and strict or observe_detail if wanted")
		}
		r.Every, err = ParseTime(f[0])
	case "upalertafter":
		if len(f) != 1 {
			return true, errors.New("write a time")
		}
		r.UpAfter, err = ParseTime(f[0])
	case "numalerts":
		r.Most, err = strconv.Atoi(rest)
	case "alertafter":
		// NUMBER, NUMBER TIME or TIME; a time has a unit.
		n, notNumber := 0, error(nil)
		if len(f) > 0 {
			n, notNumber = strconv.Atoi(f[0])
		}
		switch {
		case len(f) == 1 && notNumber != nil:
			r.AfterTime, err = ParseTime(f[0])
		case len(f) == 0 || len(f) > 2 || notNumber != nil || n < 0:
			err = errors.New("write a number of failures, a number and a time, or a time with its unit")
		default:
			if r.After = n; len(f) == 2 {
				r.AfterWithin, err = ParseTime(f[1])
			}
		}
	default:
		return false, errUnknown
	}
	return true, err
}

// glued is a keyword that the line before has swallowed, with its last word.
var glued = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(.*?)(startupalert|upalert|alert)$`) })

// alerts reads "PROGRAM ARGUMENTS", and adds it to the period. Where the next alert has
// run into the line, both are read, with a word.
func (p *parser) alerts(rest string, r *Rules, word string) ([]Alert, error) {
	words, err := split(rest)
	if err != nil {
		return nil, err
	}
	var a Alert
	if len(words) > 0 {
		if codes, ok := strings.CutPrefix(words[0], "exit="); ok {
			from, to, many := strings.Cut(codes, "-")
			if !many {
				to = from
			}
			x, err1 := strconv.Atoi(from)
			y, err2 := strconv.Atoi(to)
			if err := errors.Join(err1, err2); err != nil || x < 1 || y < x {
				return nil, fmt.Errorf("%s is not exit=FROM-TO", words[0])
			}
			a.Codes, words = [2]int{x, y}, words[1:]
		}
	}
	if len(words) == 0 {
		return nil, errors.New("the program is missing")
	}
	a.Program, words = words[0], words[1:]
	var next []string
	var keyword string
	for i := 0; i+1 < len(words); i++ {
		if m := glued().FindStringSubmatch(words[i]); m != nil && strings.HasSuffix(words[i+1], ".alert") {
			keyword, next = m[2], words[i+1:]
			if words = words[:i]; m[1] != "" {
				words = append(slices.Clone(words), m[1])
			}
			break
		}
	}
	a.Args = words
	if r != nil {
		to := map[string]*[]Alert{"alert": &r.Alerts, "upalert": &r.UpAlerts, "startupalert": &r.Startup}[word]
		*to = append(*to, a)
	}
	if next != nil {
		p.say(diag.Warning, fmt.Sprintf("write %s on a line of its own", keyword),
			"%s and %s stand in one line; it is read as %q and %q", word, keyword, strings.Join(append([]string{word, a.Program}, a.Args...), " "), strings.Join(append([]string{keyword}, next...), " "))
		if _, err := p.alerts(strings.Join(next, " "), r, keyword); err != nil {
			return nil, err
		}
	}
	return []Alert{a}, nil
}
