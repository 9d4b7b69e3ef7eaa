// Package generated keeps the generated parts of docs/ in agreement with the code. A test
// builds what a file should hold, and fails if the file differs. With the flag -update it
// rewrites the file instead; "make docs" does that for all of them.
package generated

import (
	"flag"
	"os"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "rewrite the generated parts of docs/")

// File checks the whole content of a file.
func File(t *testing.T, path, want string) {
	t.Helper()
	switch {
	case read(t, path) == want:
	case *update:
		if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	default:
		t.Errorf("%s is out of date: run make docs, or this test with -update", strings.TrimLeft(path, "./"))
	}
}

// Table is a Markdown table. Its first row has the titles of the columns.
type Table [][]string

// String leaves out the columns that are empty.
func (tb Table) String() string {
	var b strings.Builder
	for _, row := range slices.Concat(tb[:1], Table{slices.Repeat([]string{"---"}, len(tb[0]))}, tb[1:]) {
		for i, cell := range row {
			if slices.ContainsFunc(tb[1:], func(r []string) bool { return r[i] != "" }) {
				b.WriteString("|" + strings.ReplaceAll(cell, "|", `\|`))
			}
		}
		b.WriteString("|\n")
	}
	return b.String()
}

// Tables checks the first table below each of the given second-level headings of a page.
// The text around the tables is written by hand.
func Tables(t *testing.T, path string, tables map[string]Table) {
	t.Helper()
	sections := strings.Split(read(t, path), "\n## ")
	for heading, table := range tables {
		i := slices.IndexFunc(sections, func(s string) bool { return strings.HasPrefix(s, heading+"\n") })
		if i < 0 {
			t.Fatalf("%s has no section %q", path, heading)
		}
		before, rest, _ := strings.Cut(sections[i], "\n|")
		sections[i] = strings.TrimSpace(before) + "\n\n" + table.String()
		if _, after, ok := strings.Cut(rest, "\n\n"); ok {
			sections[i] += "\n" + after
		}
	}
	File(t, path, strings.Join(sections, "\n## "))
}

// Code puts a name in backquotes, unless it is empty.
func Code(name string) string {
	if name == "" {
		return ""
	}
	return "`" + name + "`"
}

func read(t *testing.T, path string) string {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}
