package pengine

import (
	"math"
	"strconv"
	"strings"

	"github.com/quorate/quorate/cib"
)

// Score arithmetic saturates at infinity, and minus infinity wins.
func addScores(a, b Score) Score {
	switch {
	case a <= -Infinity || b <= -Infinity:
		return -Infinity
	case a >= Infinity || b >= Infinity:
		return Infinity
	}
	s := a + b
	if s > Infinity {
		return Infinity
	}
	if s < -Infinity {
		return -Infinity
	}
	return s
}

// parseScore reads a score; the colour names are those of node health.
func parseScore(s string) Score {
	switch s {
	case "":
		return 0
	case "INFINITY", "+INFINITY":
		return Infinity
	case "-INFINITY":
		return -Infinity
	case "red":
		return -Infinity
	case "yellow", "green":
		return 0
	}
	return clampScore(parseInt(s))
}

func clampScore(v int64) Score {
	if v > int64(Infinity) {
		return Infinity
	}
	if v < -int64(Infinity) {
		return -Infinity
	}
	return Score(v)
}

// parseInt reads the leading integer of s as strtoll does; 0 without one.
func parseInt(s string) int64 {
	s = strings.TrimLeft(s, " \t\n")
	i := 0
	if i < len(s) && (s[i] == '-' || s[i] == '+') {
		i++
	}
	for i < len(s) && s[i] >= '0' && s[i] <= '9' {
		i++
	}
	v, err := strconv.ParseInt(s[:i], 10, 64)
	if err != nil && i > 1 {
		if s[0] == '-' {
			return -1 << 62
		}
		if len(s[:i]) > 18 {
			return 1 << 62
		}
	}
	return v
}

// String writes a score as the tools do.
func (s Score) String() string {
	switch {
	case s >= Infinity:
		return "INFINITY"
	case s <= -Infinity:
		return "-INFINITY"
	}
	return strconv.Itoa(int(s))
}

// isTrue reads a boolean as the CIB writes it.
func isTrue(s string) bool {
	b, _ := parseBool(s)
	return b
}

func parseBool(s string) (value, ok bool) {
	switch strings.ToLower(s) {
	case "true", "on", "yes", "y", "1":
		return true, true
	case "false", "off", "no", "n", "0":
		return false, true
	}
	return false, false
}

// parseSpan reads a time in milliseconds; -1 when it cannot be read.
func parseSpan(s string) int64 {
	d, _ := cib.ReadInterval(s) // the configuration check reports what is not exact
	if d < 0 {
		return -1
	}
	return d.Milliseconds()
}

// parseDelay reads a timeout or a delay, which agents expect to fit into 32 bits.
func parseDelay(s string) int64 { return min(parseSpan(s), math.MaxInt32) }
