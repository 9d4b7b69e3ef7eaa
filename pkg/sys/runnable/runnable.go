// Package runnable finds out why a program cannot be run, without running it.
package runnable

import (
	"bytes"
	"debug/elf"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// The words for a script with the line ends of Windows.
const (
	CRLFCause  = "its first line ends in a carriage return (CRLF)"
	CRLFRemedy = "convert its line ends, as with dos2unix"
)

// Needs is what an executable file needs in turn.
type Needs struct {
	// Interpreter is that of a script, ViaEnv the one that env is to find, and Loader the dynamic loader of a binary.
	Interpreter, ViaEnv, Loader string
	Empty                       bool
	// CRLF: a carriage return in the first line keeps the script from starting.
	CRLF bool
}

// Read looks into a file. One that cannot be read needs nothing.
func Read(file string) Needs {
	if st, err := os.Stat(file); err != nil || !st.Mode().IsRegular() {
		return Needs{}
	}
	f, err := os.Open(file)
	if err != nil {
		return Needs{}
	}
	defer f.Close()
	head := make([]byte, 256)
	n, err := f.Read(head)
	needs := Needs{Empty: err == io.EOF, Loader: loaderOf(f)}
	needs.Interpreter, needs.ViaEnv = interpreterOf(string(head[:n]))
	// After an option, the carriage return is harmless to some interpreters, such as Perl, but not to a shell.
	line, _, _ := bytes.Cut(head[:n], []byte("\n"))
	needs.CRLF = strings.HasSuffix(needs.Interpreter+needs.ViaEnv, "\r") ||
		bytes.HasSuffix(line, []byte("\r")) && slices.Contains([]string{"sh", "bash", "dash"}, filepath.Base(needs.Interpreter))
	return needs
}

// Check returns why this process could not run a file with an environment, or nil if it sees no reason.
func Check(file string, env ...string) error {
	var searchPath string
	for _, variable := range env {
		if value, ok := strings.CutPrefix(variable, "PATH="); ok {
			searchPath = value
		}
	}
	file, err := Find(file, searchPath)
	if err != nil {
		return err
	}
	needs := Read(file)
	switch {
	case needs.Empty:
		return fmt.Errorf("%s is an empty file; install it again", file)
	case needs.CRLF:
		return fmt.Errorf("%s cannot be run: %s; %s", file, CRLFCause, CRLFRemedy)
	}
	for _, name := range []string{needs.Interpreter, needs.ViaEnv, needs.Loader} {
		if name == "" {
			continue
		}
		if _, err := Find(name, searchPath); err != nil {
			return fmt.Errorf("%s cannot be run: its interpreter %q is missing or not executable; install it", file, name)
		}
	}
	return nil
}

// Find returns the executable file of a program. A name without a slash is looked for in searchPath.
func Find(name, searchPath string) (string, error) {
	files := []string{name}
	if !strings.Contains(name, "/") {
		files = nil
		for dir := range strings.SplitSeq(searchPath, ":") {
			files = append(files, filepath.Join(dir, name))
		}
	}
	err := fmt.Errorf("the program %s is not installed", name)
	for _, file := range files {
		if st, e := os.Stat(file); e == nil && !st.IsDir() {
			if unix.Access(file, unix.X_OK) == nil {
				return file, nil
			}
			err = fmt.Errorf("the program %s is not executable", file)
			if st.Mode()&0o111 != 0 && os.Geteuid() == 0 {
				err = fmt.Errorf("the program %s is on a file system that is mounted noexec", file)
			}
		}
	}
	return "", err
}

// interpreterOf returns the program that a script names in its first line, and the one that env is to find.
func interpreterOf(head string) (program, viaEnv string) {
	line, _, _ := strings.Cut(head, "\n")
	line, script := strings.CutPrefix(line, "#!")
	words := strings.FieldsFunc(line, func(r rune) bool { return r == ' ' || r == '\t' }) // to the kernel, a carriage return is a letter
	if !script || len(words) == 0 {
		return "", ""
	}
	if filepath.Base(words[0]) == "env" && len(words) == 2 && !strings.HasPrefix(words[1], "-") {
		return words[0], words[1]
	}
	return words[0], ""
}

// loaderOf returns the dynamic loader of a binary, or "".
func loaderOf(file io.ReaderAt) string {
	if binary, err := elf.NewFile(file); err == nil {
		for _, p := range binary.Progs {
			if p.Type == elf.PT_INTERP {
				name, _ := io.ReadAll(io.LimitReader(p.Open(), 256))
				return string(bytes.TrimRight(name, "\x00"))
			}
		}
	}
	return ""
}
