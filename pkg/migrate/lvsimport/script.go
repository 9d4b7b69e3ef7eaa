package lvsimport

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"

	"github.com/quorate/quorate/pkg/lvs"
	"github.com/quorate/quorate/pkg/sys/shell"
)

// defaultScriptUser runs the scripts that name no user, if the account exists.
const defaultScriptUser = "keepalived_script"

// command is a script as keepalived runs it: without a shell. Nil is none.
type command struct {
	words []string
	// An empty group is the user's own.
	user, group string
}

// shell returns the command for /bin/sh.
func (c *command) shell() string {
	if c == nil {
		return ""
	}
	var words []string
	if c.user != "root" || c.group != "" {
		group := `"$(id -g ` + shell.Quote(c.user) + `)"`
		if c.group != "" {
			group = shell.Quote(c.group)
		}
		words = []string{"setpriv", "--reuid", shell.Quote(c.user), "--regid", group, "--clear-groups"}
	}
	for _, w := range c.words {
		words = append(words, shell.Quote(w))
	}
	return strings.Join(words, " ")
}

// line returns the command for a notify setting, which needs a full path and cannot have an empty word.
func (c *command) line() string {
	if c.user == "root" && c.group == "" && filepath.IsAbs(c.words[0]) && !slices.Contains(c.words, "") {
		return c.shell()
	}
	return "/bin/sh -c " + lvs.Quote("exec "+c.shell()+` "$@"`) + " notify"
}

// script returns the first argument of a statement, run as the user and group in account.
// It is nil if keepalived would not run it, or if it is a check that needs keepalived; the statement says why.
func (k *keepalived) script(s *statement, account []string, isCheck bool) *command {
	if s.arg(0) == "" {
		s.refuse("it names no program")
		return nil
	}
	words, err := scriptWords(s.written)
	if err != nil {
		s.refuse("%v", err)
		return nil
	}
	if line := strings.Join(words, " "); strings.HasPrefix(line, "<") && strings.Contains(line, "/dev/tcp/") {
		words = []string{"bash", "-c", line} // the one line that keepalived gives to a shell
	}
	c := &command{words: words}
	c.user, c.group = k.account(s, account)
	c.words[0], err = fromRoot(words[0]), k.host.unusable(words[0], k.secure && c.user == "root")
	if !k.host.hasUser(c.user) {
		err = fmt.Errorf("the account %q does not exist (arguments of a script go inside its quotes)", c.user)
	}
	if err != nil && k.host.Own {
		s.remark(Warning, "%v; keepalived disables such a script, so it is left out. To have it, repair it on every node before you import", err)
		return nil
	} else if err != nil {
		s.remark(Warning, "on this machine, %v. keepalived disables such a script, but the import keeps it: repair it on every node, or remove it", err)
	}
	if i := slices.IndexFunc(words[1:], shellOperator().MatchString); i >= 0 {
		s.remark(Warning, "%q is an argument of %s, as under keepalived, which uses no shell; for a shell write /bin/sh -c '...'", words[1+i], words[0])
	}
	lines, fate := scriptLines(words), Warning
	if isCheck {
		fate = Unsafe
	}
	if i := slices.IndexFunc(lines, scriptLine.controlsKeepalived); i >= 0 {
		s.remark(fate, "%s starts or stops keepalived, which moves no address of the cluster. Remove that, and let a tracked script exit with 1 where the address must leave", lines[i].where)
	}
	switch i := slices.IndexFunc(lines, scriptLine.looksForKeepalived); {
	case i < 0:
	case !isCheck:
		s.remark(Warning, "%s looks for keepalived, which will be gone; remove that part", lines[i].where)
	case i == 0 && !separator().MatchString(lines[0].text):
		s.remark(Warning, "the command looks for keepalived and would fail once that is gone, so it is left out")
		return nil
	default:
		s.remark(Unsafe, "%s looks for keepalived and would fail once that is gone, so the script is left out with all else that it tests. To have it, remove that part on every node", lines[i].where)
		return nil
	}
	return c
}

// blockScript is [keepalived.script] for a check, whose block has the script and its user in lines of their own.
func (k *keepalived) blockScript(block *statement, keyword string) *command {
	s := block.one(keyword)
	if len(s.rest()) > 1 {
		s.remark(Warning, "keepalived ignores what follows %s, and so does the import; put a command with its arguments in one pair of quotes", s.arg(0))
	}
	return k.script(s, block.one("user").rest(), true)
}

// account returns who runs a script. An empty group is the user's own.
func (k *keepalived) account(s *statement, named []string) (user, group string) {
	if len(named) == 0 {
		named = k.global("script_user").rest()
	}
	switch {
	case len(named) > 1:
		return named[0], named[1]
	case len(named) == 1:
		return named[0], ""
	case k.host.hasUser(defaultScriptUser):
		return defaultScriptUser, ""
	case !k.host.Own:
		s.remark(Changed, "it runs as root, because this machine has no account %s", defaultScriptUser)
	}
	return "root", ""
}

var shellOperator = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(\|\|?|&&?|;|[12&]?>>?(/.*|&[12])?|<)$`) })

// scriptWords returns the program and arguments of a script as it is written in the file.
// keepalived reads quotes and escapes twice: for the line, and then for the script.
func scriptWords(written string) ([]string, error) {
	words, err := unescapedWords(written)
	if err == nil && len(words) > 0 {
		words, err = unescapedWords(words[0])
	}
	switch all := strings.Join(words, ""); {
	case err != nil:
		return nil, err
	case len(words) == 0 || words[0] == "":
		return nil, errors.New("it names no program")
	case !utf8.ValidString(all) || strings.ContainsFunc(all, func(c rune) bool { return unicode.IsControl(c) && c != '\t' }):
		return nil, errors.New("an escape in it gives a character that is not text; move the command into a file")
	}
	return words, nil
}

// unescapedWords splits at white space outside quotes. Unlike in a shell, a backslash
// also escapes between single quotes.
func unescapedWords(text string) (words []string, err error) {
	var word []byte
	var quote byte
	begun := false
	for text += " "; text != ""; {
		c := text[0]
		switch text = text[1:]; {
		case c == '\\' && len(text) > 1:
			c, text = escaped(text)
			word, begun = append(word, c), true
		case quote != 0 && c == quote:
			quote = 0
		case quote == 0 && (c == '"' || c == '\''):
			quote, begun = c, true
		case quote != 0 || c != ' ' && c != '\t':
			word, begun = append(word, c), true
		case begun:
			words, word, begun = append(words, string(word)), nil, false
		}
	}
	if quote != 0 {
		return nil, errors.New("a quote in the script is not closed, so keepalived ignores it too")
	}
	return words, nil
}

var escapedNumber = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(?:([0-7]{1,3})|x([0-9a-fA-F]{1,2}))`) })

// escaped reads what follows a backslash.
func escaped(text string) (c byte, rest string) {
	if m := escapedNumber().FindStringSubmatch(text); m != nil {
		base := 8
		if m[2] != "" {
			base = 16
		}
		n, _ := strconv.ParseUint(cmp.Or(m[1], m[2]), base, 16)
		return byte(n), text[len(m[0]):]
	}
	if text[0] == 'c' && len(text) > 2 {
		return text[1] & 0x1f, text[2:]
	}
	if i := strings.IndexByte("abEfnrtv", text[0]); i >= 0 {
		return "\a\b\x1b\f\n\r\t\v"[i], text[1:]
	}
	return text[0], text[1:]
}
