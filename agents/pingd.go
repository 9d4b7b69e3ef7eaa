package agents

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
)

// ErrUsage indicates a command line that is not understood.
var ErrUsage = errors.New("usage: pingd [-V] [-D] [-p PIDFILE] [-a ATTRIBUTE] [-s SET] [-S SECTION] [-d DAMPEN] [-m MULTIPLIER] [-h HOST]…")

// Pingd is what a command line of pingd asks for: a node attribute that says how
// many ping nodes this node reaches. As a line of ha.cf it reads
// "respawn hacluster /usr/lib/heartbeat/pingd -m 100 -d 5s".
type Pingd struct {
	// Multiplier is what each reachable ping node adds (-m, default 1).
	Multiplier int
	// Dampen is how long a value has to stay before it is written (-d, default
	// 0: at once). A number without unit means seconds.
	Dampen time.Duration
	// Attribute is the name (-a, default pingd), Set the set that it is kept in (-s).
	Attribute, Set string
	// Hosts are the ping nodes that count (-h); none means all.
	Hosts []string
}

// ParsePingd reads the arguments of pingd, without the program's name. -D, -V, -p and -S
// are accepted and have no effect.
func ParsePingd(args []string) (Pingd, error) {
	p := Pingd{Multiplier: 1, Attribute: "pingd"}
	long := map[string]byte{
		"value-multiplier": 'm', "attr-dampen": 'd', "attr-name": 'a', "attr-set": 's', "attr-section": 'S',
		"ping-host": 'h', "daemonize": 'D', "pid-file": 'p', "verbose": 'V', "help": '?',
	}
	for len(args) > 0 {
		arg := args[0]
		args = args[1:]
		var opt byte
		value, given := "", false
		switch {
		case arg == "--":
			if len(args) > 0 {
				return p, fmt.Errorf("argument %q: %w", args[0], ErrUsage)
			}
			return p, nil
		case strings.HasPrefix(arg, "--"):
			name, v, ok := strings.Cut(arg[2:], "=")
			o, known := long[name]
			if !known {
				return p, fmt.Errorf("option --%s is not known: %w", name, ErrUsage)
			}
			opt, value, given = o, v, ok
		case len(arg) > 1 && arg[0] == '-':
			opt = arg[1]
			if rest := arg[2:]; rest != "" {
				if opt == 'V' || opt == 'D' {
					args = slices.Insert(slices.Clone(args), 0, "-"+rest)
				} else {
					value, given = rest, true
				}
			}
		default:
			return p, fmt.Errorf("argument %q: %w", arg, ErrUsage)
		}
		switch opt {
		case 'V', 'D':
			continue
		case 'm', 'd', 'a', 's', 'S', 'h', 'p':
		default:
			return p, fmt.Errorf("option %q: %w", arg, ErrUsage)
		}
		if !given {
			if len(args) == 0 {
				return p, fmt.Errorf("option %s needs a value: %w", arg, ErrUsage)
			}
			value, args = args[0], args[1:]
		}
		if err := p.set(opt, value); err != nil {
			return p, err
		}
	}
	return p, nil
}

// set takes one option with its value.
func (p *Pingd) set(opt byte, value string) error {
	if value == "" && opt != 's' {
		return fmt.Errorf("option -%c has an empty value: %w", opt, ErrUsage)
	}
	switch opt {
	case 'm':
		n, err := strconv.Atoi(value)
		if err != nil || n < 1 || n > 1000000 {
			return fmt.Errorf("option -m %q: the multiplier is a whole number from 1 to 1000000", value)
		}
		p.Multiplier = n
	case 'd':
		d, err := cib.ParseInterval(value)
		if err != nil {
			return fmt.Errorf("option -d: %w", err)
		} else if d > 1<<62 { // it is added to the present time
			return fmt.Errorf("option -d %q: the time is too long", value)
		}
		p.Dampen = d
	case 'a':
		p.Attribute = value
	case 's':
		p.Set = value
	case 'h':
		p.Hosts = append(p.Hosts, value)
	}
	return nil
}

// Value returns the attribute's value for the present states of the ping nodes:
// the multiplier for each that is reachable and counts.
func (p *Pingd) Value(reachable map[string]bool) string {
	n := 0
	for name, up := range reachable {
		if up && (len(p.Hosts) == 0 || slices.Contains(p.Hosts, name)) {
			n++
		}
	}
	return strconv.Itoa(n * p.Multiplier)
}
