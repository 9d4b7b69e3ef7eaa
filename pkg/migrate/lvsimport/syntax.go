package lvsimport

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/sys/bounded"
)

// reader reads the syntax of keepalived.conf: statements, blocks, includes, $parameters
// and @conditions.
type reader struct {
	configID string
	glob     func(pattern string) ([]string, error)
	params   map[string]string
	// open are the blocks that are not closed yet, the whole file first.
	open []*statement
	// last is the statement that an opening brace would belong to.
	last *statement
	// files are being read, the outermost first.
	files   []string
	skipped []Note
	budget  budget
}

const (
	maxDepth = 16
	maxLine  = 1 << 16
)

var (
	definition = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(?s)^\$(\w+)=(.*)$`) })
	parameter  = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`\$\{(?:\w+|_(?:ENV|RANDOM)\s[^{}]*)\}|\$\w+`) })
	condition  = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^@(\^?)(\S*)\s*(.*)$`) })
	// token is a comment, a quoted string, a brace, a word, or a quote that is not closed.
	token = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`[#!].*|"(?:[^"\\]|\\.)*"|'[^']*'|[{}]|(?:\{[\w,]+\}|[^\s\p{Zs}{}"#!])+|"`)
	})
)

func newReader(configID string) *reader {
	r := &reader{configID: configID, budget: newBudget(), params: map[string]string{"_INSTANCE": configID}, open: []*statement{{taken: true}}}
	r.glob = r.budget.glob
	return r
}

// parse returns the statements of a file as the children of one.
func (r *reader) parse(file, text string) (*statement, error) {
	if err := r.readLines(file, text); err != nil {
		return nil, err
	}
	if s := r.open[len(r.open)-1]; len(r.open) > 1 {
		return nil, fmt.Errorf("%s:%d: the block of %s is not closed; add the missing }", s.file, s.line, s.keyword)
	}
	return r.open[0], nil
}

