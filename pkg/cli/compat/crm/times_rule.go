package crm

import (
	"context"
	"errors"
	"regexp"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/compat"
	"github.com/quorate/quorate/pkg/cli/source"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// Exit codes of a rule that is not in effect or about which nothing can be said.
const (
	exitUnimplemented = 3
	exitExpired       = 110
	exitNotYet        = 111
	exitUndetermined  = 112
)

// queryTimeout bounds the wait for the daemon.
const queryTimeout = 30 * time.Second

// NewRule returns the command crm_rule.
func NewRule(env *cli.Env) *cobra.Command {
	var check bool
	var text, date string
	var ids []string
	var c *cobra.Command
	c, _ = compat.Command(env, "crm_rule", "crm_rule -c -r ID [-d DATE]", "whether rules of the configuration are in effect",
		`crm_rule tells of rules with one date expression whether they are in effect, have
expired, or have not yet taken effect, now or at a date. The exit code is 0, 110 or 111;
of several rules the last counts, 3 means that this cannot be
told.`,
		func(ctx context.Context, t *compat.Tool, _ []string) error {
			switch {
			case !check:
				return compat.Usage("No mode operation given")
			case len(ids) == 0:
				return compat.Usage("--check requires use of --rule=")
			}
			now := time.Now()
			if c.Flags().Changed("date") {
				d, err := cib.ParseTime(date, now)
				if err != nil {
					return exitcode.Errorf(exitcode.DataErr, "Invalid date specified: '%s'", date)
				}
				now = d
			}
			root, err := ruleSource(ctx, env, text)
			if err != nil {
				t.Unnamed = errors.Is(err, source.ErrNoFile)
				return source.Reworded(err, exitcode.NoInput, "CIB query failed: Input file not available")
			}
			return checkRules(t, root, ids, now)
		})
	f := c.Flags()
	f.BoolVarP(&check, "check", "c", false, "tell whether the rules are in effect")
	f.StringVarP(&text, "xml-text", "X", "", "the document as `TEXT`, or - for standard input")
	f.StringVarP(&date, "date", "d", "", "at this `DATE` instead of now")
	f.StringArrayVarP(&ids, "rule", "r", nil, "the `ID` of a rule; may be given several times")
	return c
}

func ruleSource(ctx context.Context, env *cli.Env, text string) (*cib.Element, error) {
	if text != "" {
		if text == "-" {
			return source.XML(env, "", "", true)
		}
		return source.XML(env, text, "", false)
	}
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	doc, err := source.Load(ctx, env, source.Source{})
	if err != nil {
		return nil, err
	}
	return doc.Root, nil
}

func checkRules(t *compat.Tool, root *cib.Element, ids []string, now time.Time) error {
	code := exitcode.OK
	for _, id := range ids {
		rc, words := ruleState(root, id, now)
		switch rc {
		case exitcode.OK, exitExpired, exitNotYet:
			t.Printf("Rule %s %s\n", id, words)
		default:
			t.Say("Could not determine whether rule %s is in effect: %s", id, words)
		}
		t.Add(cib.New("rule-check", "rule-id", id, "rc", itoa(rc)))
		code = rc
	}
	if code == exitcode.OK {
		return nil
	}
	return &exitcode.Exit{Code: code, Err: errors.New("")}
}

// ruleState tells what there is to say about a rule with one date expression.
func ruleState(root *cib.Element, id string, now time.Time) (int, string) {
	var rules, dates []*cib.Element
	root.Walk(func(e *cib.Element) bool {
		if e.Name == "rule" && e.ID() == id {
			rules = append(rules, e)
		}
		return true
	})
	switch len(rules) {
	case 0:
		return exitcode.NoSuchObject, "Rule not found"
	case 1:
	default:
		return exitUndetermined, "The id is not unique"
	}
	rules[0].Walk(func(e *cib.Element) bool {
		if e.Name == "date_expression" {
			dates = append(dates, e)
		}
		return true
	})
	switch len(dates) {
	case 0:
		return exitUnimplemented, "Rule does not have a date expression"
	case 1:
		return dateState(dates[0], now)
	}
	return exitUnimplemented, "Rule has more than one date expression"
}

// parseError is what Pacemaker says of an expression that means nothing.
const parseError = "Error parsing rule"

func dateState(e *cib.Element, now time.Time) (int, string) {
	op := e.Get("operation")
	if op == "" || op == "date_spec" {
		spec := e.First("date_spec")
		if _, ok := spec.Lookup("years"); !ok || hasAttr(spec, "moon") {
			return exitUnimplemented, "Rule must either not use date_spec, or use date_spec with years= but not moon="
		}
		return specState(spec, now)
	}
	// What is no date counts as none: the zero time.
	start, _ := cib.ParseTime(e.Get("start"), now)
	end, _ := cib.ParseTime(e.Get("end"), now)
	if d := e.First("duration"); d != nil && end.IsZero() && !start.IsZero() {
		end = spanOf(d).After(start)
	}
	late, early := !end.IsZero() && now.After(end), !start.IsZero() && now.Before(start)
	switch {
	case op == "gt" && !start.IsZero():
		late, early = false, !now.After(start)
	case op == "lt" && !end.IsZero():
		late, early = !now.Before(end), false
	case op == "in_range" && !(start.IsZero() && end.IsZero()):
	default:
		return exitUndetermined, parseError
	}
	return state(early, late, "is still in effect")
}

// state tells where a date lies; what has not begun counts first.
func state(early, late bool, words string) (int, string) {
	switch {
	case early:
		return exitNotYet, "has not yet taken effect"
	case late:
		return exitExpired, "is expired"
	}
	return exitcode.OK, words
}

func hasAttr(e *cib.Element, name string) bool { _, ok := e.Lookup(name); return ok }

// spanOf reads a <duration> element.
func spanOf(e *cib.Element) cib.Span {
	n := func(name string) int { return atoi(e.Get(name)) }
	return cib.Span{Years: n("years"), Months: n("months"), Days: n("days") + 7*n("weeks"),
		Seconds: 3600*n("hours") + 60*n("minutes") + n("seconds")}
}

// specRange is the form of a value of a <date_spec>: "2020", "2020-", "-2020" or
// "2020-2030". What has another form says nothing.
var specRange = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^\s*(\d*)(-?)(\d*)$`) })

// specState compares a time with a <date_spec>, unit by unit; the first that does
// not fit decides whether the rule is to come or is over.
func specState(spec *cib.Element, now time.Time) (int, string) {
	weekYear, week := now.ISOWeek()
	for _, u := range []struct {
		name string
		now  int
	}{{"years", now.Year()}, {"months", int(now.Month())}, {"monthdays", now.Day()}, {"hours", now.Hour()}, {"minutes", now.Minute()}, {"seconds", now.Second()},
		{"yeardays", now.YearDay()}, {"weekyears", weekYear}, {"weeks", week}, {"weekdays", (int(now.Weekday())+6)%7 + 1}} {
		m := specRange().FindStringSubmatch(spec.Get(u.name))
		if m == nil {
			continue
		}
		from, to := m[1], m[3]
		if m[2] == "" {
			to = from
		}
		if code, words := state(from != "" && u.now < atoi(from), to != "" && u.now > atoi(to), ""); code != exitcode.OK {
			return code, words
		}
	}
	return exitcode.OK, "satisfies conditions"
}
