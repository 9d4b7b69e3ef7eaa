package cibadmin

import (
	"context"
	"encoding/xml"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/source"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// broken says what is wrong with XML that cannot be read. Debian's command goes on with
// what it can make out of it; here nothing is changed by that. But where the edit of a
// file would be refused for another reason as well, that one is told, as there.
func (f *flags) broken(ctx context.Context, env *cli.Env, op cib.Op, err error) error {
	if f.text == "" || f.noText || source.Local() == "" {
		return err
	}
	if op.XML = legible(f.text); op.XML == nil {
		return err
	}
	root, unread := load(ctx, env)
	if unread != nil {
		return unread
	}
	if _, refused := cib.ApplyToFile(root, op); refused != nil {
		source.ListRefused(env, refused)
		refused = failed(refused)
		return exitcode.Errorf(exitcode.Of(refused), "%s\n%w", env.Words(refused), err)
	}
	return err
}

// legible is the element that a text begins with, as far as it goes, or nil.
func legible(text string) *cib.Element {
	for _, end := range []string{"", "/>", `"/>`} {
		if e := begun(text + end); e != nil {
			return e
		}
	}
	return nil
}

// begun reads the first element of a text that may end too early.
func begun(text string) *cib.Element {
	d := xml.NewDecoder(strings.NewReader(text))
	d.Strict = false
	var open []*cib.Element
	var root *cib.Element
	for {
		token, err := d.RawToken()
		if err != nil {
			return root
		}
		switch t := token.(type) {
		case xml.StartElement:
			e := cib.New(t.Name.Local)
			for _, a := range t.Attr {
				e = e.WithAttr(a.Name.Local, a.Value)
			}
			if root == nil {
				root = e
			} else {
				parent := open[len(open)-1]
				parent.Children = append(parent.Children, e)
			}
			open = append(open, e)
		case xml.EndElement:
			if len(open) < 2 {
				return root
			}
			open = open[:len(open)-1]
		}
	}
}
