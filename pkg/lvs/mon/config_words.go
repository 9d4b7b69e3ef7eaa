package mon

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// ParseTime reads "1.5h" and the like; a bare number is seconds.
func ParseTime(s string) (time.Duration, error) {
	units := map[string]time.Duration{"": time.Second, "s": time.Second, "m": time.Minute, "h": time.Hour, "d": 24 * time.Hour}
	digits := strings.TrimRight(s, "smhdSMHD")
	n, err := strconv.ParseFloat(digits, 64)
	unit, known := units[strings.ToLower(s[len(digits):])]
	if err != nil || !known || n < 0 || n > 1e6 {
		return 0, fmt.Errorf("%q is no time such as 30s, 5m, 1.5h or 1d", s)
	}
	return time.Duration(n * float64(unit)), nil
}

// split splits a line into words as a shell does: quotes and backslashes keep blanks.
func split(line string) (words []string, err error) {
	var w strings.Builder
	inside, quote := false, rune(0)
	escaped := false
	for _, r := range line {
		switch {
		case escaped:
			w.WriteRune(r)
			escaped = false
		case r == '\\' && quote != '\'':
			escaped, inside = true, true
		case quote != 0:
			if r == quote {
				quote = 0
			} else {
				w.WriteRune(r)
			}
		case r == '"' || r == '\'':
			quote, inside = r, true
		case r == ' ' || r == '\t':
			if inside {
				words = append(words, w.String())
				w.Reset()
				inside = false
			}
		default:
			w.WriteRune(r)
			inside = true
		}
	}
	if quote != 0 {
		return nil, errors.New("a quote is open")
	}
	if inside {
		words = append(words, w.String())
	}
	return words, nil
}
