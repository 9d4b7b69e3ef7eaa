package compat

import (
	"fmt"
	"html"
	"strings"
	"time"

	"github.com/spf13/pflag"
)

// HTML is the form of a page for a browser, which some commands have.
const HTML = "html"

// Page is a text as a page for a browser.
type Page struct {
	// Title is the command line by default, Stylesheet (a link) is optional.
	Title, Stylesheet string
	// CGI begins with the header of a CGI program.
	CGI bool
	// Refresh is how often a browser loads it again, 0 for never.
	Refresh time.Duration
	// Style holds rules for the classes; those of Stylesheet win over them.
	Style string
	// Class returns the class of an item by its text, "" for none. It may be nil.
	Class func(item string) string
}

// Flags adds the options for pages to a command.
func (p *Page) Flags(f *pflag.FlagSet) {
	f.BoolVar(&p.CGI, "html-cgi", false, "a page with the header of a CGI program")
	f.StringVar(&p.Title, "html-title", "", "`TITLE` of the page")
	f.StringVar(&p.Stylesheet, "html-stylesheet", "", "link of the page to the stylesheet `URI`")
}

// Render returns a text with headings and items ("* ") as a page.
func (p *Page) Render(text string) string {
	var b strings.Builder
	if p.CGI {
		b.WriteString("Content-Type: text/html\n\n")
	}
	fmt.Fprintf(&b, "<!DOCTYPE html>\n<html lang=\"en\">\n<head>\n<title>%s</title>\n<meta charset=\"utf-8\">\n", html.EscapeString(p.Title))
	if p.Refresh > 0 {
		fmt.Fprintf(&b, "<meta http-equiv=\"refresh\" content=\"%d\">\n", max(p.Refresh/time.Second, 1))
	}
	fmt.Fprintf(&b, "<style>.bold { font-weight: bold }\n%s</style>\n", p.Style)
	if p.Stylesheet != "" {
		fmt.Fprintf(&b, "<link rel=\"stylesheet\" href=\"%s\">\n", html.EscapeString(p.Stylesheet))
	}
	b.WriteString("</head>\n<body>\n")
	depth := 0
	level := func(n int) {
		for ; depth < n; depth++ {
			b.WriteString("<ul>\n")
		}
		for ; depth > n; depth-- {
			b.WriteString("</ul>\n")
		}
	}
	for line := range strings.Lines(text) {
		line = strings.TrimRight(line, "\n")
		plain := strings.TrimLeft(line, " ")
		switch item, is := strings.CutPrefix(plain, "* "); {
		case plain == "":
		case is:
			level((len(line) - len(plain)) / 2)
			fmt.Fprintf(&b, "<li><span%s>%s</span></li>\n", p.class(item), html.EscapeString(strings.ReplaceAll(item, "\t", " ")))
		case line == plain && strings.HasSuffix(plain, ":"):
			level(0)
			fmt.Fprintf(&b, "<h2>%s</h2>\n", html.EscapeString(strings.TrimSuffix(plain, ":")))
		default:
			level(0)
			fmt.Fprintf(&b, "<p class=\"bold\">%s</p>\n", html.EscapeString(plain))
		}
	}
	level(0)
	b.WriteString("</body>\n</html>\n")
	return b.String()
}

// class is the attribute that an item has.
func (p *Page) class(item string) string {
	if p.Class == nil || p.Class(item) == "" {
		return ""
	}
	return fmt.Sprintf(" class=%q", p.Class(item))
}
