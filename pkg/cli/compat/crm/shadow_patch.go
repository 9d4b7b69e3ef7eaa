package crm

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
)

// printPatch writes a patch for people, as Pacemaker's logs have them: "++" is new,
// "--" gone, "+ " changed and "+~" moved.
func printPatch(w io.Writer, before, after, patch *cib.Element) {
	if a, b := cib.VersionOf(before), cib.VersionOf(after); a.Compare(b) != 0 {
		fmt.Fprintf(w, "Diff: --- %s 2\nDiff: +++ %s (null)\n", a, b)
	}
	for _, c := range patch.All("change") {
		switch path := c.Get("path"); c.Get("operation") {
		case "delete":
			fmt.Fprintf(w, "-- %s\n", path)
		case "move":
			fmt.Fprintf(w, "+~ %s moved to offset %s\n", path, c.Get("position"))
		case "modify":
			printAttrs(w, path, c.First("change-list").All("change-attr"))
		case "create":
			printNew(w, path, c.Children[0])
		}
	}
}

func printAttrs(w io.Writer, path string, changes []*cib.Element) {
	var set, unset []string
	for _, a := range changes {
		if a.Get("operation") == "set" {
			set = append(set, "@"+a.Get("name")+"="+a.Get("value"))
		} else {
			unset = append(unset, "@"+a.Get("name"))
		}
	}
	if len(set) > 0 {
		fmt.Fprintf(w, "+  %s:  %s\n", path, strings.Join(set, ", "))
	}
	if len(unset) > 0 {
		fmt.Fprintf(w, "-- %s:  %s\n", path, strings.Join(unset, ", "))
	}
}

func printNew(w io.Writer, path string, e *cib.Element) {
	head := cib.Print(e.WithChildren())
	fmt.Fprintf(w, "++ %s:  %s", path, head)
	for _, line := range slices.Collect(bytes.Lines(cib.Print(e)))[bytes.Count(head, []byte("\n")):] {
		fmt.Fprintf(w, "++ %*s   %s", len(path), "", line)
	}
}
