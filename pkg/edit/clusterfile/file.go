// Package clusterfile reads and writes the cluster file: a whole cluster in YAML.
//
// [Parse] checks the text against the table of keys. [File.Build] makes a configuration of it by the
// steps of package edit. [Export] goes the other way: it uses the short form of an object only where
// building that gives the object back, and else the general form, which can say whatever XML can.
package clusterfile

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/postgres/definition"
)

// File is a cluster file whose keys are all known and whose values have the right form.
// The keys are sorted, because their order means nothing in YAML.
type File struct {
	Name string
	// Installed, if set, finds the version for a new database that names none.
	Installed func(live *cib.Element, s definition.Spec) (int, error)
	top       *value
}

// Parse reads a file. The error is [diag.Errors].
func Parse(name string, text []byte) (*File, error) {
	p := &problems{file: name}
	top := readYAML(text, p)
	if top != nil {
		fileShape().check(top, "the file", p)
	}
	if err := p.err(); err != nil {
		return nil, err
	}
	top.walk(normalize)
	return &File{Name: name, top: top}, nil
}

// problems collects the errors of one file.
type problems struct {
	file string
	list []diag.Diagnostic
}

func (p *problems) add(line int, remedy, format string, a ...any) {
	if d := diag.New(p.file, line, diag.Error, remedy, fmt.Sprintf(format, a...)); !slices.Contains(p.list, d) { // an anchor may be used many times
		p.list = append(p.list, d)
	}
}

func (p *problems) err() error {
	diag.Sort(p.list)
	return diag.Refusal(p.list)
}
