package probe

import (
	"fmt"
	"regexp"
	"regexp/syntax"
	"time"

	"github.com/dlclark/regexp2/v2"
)

// Pattern is a Perl regular expression for an answer. A nil Pattern matches
// everything.
type Pattern struct {
	text string
	fast *regexp.Regexp
	// full knows what fast does not: looking around and back references.
	full *regexp2.Regexp
}

// maxMatching bounds the search of an expression that goes back and forth.
const maxMatching = time.Second

// Compile reads an expression; "" is nil.
func Compile(text string) (*Pattern, error) {
	if text == "" {
		return nil, nil
	}
	if r, err := compileLinear(text); err == nil {
		return &Pattern{text: text, fast: r}, nil
	}
	r, err := regexp2.Compile(text)
	if err != nil {
		return nil, fmt.Errorf("%q is not a regular expression: %w", text, err)
	}
	r.MatchTimeout = maxMatching
	return &Pattern{text: text, full: r}, nil
}

// compileLinear compiles with Go's engine, giving $ the meaning it has in Perl: it also
// matches before a final newline.
func compileLinear(text string) (*regexp.Regexp, error) {
	tree, err := syntax.Parse(text, syntax.Perl)
	if err != nil {
		return nil, err
	}
	var rewrite func(*syntax.Regexp)
	rewrite = func(r *syntax.Regexp) {
		for _, sub := range r.Sub {
			rewrite(sub)
		}
		if r.Op == syntax.OpEndText && r.Flags&syntax.WasDollar != 0 {
			end, _ := syntax.Parse(`\n?\z`, syntax.Perl)
			*r = *end
		}
	}
	rewrite(tree)
	return regexp.Compile(tree.String())
}

// Match returns nil when the expression is found in the answer, and else what was
// there instead.
func (p *Pattern) Match(answer []byte) error { return p.match(answer, shorten) }

func (p *Pattern) match(answer []byte, quote func([]byte) string) error {
	found := true
	var err error
	switch {
	case p == nil:
	case p.fast != nil:
		found = p.fast.Match(answer)
	default:
		if found, err = p.full.MatchString(string(answer)); err != nil {
			return fmt.Errorf("comparing the answer with %q: %w", p.text, err)
		}
	}
	if found {
		return nil
	}
	return fmt.Errorf("%w: %q is not in %s", ErrAnswer, p.text, quote(answer))
}

// shorten shows the beginning of an answer.
func shorten(b []byte) string {
	const most = 60
	if len(b) > most {
		return fmt.Sprintf("%.*q and %d bytes more", most, b, len(b)-most)
	}
	return fmt.Sprintf("%q", b)
}
