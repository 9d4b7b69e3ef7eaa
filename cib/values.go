package cib

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Infinity is the score that nothing outweighs.
const Infinity = 1000000

// ErrValue is wrapped by the errors of the value parsers.
var ErrValue = errors.New("invalid value")

// ParseScore reads a score: an integer, INFINITY, +INFINITY or -INFINITY in
// upper or lower case. Numbers beyond Infinity are clamped to it.
func ParseScore(s string) (int, error) {
	t := strings.TrimSpace(s)
	switch strings.ToUpper(t) {
	case "INFINITY", "+INFINITY":
		return Infinity, nil
	case "-INFINITY":
		return -Infinity, nil
	}
	n, err := strconv.ParseInt(t, 10, 64)
	if err != nil {
		if !errors.Is(err, strconv.ErrRange) {
			return 0, fmt.Errorf("%w: %q is no score: an integer, INFINITY or -INFINITY is expected", ErrValue, s)
		}
		if n = Infinity; strings.HasPrefix(t, "-") {
			n = -Infinity
		}
	}
	return int(min(max(n, -Infinity), Infinity)), nil
}

// FormatScore returns the text of a score.
func FormatScore(n int) string {
	switch {
	case n >= Infinity:
		return "INFINITY"
	case n <= -Infinity:
		return "-INFINITY"
	}
	return strconv.Itoa(n)
}

// ParseBool reads a boolean as Pacemaker does: true, on, yes, y, 1 and their
// opposites, in upper or lower case.
func ParseBool(s string) (bool, error) {
	switch strings.ToLower(s) {
	case "true", "on", "yes", "y", "1":
		return true, nil
	case "false", "off", "no", "n", "0":
		return false, nil
	}
	return false, fmt.Errorf("%w: %q is neither true nor false", ErrValue, s)
}

// maxInterval keeps intervals far from overflow of time.Duration.
const maxInterval = 250 * 365 * 24 * time.Hour

// ParseInterval reads a duration: a whole number with an optional unit (us, ms, s, min, h, or a longer
// word for one; seconds without one, white space is allowed between), or an ISO 8601 duration such as
// PT5S or P1DT2H. In the latter a month counts 30 days and a year 365. The result is never negative and
// at most 250 years.
func ParseInterval(s string) (time.Duration, error) {
	d, exact := ReadInterval(s)
	if !exact {
		return 0, fmt.Errorf("%w: %q is no time: a whole number with one of the units ms, us, s, min, h, or an ISO 8601 duration such as PT5S is expected", ErrValue, s)
	}
	return d, nil
}

// ReadInterval is [ParseInterval] for what is configured already. Pacemaker ignores a fraction and what follows
// the first letters of a unit, so 1.5s and 1m30s have a value, but not an exact one. It is negative if there is none.
func ReadInterval(s string) (d time.Duration, exact bool) {
	t := strings.ToLower(strings.TrimSpace(s))
	if iso, ok := strings.CutPrefix(t, "p"); ok {
		return readISODuration(iso)
	}
	number, rest := cutNumber(t)
	word := strings.TrimLeft(rest, "0123456789. \t\n")
	for _, u := range intervalUnits {
		if number != "" && strings.HasPrefix(cmp.Or(word, "s"), u.names[0]) {
			return times(number, u.length), word == strings.TrimSpace(rest) && (word == "" || slices.Contains(u.names, word))
		}
	}
	return -1, false
}

// intervalUnits are told apart by their first names, in this order.
var intervalUnits = []struct {
	length time.Duration
	names  []string
}{
	{time.Microsecond, []string{"us", "usec"}},
	{time.Millisecond, []string{"ms", "msec"}},
	{time.Second, []string{"s", "sec", "secs", "second", "seconds"}},
	{time.Minute, []string{"m", "min", "mins", "minute", "minutes"}},
	{time.Hour, []string{"h", "hr", "hrs", "hour", "hours"}},
}

func cutNumber(s string) (number, rest string) {
	rest = strings.TrimLeft(s, "0123456789")
	return s[:len(s)-len(rest)], rest
}

// times multiplies a unit by a string of digits, up to maxInterval.
func times(number string, unit time.Duration) time.Duration {
	n, err := strconv.ParseInt(number, 10, 64)
	if err != nil || time.Duration(n) > maxInterval/unit {
		return maxInterval
	}
	return time.Duration(n) * unit
}

// readISODuration reads what follows the P. As in Pacemaker, the T only turns months into minutes: P30S is 30 seconds.
func readISODuration(t string) (sum time.Duration, exact bool) {
	const day = 24 * time.Hour
	units := map[byte]time.Duration{'y': 365 * day, 'm': 30 * day, 'w': 7 * day, 'd': day, 'h': time.Hour, 's': time.Second}
	for t != "" {
		if t[0] == 't' {
			units['m'], t = time.Minute, t[1:]
			continue
		}
		number, rest := cutNumber(t)
		if number == "" || rest == "" || units[rest[0]] == 0 {
			return -1, false
		}
		sum += min(times(number, units[rest[0]]), maxInterval-sum)
		exact, t = true, rest[1:]
	}
	return sum, exact
}

// CanonicalRole returns today's name of a role (Started, Stopped, Promoted,
// Unpromoted) for it or the old ones Master and Slave in any case; other texts
// come back as they are, with false.
func CanonicalRole(s string) (string, bool) {
	switch strings.ToLower(s) {
	case "started":
		return "Started", true
	case "stopped":
		return "Stopped", true
	case "promoted", "master":
		return "Promoted", true
	case "unpromoted", "slave":
		return "Unpromoted", true
	}
	return s, false
}

// CompareDotted compares dotted version numbers, such as feature sets: -1, 0 or +1.
func CompareDotted(a, b string) int {
	x, y := strings.Split(a, "."), strings.Split(b, ".")
	for i := 0; i < len(x) || i < len(y); i++ {
		var l, r int64
		if i < len(x) {
			l = versionPart(x[i])
		}
		if i < len(y) {
			r = versionPart(y[i])
		}
		if l < r {
			return -1
		}
		if l > r {
			return 1
		}
	}
	return 0
}

// versionPart reads one part of a version; what is no number sorts first.
func versionPart(v string) int64 {
	n, err := strconv.ParseInt(v, 10, 64)
	if err != nil {
		return -1
	}
	return n
}

// BaseID returns the id of a resource without the number of a clone's instance: "db" for "db:1".
func BaseID(id string) string {
	if base, number, _ := strings.CutLast(id, ":"); base != "" && number != "" && strings.Trim(number, "0123456789") == "" {
		return base
	}
	return id
}

// AsID returns a text with a dot for each character that an id may not have.
func AsID(text string) string {
	return strings.Map(func(r rune) rune {
		if r == '-' || r == '_' || r >= '0' && r <= '9' || r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r > 0x7f {
			return r
		}
		return '.'
	}, text)
}
