package compat

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/version"
)

// Forms of the output.
const (
	Text = "text"
	XML  = "xml"
	JSON = "json"
	None = "none"
)

// Tool is one call of a command. It is not safe for concurrent use.
type Tool struct {
	// Env is what the command sees of the world.
	Env *cli.Env
	// Name is the command's.
	Name string
	// Format is the form of the output, To the file it goes to ("-" is standard
	// output).
	Format, To string
	// Fancy, Quiet and Verbose are options that most commands have.
	Fancy, Quiet bool
	Verbose      int

	// Formats are the forms of text that the command has beside Text.
	Formats []string
	// Unnamed leaves the name of the command out of its errors.
	Unnamed bool
	// Schemaless tells that the schema api-result has no elements for this command. Its
	// XML holds its text then, as the output of a <command>; JSON has the elements.
	Schemaless bool

	// Page makes a page of the text in the form HTML, if it is not nil.
	Page *Page

	version bool
	argv    []string
	text    bytes.Buffer
	body    []*cib.Element
	said    []string
	title   string // of a list that has no item yet
}

// Command makes a cobra command that runs as a tool. The command has the options
// of the output, -V and -$; run adds to the tool what there is to tell. An error of
// run ends the command with its exit code; its text goes behind the name.
func Command(env *cli.Env, name, use, short, long string, run func(ctx context.Context, t *Tool, args []string) error) (*cobra.Command, *Tool) {
	t := &Tool{Env: env, Name: name, Format: Text, To: "-"}
	c := &cobra.Command{
		Use: use, Short: short, Long: long,
		Args: cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			env.Verbose = t.Verbose > 0
			if err := t.begin(); err != nil {
				return err
			}
			if t.version {
				t.Printf("%s\n", cli.Version())
				t.Add(cib.New("version", "program", "Quorate", "version", version.Version, "author", "The Quorate authors", "build", version.Version, "features", version.Features))
				return t.end(nil)
			}
			ctx := cmd.Context()
			if ctx == nil {
				ctx = context.Background()
			}
			return t.end(run(ctx, t, args))
		},
	}
	f := c.Flags()
	f.SortFlags = false
	t.flags(f)
	f.BoolVar(&t.Fancy, "text-fancy", false, "text with headings")
	f.CountVarP(&t.Verbose, "verbose", "V", "say more")
	f.BoolVarP(&t.version, "version", "$", false, "print the version")
	return c, t
}

// flags adds the options that choose form and place of the output.
func (t *Tool) flags(f *pflag.FlagSet) {
	f.StringVar(&t.Format, "output-as", Text, "`FORM` of the output: text, xml, json or none")
	f.StringVar(&t.To, "output-to", "-", "write the output to this `FILE`")
}

// begin refuses an output that cannot be made, before the command has changed anything.
func (t *Tool) begin() error {
	t.argv = commandLine(t.Name)
	if !slices.Contains(append(t.Formats, Text, XML, JSON, None), t.Format) && (t.Format != HTML || t.Page == nil) {
		return exitcode.Errorf(exitcode.Error, "%s: Error creating output format %s: Unknown output format", t.Name, t.Format)
	}
	if t.To = cmp.Or(t.To, "-"); t.To == "-" {
		return nil
	}
	err := unix.Access(t.To, unix.W_OK)
	if errors.Is(err, fs.ErrNotExist) {
		err = unix.Access(filepath.Dir(t.To), unix.W_OK)
	}
	if err != nil {
		return exitcode.Errorf(exitcode.Error, "%s: Error creating output format %s: %s: %w", t.Name, t.Format, t.To, err)
	}
	return nil
}

// commandLine returns the arguments of the process, the command's name first.
func commandLine(name string) []string {
	for i, a := range os.Args {
		if filepath.Base(a) == name {
			return append([]string{a}, os.Args[i+1:]...)
		}
	}
	return []string{name}
}

// request is the command line as the XML form repeats it.
func (t *Tool) request() string {
	out := slices.Clone(t.argv)
	for i, a := range out {
		if strings.Contains(a, " ") {
			out[i] = "'" + strings.ReplaceAll(a, "'", `\'`) + "'"
		}
	}
	return strings.Join(out, " ")
}

// Structured tells whether text is not wanted.
func (t *Tool) Structured() bool { return t.Format == XML || t.Format == JSON }

// Printf adds text; the other forms do not have it.
func (t *Tool) Printf(format string, a ...any) { fmt.Fprintf(&t.text, format, a...) }

// Infof adds text that --quiet leaves out.
func (t *Tool) Infof(format string, a ...any) {
	if !t.Quiet {
		t.Printf(format, a...)
	}
}

// List begins a list, whose title --text-fancy shows before its first item.
func (t *Tool) List(title string) { t.title = title }

// Item adds a line of a list; --text-fancy shows its label, if it has one.
func (t *Tool) Item(label, format string, a ...any) {
	if t.Fancy {
		if t.title != "" {
			t.Printf("%s:\n", t.title)
		}
		if label != "" {
			label += ": "
		}
		t.title = ""
		t.Printf("  * %s", label)
	}
	t.Printf(format+"\n", a...)
}

// Text is where the text goes.
func (t *Tool) Text() io.Writer { return &t.text }

// Add adds elements of the XML form.
func (t *Tool) Add(e ...*cib.Element) { t.body = append(t.body, e...) }

// Say tells something beside the result: on standard error, or among the errors
// of the XML form.
func (t *Tool) Say(format string, a ...any) { t.said = append(t.said, fmt.Sprintf(format, a...)) }

// Flush writes the text gathered so far, for commands that take their time.
func (t *Tool) Flush() {
	if t.Format == Text && t.To == "-" {
		_, _ = t.text.WriteTo(t.Env.Stdout)
	}
}

// Take returns all that was gathered, in the form that is wanted, as the result of a
// call that ends with err, and begins anew. Beside text, what was said goes to
// standard error.
func (t *Tool) Take(err error) []byte {
	text, body, said, code := t.text.String(), t.body, t.said, exitcode.Of(err)
	t.text.Reset()
	t.body, t.said = nil, nil
	switch {
	case err == nil || err.Error() == "":
	case t.Unnamed:
		said = append(said, t.Env.Words(err))
	default:
		said = append(said, t.Name+": "+t.Env.Words(err))
	}
	if t.Schemaless && (t.Format == XML || len(body) == 0) {
		body = CommandOutput(code, text, "")
	}
	switch t.Format {
	case None:
		return nil
	case XML:
		return cib.Print(Document(t.request(), body, code, said))
	case JSON:
		var b bytes.Buffer
		_ = WriteJSON(&b, Document(t.request(), body, code, said)) // strings into memory
		return b.Bytes()
	case HTML:
		t.Page.Title = cmp.Or(t.Page.Title, t.request())
		text = t.Page.Render(text)
	}
	for _, s := range said {
		fmt.Fprintln(t.Env.Stderr, s)
	}
	return []byte(text)
}

// end writes the result.
func (t *Tool) end(err error) error {
	var werr error
	if out := t.Take(err); t.To != "-" {
		werr = os.WriteFile(t.To, out, 0o666)
	} else if len(out) > 0 {
		_, werr = t.Env.Stdout.Write(out)
	}
	switch {
	case werr != nil:
		return exitcode.Errorf(exitcode.IOErr, "%s: %w", t.Name, werr)
	case err != nil:
		return &exitcode.Exit{Code: exitcode.Of(err)} // it is said already
	}
	return nil
}
