// Package source reads the document that a command works on: from a file, from
// standard input, from the command line, or from the running cluster.
package source

import (
	"compress/bzip2"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
	"sync/atomic"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// ErrNoCIB tells that a document is well-formed but is no CIB.
var ErrNoCIB = errors.New("the document is not a complete CIB")

// ErrNoFile tells that the file of [Local] is not there.
var ErrNoFile = errors.New("there is no such configuration")

// NotConnected are the words of Pacemaker's tools for ErrNoFile.
const NotConnected = "Could not connect to the CIB: No such device or address"

// Reworded gives ErrNoFile the exit code and words that one command has for it; other
// errors stay as they are.
func Reworded(err error, code int, words string) error {
	var x *cli.Explained
	if errors.Is(err, ErrNoFile) && errors.As(err, &x) {
		return cli.Explain(code, words, x.Why)
	}
	return err
}

// Source says where the document is. The first that is set counts: Text, File,
// Pipe; with none, the file that [Local] names, otherwise the running cluster.
type Source struct {
	// Text is the document itself.
	Text string
	// File is the name of a file, compressed if it ends in .bz2 or .gz; "-"
	// is standard input.
	File string
	// Pipe reads standard input.
	Pipe bool
	// NoHistory tells that a running cluster need not send the operation histories.
	NoHistory bool
}

// Document is what was read.
type Document struct {
	// Root is in today's dialect.
	Root *cib.Element
	// Name is the file's name, or what stands for it in messages.
	Name string
	// Report is that of the upgrade from Heartbeat 2's dialect.
	Report cib.Report
	// Live tells that the document came from the running cluster.
	Live bool
	// Partial tells that it is only what the account may read.
	Partial bool
}

// Load reads the document. Errors are *exitcode.Exit: no input, bad data (with file
// and line), no daemon.
func Load(ctx context.Context, env *cli.Env, s Source) (*Document, error) {
	switch {
	case s.Text != "":
		return parse(strings.NewReader(s.Text), "argument")
	case s.File != "" && s.File != "-":
		return file(s.File)
	case s.Pipe || s.File == "-":
		return parse(env.Stdin, "standard input")
	}
	if path := Local(); path != "" {
		return settled(path, func() (*Document, error) { return readableLocal(env, path) })
	}
	c, err := client.Dial(env.RunDir)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	resp, err := c.Do(ctx, &client.Request{Verb: client.VerbCIB, NoHistory: s.NoHistory})
	if err != nil {
		return nil, err
	}
	root, err := cib.ParseText(resp.XML, "live CIB")
	if err != nil {
		return nil, err
	}
	return &Document{Root: root, Name: "live CIB", Live: true, Partial: resp.Partial}, nil
}

// ReadFile returns the text of a file, decompressed if its name ends in .bz2 or .gz. It
// reads no more than the largest document; see [cib.ReadText].
func ReadFile(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	return read(f, path)
}

func read(r io.Reader, name string) (string, error) {
	if strings.HasSuffix(name, ".bz2") {
		r = bzip2.NewReader(r)
	} else if strings.HasSuffix(name, ".gz") {
		var err error
		if r, err = gzip.NewReader(r); err != nil {
			return "", fmt.Errorf("%s: %w", name, err)
		}
	}
	return cib.ReadText(r, name)
}

// local reads the file of [Local]. A document without a status gets an empty one,
// as with Pacemaker's tools.
func local(env *cli.Env, path string) (*Document, error) {
	doc, err := readLocal(env, path)
	if err == nil && doc.Root.Name == "cib" && doc.Root.First("status") == nil {
		doc.Root = doc.Root.WithChild(cib.New("status"))
	}
	return doc, err
}

// readLocal reads a file; "-" is standard input, and it may be a pipe.
func readLocal(env *cli.Env, path string) (*Document, error) {
	if path == "-" {
		return parse(env.Stdin, "standard input")
	}
	st, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, cli.Explain(exitcode.NoSuchObject, NotConnected, fmt.Errorf("%s: %w; without CIB_file and CIB_shadow the running cluster is asked", path, ErrNoFile))
	}
	if err == nil {
		Frugal(int(st.Size()))
	}
	return file(path)
}

func file(path string) (*Document, error) {
	f, err := os.Open(path)
	if err != nil {
		code := exitcode.NoInput
		if errors.Is(err, fs.ErrPermission) {
			code = exitcode.NoPerm
		}
		return nil, &exitcode.Exit{Code: code, Err: err}
	}
	defer f.Close()
	return parse(f, path)
}

// lastRead is the document that was read last: a command that queries and then
// changes reads the same file twice, and need not hold it twice.
var lastRead atomic.Pointer[cib.Element]

func parse(r io.Reader, name string) (*Document, error) {
	text, err := read(r, name)
	if err != nil {
		return nil, &exitcode.Exit{Code: exitcode.DataErr, Err: err}
	}
	if strings.TrimSpace(text) == "" {
		return nil, exitcode.Errorf(exitcode.DataErr, "%s is empty", name)
	}
	root, err := cib.ParseLike(text, name, lastRead.Load())
	if err != nil {
		return nil, &exitcode.Exit{Code: exitcode.DataErr, Err: err}
	}
	if root.Name != "cib" {
		return nil, &exitcode.Exit{Code: exitcode.DataErr, Err: fmt.Errorf("%s:%d: %w: it starts with <%s>, not with <cib>", name, root.Line, ErrNoCIB, root.Name)}
	}
	lastRead.Store(root)
	up, report, err := cib.Upgrade(root)
	if err != nil {
		return nil, &exitcode.Exit{Code: exitcode.DataErr, Err: fmt.Errorf("%s: %w", name, err)}
	}
	return &Document{Root: up, Name: name, Report: report}, nil
}

// Unchecked is what commands say of a document that names no schema.
const Unchecked = "Schema validation of configuration is disabled (enabling is encouraged and prevents common misconfigurations)"

// Warn tells that nothing checks the document, where it is so, and of states of
// nodes that cannot be read.
func (d *Document) Warn(w io.Writer) {
	if d.Root.Get("validate-with") == "none" {
		fmt.Fprintln(w, Unchecked)
	}
	for _, n := range d.Root.First("status").All("node_state") {
		for _, name := range cib.UnknownStates(n) {
			fmt.Fprintf(w, "warning: line %d: node %s has the unknown value %s=%q, so its state is uncertain\n", n.Line, n.Get("uname"), name, n.Get(name))
		}
	}
}