func (r *reader) readLines(file, text string) error {
	r.files = append(r.files, filepath.Clean(file))
	defer func() { r.files = r.files[:len(r.files)-1] }()
	if err := cmp.Or(r.budget.bytes.spend(len(text)), r.budget.words.spend(strings.Count(text, "\n"))); err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	dir, _ := filepath.Abs(filepath.Dir(file))
	lines, refusal := diag.ReadLines(file, text, withoutComment)
	if refusal != nil {
		return diag.Refusal(refusal)
	}
	for i := 0; i < len(lines); i++ {
		n, line := i+1, strings.TrimSpace(lines[i])
		if strings.HasSuffix(line, `\`) && definition().MatchString(line) {
			joined := []byte(line)
			for ; bytes.HasSuffix(joined, []byte(`\`)) && i+1 < len(lines); i++ {
				joined = append(joined[:len(joined)-1], "\n"+strings.TrimSpace(lines[i+1])...)
			}
			line = string(joined)
		}
		r.params["_PWD"] = dir
		if err := r.readLine(file, n, line, 0); err != nil {
			return fmt.Errorf("%s:%d: %w", file, n, err)
		}
	}
	return nil
}

func (r *reader) readLine(file string, n int, line string, depth int) error {
	if depth > maxDepth || len(line) > maxLine {
		return fmt.Errorf("the line is too long, or a $parameter refers to itself; a line may have %d KiB, and parameters nest %d deep", maxLine>>10, maxDepth)
	}
	if line == "" || line[0] == '#' || line[0] == '!' {
		return nil
	}
	if m := condition().FindStringSubmatch(line); m != nil {
		if (m[2] == r.configID) == (m[1] == "^") {
			r.skipped = append(r.skipped, Note{file, n, Dropped, "@" + m[1] + m[2], fmt.Sprintf("the line does not apply to %s (see --config-id)", r.configID)})
			return nil
		}
		line = m[3]
	}
	if m := definition().FindStringSubmatch(line); m != nil {
		r.params[m[1]] = withoutComment(m[2])
		return nil
	}
	expanded, err := r.expand(file, n, line)
	if err != nil {
		return err
	}
	if expanded == line {
		words := split(line)
		if err := r.budget.words.spend(len(words)); err != nil {
			return err
		}
		return r.readWords(file, n, words)
	}
	for part := range strings.SplitSeq(expanded, "\n") {
		if err := r.readLine(file, n, strings.TrimSpace(part), depth+1); err != nil {
			return err
		}
	}
	return nil
}

// expand replaces the parameters in a line once. Each value is paid for before it is copied.
func (r *reader) expand(file string, n int, line string) (expanded string, err error) {
	if !strings.Contains(line, "$") {
		return line, nil
	}
	line = withoutComment(line)
	expanded = parameter().ReplaceAllStringFunc(line, func(use string) string {
		value, ok := r.params[strings.Trim(use, "${}")]
		if !ok && err == nil && strings.HasPrefix(use, "${_") {
			value, ok, err = r.predefined(file, n, use)
		}
		if !ok || err != nil {
			return use
		}
		err = cmp.Or(r.budget.bytes.spend(len(value)), r.budget.words.spend(1+strings.Count(value, "\n")))
		return value
	})
	if err == nil && expanded != line { // the whole line is read again
		err = r.budget.bytes.spend(len(line))
	}
	return expanded, err
}

// predefined returns the value of ${_ENV NAME} and ${_RANDOM MIN MAX}.
func (r *reader) predefined(file string, n int, use string) (value string, ok bool, err error) {
	words := strings.Fields(strings.Trim(use, "${}"))
	var note string
	switch {
	case words[0] == "_ENV" && len(words) == 2:
		if value, ok = os.LookupEnv(words[1]); !ok {
			return "", false, fmt.Errorf("%s is not set; give it the value that keepalived has, as in %[1]s=VALUE quorate import keepalived FILE", words[1])
		}
		note = "it has the value from this command's environment, on every node"
	case words[0] == "_RANDOM":
		if value = "32767"; len(words) > 2 {
			value = words[2]
		}
		note = "it is always " + value
	default:
		return "", false, nil
	}
	if note := (Note{file, n, Changed, use, note}); !slices.Contains(r.skipped, note) {
		r.skipped = append(r.skipped, note)
	}
	return value, true, nil
}

// commentSigns are replaced last, or they would begin a comment.
var commentSigns = strings.NewReplacer("${_HASH}", "#", "${_BANG}", "!")

// split returns the tokens of a line without its comment. Most lines are plain words,
// for which the regular expression is needlessly slow.
func split(line string) []string {
	if !strings.ContainsFunc(line, func(c rune) bool { return c > '~' || c < ' ' && c != '\t' || strings.ContainsRune(`"'#!{}`, c) }) {
		return strings.Fields(line)
	}
	if strings.ContainsAny(line, "#!") {
		line = withoutComment(line)
	}
	return token().FindAllString(line, -1)
}

func withoutComment(text string) string {
	return strings.TrimSpace(token().ReplaceAllStringFunc(text, func(t string) string {
		if strings.IndexAny(t, "#!") == 0 {
			return ""
		}
		return t
	}))
}

func unquote(word string) string {
	if n := len(word); n > 1 && word[0] == word[n-1] && strings.IndexAny(word, `"'`) == 0 {
		return strings.ReplaceAll(word[1:n-1], `\"`, `"`)
	}
	return word
}

func (r *reader) readWords(file string, n int, words []string) error {
	if len(words) == 2 && slices.Contains([]string{"include", "includer", "includem", "includew", "includeb", "includea"}, words[0]) {
		return r.include(file, n, unquote(words[1]))
	}
	var s *statement
	for _, w := range words {
		w = commentSigns.Replace(w)
		switch block := r.open[len(r.open)-1]; {
		case strings.ContainsFunc(w, func(c rune) bool { return c < ' ' && c != '\t' }):
			return fmt.Errorf("%q has a control character; remove that", w)
		case w == `"`:
			return errors.New("a quote is not closed")
		case w == "{" && (r.last == nil || len(r.open) > maxDepth):
			return errors.New("this { follows no keyword, or is nested too deeply")
		case w == "{":
			r.open, r.last, s = append(r.open, r.last), nil, nil
		case w == "}" && len(r.open) == 1:
			return errors.New("this } closes no block; remove it")
		case w == "}":
			r.open, r.last, s = r.open[:len(r.open)-1], nil, nil
		case s == nil:
			s = &statement{file: file, line: n, keyword: unquote(w)}
			block.children, r.last = append(block.children, s), s
		default:
			s.args, s.written = append(s.args, unquote(w)), cmp.Or(s.written, w)
		}
	}
	return nil
}

func (r *reader) include(from string, n int, pattern string) error {
	if !filepath.IsAbs(pattern) {
		pattern = filepath.Join(filepath.Dir(from), pattern)
	}
	files, err := r.glob(pattern)
	if err != nil {
		return fmt.Errorf("include %s: %w", pattern, err)
	}
	if len(files) == 0 {
		r.skipped = append(r.skipped, Note{from, n, Dropped, "include", "no file matches " + pattern})
	}
	for _, file := range files {
		if slices.Contains(r.files, file) || len(r.files) > maxDepth {
			return fmt.Errorf("%s includes itself, or includes are nested more than %d deep; remove one", file, maxDepth)
		}
		if err := r.budget.files.spend(1); err != nil {
			return err
		}
		text, err := readWith(bounded.ReadFile, file)
		if err == nil {
			err = r.readLines(file, text)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
