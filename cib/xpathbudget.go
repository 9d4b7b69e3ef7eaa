package cib

import "fmt"

// The work that the XPath of an account may cause, in visits of nodes. Nested predicates would
// otherwise keep the daemon busy for hours.
const (
	visitsAtLeast    = 200_000
	visitsPerElement = 30
	bytesPerVisit    = 64
	maxAccountXPath  = 8 << 10
)

// xbudget is how many visits an evaluation has left; nil is no limit.
type xbudget int

// overdrawn is the panic that ends an evaluation.
type overdrawn struct{}

func (b *xbudget) spend(visits int) {
	if b == nil {
		return
	}
	if *b -= xbudget(visits); *b < 0 {
		panic(overdrawn{})
	}
}

// affordable refuses an XPath whose evaluation takes more than a few passes over a document.
func affordable(root *Element, xpath string) (err error) {
	tooMuch := fmt.Errorf("%w: the XPath is too long or takes too much work; name the element by its id", ErrUsage)
	if len(xpath) > maxAccountXPath {
		return tooMuch
	}
	defer func() {
		switch p := recover(); p {
		case nil:
		case overdrawn{}:
			err = tooMuch
		default:
			panic(p)
		}
	}()
	budget := xbudget(visitsAtLeast)
	root.Walk(func(*Element) bool { budget += visitsPerElement; return true })
	_, err = find(root, xpath, &budget)
	return err
}
