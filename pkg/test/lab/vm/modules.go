package vm

import (
	"bytes"
	"debug/elf"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
)

// modules are those of a kernel: by name, where each lies.
type modules struct {
	dir   string
	files map[string]string
}

// module is what a file says about itself.
type module struct {
	file    string
	depends []string
	aliases []string
}

// moduleName gives the one name of a module: files and options spell it with
// hyphens or underscores.
func moduleName(s string) string {
	return strings.ReplaceAll(strings.TrimSuffix(filepath.Base(s), ".ko"), "-", "_")
}

func findModules(dir string) (modules, error) {
	m := modules{dir: dir, files: map[string]string{}}
	err := filepath.WalkDir(dir, func(p string, d fs.DirEntry, err error) error {
		if err == nil && strings.HasSuffix(p, ".ko") {
			m.files[moduleName(p)] = p
		}
		return err
	})
	return m, err
}

// read returns what the section .modinfo of a module says.
func (m modules) read(name string) (module, error) {
	file, ok := m.files[moduleName(name)]
	if !ok {
		return module{}, fmt.Errorf("the kernel has no module %s", name)
	}
	f, err := elf.Open(file)
	if err != nil {
		return module{}, err
	}
	defer f.Close()
	sec := f.Section(".modinfo")
	if sec == nil {
		return module{}, fmt.Errorf("%s has no section .modinfo", file)
	}
	info, err := sec.Data()
	if err != nil {
		return module{}, err
	}
	mod := module{file: file}
	for field := range bytes.SplitSeq(info, []byte{0}) {
		key, value, _ := strings.Cut(string(field), "=")
		switch key {
		case "depends":
			mod.depends = append(mod.depends, strings.FieldsFunc(value, func(r rune) bool { return r == ',' })...)
		case "softdep":
			before, _, _ := strings.Cut(strings.TrimPrefix(value, "pre: "), "post:")
			for _, d := range strings.Fields(before) {
				if m.files[moduleName(d)] != "" { // else it is built in
					mod.depends = append(mod.depends, d)
				}
			}
		case "alias":
			mod.aliases = append(mod.aliases, value)
		}
	}
	return mod, nil
}

// closure returns the modules with all that they need, each after what it needs.
func (m modules) closure(names []string) (out []module, err error) {
	done := map[string]bool{}
	var add func(string) error
	add = func(name string) error {
		if done[moduleName(name)] {
			return nil
		}
		done[moduleName(name)] = true
		mod, err := m.read(name)
		if err != nil {
			return err
		}
		for _, d := range mod.depends {
			if err := add(d); err != nil {
				return fmt.Errorf("%s needs: %w", name, err)
			}
		}
		out = append(out, mod)
		return nil
	}
	for _, n := range names {
		if err := add(n); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// matching returns the names that a pattern such as "ip_vs_*" stands for.
func (m modules) matching(pattern string) ([]string, error) {
	var out []string
	for name := range m.files {
		if ok, err := filepath.Match(moduleName(pattern), name); err != nil {
			return nil, fmt.Errorf("module %s: %w", pattern, err)
		} else if ok {
			out = append(out, name)
		}
	}
	if len(out) == 0 {
		return nil, fmt.Errorf("the kernel has no module %s", pattern)
	}
	slices.Sort(out)
	return out, nil
}

// tables returns the texts by which modprobe finds these modules.
func tables(all []module, at func(module) string) (dep, alias string) {
	where := map[string]string{}
	for _, m := range all {
		where[moduleName(m.file)] = at(m)
	}
	var d, a strings.Builder
	for _, m := range all {
		fmt.Fprintf(&d, "%s:", at(m))
		// modprobe wants all that is needed in this one line, the nearest first.
		for _, need := range needs(all, m) {
			fmt.Fprintf(&d, " %s", where[need])
		}
		d.WriteByte('\n')
		for _, name := range m.aliases {
			fmt.Fprintf(&a, "alias %s %s\n", name, moduleName(m.file))
		}
	}
	return d.String(), a.String()
}

// needs returns the names of what a module needs, directly or not, the last to be
// loaded first.
func needs(all []module, of module) (out []string) {
	wanted := map[string]bool{}
	for _, d := range of.depends {
		wanted[moduleName(d)] = true
	}
	for _, m := range slices.Backward(all) {
		if name := moduleName(m.file); wanted[name] {
			out = append(out, name)
			for _, d := range m.depends {
				wanted[moduleName(d)] = true
			}
		}
	}
	return out
}
