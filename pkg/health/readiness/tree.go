package readiness

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// shared reports whether a path lies on a file system or behind a link of the cluster, active here or not.
func (c *check) shared(path string) bool {
	holds := func(path string) bool {
		return slices.ContainsFunc(c.resources, func(p *resource) bool {
			dir := cmp.Or(p.directory, p.link)
			return dir != "" && below(path, dir)
		})
	}
	// Links are followed one at a time, because one of the cluster's may be in the middle of a chain.
	for range 16 {
		if !filepath.IsAbs(path) || holds(path) {
			return filepath.IsAbs(path)
		}
		target, err := os.Readlink(path)
		if err != nil {
			break
		}
		if !filepath.IsAbs(target) {
			target = filepath.Join(filepath.Dir(path), target)
		}
		path = target
	}
	real := resolve(path)
	return holds(real) || slices.ContainsFunc(c.resources, func(p *resource) bool {
		return p.directory != "" && below(real, c.mountPoint(p)) || p.link != "" && filepath.IsAbs(p.op.Params["target"]) && below(real, p.op.Params["target"])
	})
}

// uncommented returns a line without its comment. A # within a word, as in a password, begins none.
func uncommented(line string) string {
	line = strings.Join(strings.Fields(line), " ")
	if strings.HasPrefix(line, "#") || strings.HasPrefix(line, ";") || strings.HasPrefix(line, "//") {
		return ""
	}
	line, _, _ = strings.Cut(line, " #")
	return line
}

// directives splits a line into statements, each a name in lower case and its values, in the syntax of any well-known service.
func directives(line string) (out [][]string) {
	for part := range strings.FieldsFuncSeq(strings.ReplaceAll(uncommented(line), "${", "$"), func(r rune) bool { return r == ';' || r == '{' }) {
		if words := strings.FieldsFunc(part, func(r rune) bool { return strings.ContainsRune(` ="'}`, r) }); len(words) > 0 {
			words[0] = strings.TrimSuffix(strings.ToLower(words[0]), ":")
			out = append(out, words)
		}
	}
	return out
}

// tree is a configuration with its includes, as far as it is on this node's own disks.
type tree struct {
	files      []string
	statements []statement
	// partial: some of it is on a file system of the cluster, or has a name that is not known.
	partial bool
}

type statement struct {
	words []string
	// conditional: it is in a section that may not apply.
	conditional bool
}

// readTree differs from [readConfig] in that it gives the same on all nodes, whatever is mounted,
// and knows the includes of all services.
func (c *check) readTree(config string) *tree {
	t := &tree{}
	var sections []bool // whether each open one is in doubt
	var tls bool
	var read func(file string)
	read = func(file string) {
		if c.shared(file) || len(t.files) >= maxFiles {
			t.partial = true
			return
		}
		if slices.Contains(t.files, file) {
			return
		}
		t.files = append(t.files, file)
		for line := range strings.Lines(readText(file)) {
			for _, words := range directives(line) {
				switch name := words[0]; {
				case strings.HasPrefix(name, "<if"):
					sections = append(sections, !tls || len(words) != 2 || words[1] != "mod_ssl.c>" && words[1] != "ssl_module>")
				case name == ".if":
					sections = append(sections, true)
				case strings.HasPrefix(name, "</if"), name == ".endif":
					sections = sections[:max(0, len(sections)-1)]
				case name == "loadmodule":
					tls = tls || slices.Contains(words, "ssl_module")
				}
				t.statements = append(t.statements, statement{words, slices.Contains(sections, true)})
				for _, name := range c.included(t, words, file, config) {
					read(name)
				}
			}
		}
	}
	for _, file := range c.expand(t, config, "*.cfg") {
		read(file)
	}
	return t
}

func (c *check) included(t *tree, words []string, file, config string) []string {
	within, ok := map[string]string{"!includedir": "*.cnf", "include_dir": "*.conf", "conf-dir": "*.conf", "include_if_exists": "*", "include-toplevel": "*", "conf-file": "*"}[words[0]]
	if len(words) < 2 || !ok && !isInclude(words[0]) {
		return nil
	}
	pattern, _, _ := strings.Cut(words[1], ",")
	if strings.ContainsAny(pattern, "$%") {
		t.partial = true
		return nil
	}
	if !filepath.IsAbs(pattern) {
		if ok || strings.HasPrefix(words[0], "!") {
			config = file
		}
		pattern = filepath.Join(filepath.Dir(config), pattern)
	}
	return c.expand(t, pattern, cmp.Or(within, "*"))
}

// expand returns the files of a pattern, or those of a directory that match within.
func (c *check) expand(t *tree, pattern, within string) []string {
	if !filepath.IsAbs(pattern) || c.shared(pattern) {
		t.partial = true
		return nil
	}
	if st, err := os.Stat(pattern); err == nil && st.IsDir() {
		pattern = filepath.Join(pattern, within)
	}
	files, _ := filepath.Glob(pattern)
	// As in a shell, * does not match the hidden files that editors leave.
	return slices.DeleteFunc(files, func(file string) bool {
		return strings.HasPrefix(filepath.Base(file), ".") && !strings.HasPrefix(filepath.Base(pattern), ".")
	})
}
