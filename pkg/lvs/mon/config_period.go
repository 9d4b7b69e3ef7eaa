package mon

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Period is a set of moments: Time::Period's expressions such as
// "wd {Mon-Fri} hr {9am-4pm}, wd {Sat}". A nil Period is always.
type Period []map[string][][2]int

// scale is a scale with its bounds and the words for its values.
type scale struct {
	low, high int
	words     map[string]int
	short     int // how many letters of a word count
}

var scales = map[string]scale{
	"yr": {0, 9999, nil, 0}, "wk": {1, 6, nil, 0}, "yd": {1, 366, nil, 0}, "md": {1, 31, nil, 0}, "hr": {0, 23, nil, 0}, "min": {0, 59, nil, 0}, "sec": {0, 59, nil, 0},
	"mo": {1, 12, map[string]int{"jan": 1, "feb": 2, "mar": 3, "apr": 4, "may": 5, "jun": 6, "jul": 7, "aug": 8, "sep": 9, "oct": 10, "nov": 11, "dec": 12}, 3},
	"wd": {1, 7, map[string]int{"su": 1, "mo": 2, "tu": 3, "we": 4, "th": 5, "fr": 6, "sa": 7}, 2},
}

// longScales are the long names of the scales.
var longScales = map[string]string{"year": "yr", "month": "mo", "week": "wk", "yday": "yd", "mday": "md", "wday": "wd", "hour": "hr", "minute": "min", "second": "sec"}

// ParsePeriod reads an expression; blank is always, "none" is never.
func ParsePeriod(text string) (Period, error) {
	text = strings.ToLower(strings.TrimSpace(text))
	switch text {
	case "":
		return nil, nil
	case "none":
		return Period{}, nil
	}
	var p Period
	for _, part := range strings.Split(text, ",") {
		sub := map[string][][2]int{}
		for rest := strings.TrimSpace(part); rest != ""; rest = strings.TrimSpace(rest) {
			name, more, ok := strings.Cut(rest, "{")
			inside, after, closed := strings.Cut(more, "}")
			if !ok || !closed {
				return nil, fmt.Errorf("%q is not SCALE {VALUES}", rest)
			}
			rest = after
			name = strings.TrimSpace(name)
			if long, ok := longScales[name]; ok {
				name = long
			}
			s, known := scales[name]
			if !known {
				return nil, fmt.Errorf("there is no scale %q", name)
			}
			inside = strings.ReplaceAll(strings.Join(strings.Fields(inside), " "), " -", "-")
			for _, r := range strings.Fields(strings.ReplaceAll(inside, "- ", "-")) {
				from, to, many := strings.Cut(r, "-")
				a, err := s.value(name, from)
				b := a
				if err == nil && many {
					b, err = s.value(name, to)
				}
				if err != nil {
					return nil, err
				}
				sub[name] = append(sub[name], [2]int{a, b})
			}
			if len(sub[name]) == 0 {
				return nil, fmt.Errorf("scale %s has no values", name)
			}
		}
		p = append(p, sub)
	}
	return p, nil
}

func (s scale) value(name, word string) (int, error) {
	if len(word) >= s.short && s.words != nil {
		if n, ok := s.words[word[:s.short]]; ok {
			return n, nil
		}
	}
	digits := strings.TrimRight(word, "abcdefghijklmnopqrstuvwxyz")
	n, err := strconv.Atoi(digits)
	if rest := word[len(digits):]; err == nil && rest != "" {
		if name != "hr" || n < 1 || n > 12 || rest != "am" && rest != "pm" && rest != "noon" {
			err = strconv.ErrSyntax
		}
		if n %= 12; rest != "am" {
			n += 12
		}
	}
	if err != nil || n < s.low || n > s.high {
		return 0, fmt.Errorf("%q is no value of scale %s", word, name)
	}
	return n, nil
}

// Has tells whether a moment, in its own time zone, is in the period.
func (p Period) Has(t time.Time) bool {
	if p == nil {
		return true
	}
	first := int(t.AddDate(0, 0, 1-t.Day()).Weekday())
	at := map[string]int{"yr": t.Year(), "mo": int(t.Month()), "wk": (t.Day()-1+first)/7 + 1, "yd": t.YearDay(), "md": t.Day(),
		"wd": int(t.Weekday()) + 1, "hr": t.Hour(), "min": t.Minute(), "sec": t.Second()}
next:
	for _, sub := range p {
		for name, ranges := range sub {
			if !within(ranges, at[name], name == "yr") {
				continue next
			}
		}
		return true
	}
	return false
}

// within tells whether a value is in one of the ranges, which wrap around, except those
// of years.
func within(ranges [][2]int, n int, years bool) bool {
	for _, r := range ranges {
		a, b := r[0], r[1]
		if years {
			for _, v := range []*int{&a, &b} {
				if *v < 100 {
					*v += n / 100 * 100
				}
			}
			if a > b {
				a, b = b, a
			}
		}
		if a <= b && n >= a && n <= b || a > b && (n >= a || n <= b) {
			return true
		}
	}
	return false
}
