// Package lazyre has regular expressions that are compiled when they are first used.
// What a package compiles when the program begins is paid by every command, of which
// most use none of it.
package lazyre

import (
	"regexp"
	"sync"
)

// Pattern is a regular expression, meant for a variable of a package. Get panics if
// Expr is none. It is safe for concurrent use and must not be copied.
type Pattern struct {
	Expr string

	once sync.Once
	rx   *regexp.Regexp
}

// Get returns the compiled expression.
func (p *Pattern) Get() *regexp.Regexp {
	p.once.Do(func() { p.rx = regexp.MustCompile(p.Expr) })
	return p.rx
}
