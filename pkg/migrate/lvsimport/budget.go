package lvsimport

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/quorate/quorate/pkg/sys/bounded"
)

// budget is what is left for one keepalived.conf with all that it includes and expands.
// A limit for each file would not do: ten files that include the next ten times are small.
type budget struct{ bytes, words, files, names allowance }

type allowance struct {
	used, limit int
	unit        string
}

func newBudget() budget {
	return budget{
		bytes: allowance{limit: bounded.Config, unit: "bytes"},
		words: allowance{limit: 400_000, unit: "lines and words"},
		files: allowance{limit: 10_000, unit: "included files"},
		names: allowance{limit: 100_000, unit: "file names to search"},
	}
}

func (a *allowance) spend(n int) error {
	if a.used += n; a.used > a.limit {
		return fmt.Errorf("the configuration is %w: with its includes and $parameters it has more than %d %s; look for one that multiplies, or import it in parts", bounded.ErrTooLarge, a.limit, a.unit)
	}
	return nil
}

// glob is filepath.Glob within the budget, for /*/*/*/*/*/* would search the whole machine.
func (b *budget) glob(pattern string) (found []string, err error) {
	if _, err := filepath.Match(pattern, ""); err != nil {
		return nil, err
	}
	found = []string{"."}
	if filepath.IsAbs(pattern) {
		found[0] = "/"
	}
	for part := range strings.SplitSeq(pattern, "/") {
		var next []string
		for _, dir := range found {
			names, err := b.matches(dir, part)
			if err != nil {
				return nil, err
			}
			for _, name := range names {
				next = append(next, strings.TrimSuffix(dir, "/")+"/"+name)
			}
		}
		found = next
	}
	found = slices.DeleteFunc(found, func(file string) bool { _, err := os.Lstat(file); return err != nil })
	for i, file := range found {
		if !strings.Contains(file, "..") { // after a link, Clean would give .. another meaning
			found[i] = filepath.Clean(file)
		}
	}
	return found, nil
}

// matches returns the names in a directory that one part of a pattern may stand for.
func (b *budget) matches(dir, part string) ([]string, error) {
	if err := b.names.spend(1); err != nil || !strings.ContainsAny(part, `*?[\`) {
		return []string{part}, err
	}
	d, err := os.OpenFile(dir, os.O_RDONLY|syscall.O_DIRECTORY, 0)
	if err != nil {
		return nil, nil // as for the shell, what cannot be listed holds no match
	}
	defer d.Close()
	var names []string
	for err == nil {
		var more []string
		more, err = d.Readdirnames(1024)
		if err := b.names.spend(len(more)); err != nil {
			return nil, err
		}
		names = append(names, slices.DeleteFunc(more, func(name string) bool { ok, _ := filepath.Match(part, name); return !ok })...)
	}
	slices.Sort(names)
	return names, nil
}
