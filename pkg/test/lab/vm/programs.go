package vm

import (
	"debug/elf"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// addPackages adds the files of Debian packages, but for their documentation, and the
// libraries that their programs need.
func (s *Spec) addPackages(a *archive) error {
	var roots, programs []string
	for _, pkg := range s.Packages {
		root, err := Unpacked(pkg)
		if err != nil {
			return err
		}
		roots = append(roots, root)
		err = filepath.WalkDir(root, func(p string, d fs.DirEntry, err error) error {
			if err != nil {
				return err
			}
			name := strings.TrimPrefix(p, root)
			switch {
			case name == "/usr/share/doc" || name == "/usr/share/man" || name == "/usr/share/locale":
				return fs.SkipDir
			case d.IsDir() && name != "":
				a.dir(name)
			case d.Type()&fs.ModeSymlink != 0:
				target, err := os.Readlink(p)
				a.link(name, target)
				return err
			case d.Type().IsRegular():
				a.file(name, p)
				programs = append(programs, p)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	for _, p := range programs {
		if !isELF(p) {
			continue
		}
		if err := addLibraries(a, p, roots); err != nil {
			return err
		}
	}
	return nil
}

func isELF(file string) bool {
	f, err := os.Open(file)
	if err != nil {
		return false
	}
	defer f.Close()
	b := make([]byte, len(elf.ELFMAG))
	_, err = f.Read(b)
	return err == nil && string(b) == elf.ELFMAG
}

// addPrograms adds the programs of this computer, and busybox for all others.
func (s *Spec) addPrograms(a *archive) error {
	for _, name := range s.Programs {
		file, err := exec.LookPath(name)
		if err != nil {
			return err
		}
		a.file(file, file)
		if err := addLibraries(a, file, nil); err != nil {
			return err
		}
	}
	busybox, err := exec.LookPath("busybox")
	if err != nil {
		return err
	}
	const home = "/usr/bin/busybox"
	a.file(home, busybox)
	a.link("/init", home)
	applets, err := exec.Command(busybox, "--list").Output()
	if err != nil {
		return fmt.Errorf("busybox --list: %w", err)
	}
	for _, name := range strings.Fields(string(applets)) {
		// Scripts name either directory.
		if !a.has("/usr/bin/"+name) && !a.has("/usr/sbin/"+name) {
			a.link("/usr/bin/"+name, home)
			a.link("/usr/sbin/"+name, home)
		}
	}
	return nil
}

// libraryDirs are where the dynamic linker looks, and where systemd has its own.
var libraryDirs = []string{"/lib/x86_64-linux-gnu", "/usr/lib/x86_64-linux-gnu", "/lib64", "/usr/lib64", "/lib", "/usr/lib", "/usr/lib/x86_64-linux-gnu/systemd"}

// addLibraries adds what a program needs to run: the dynamic linker and the shared
// libraries, from the packages at roots or else from this computer, where the linker
// looks for them.
func addLibraries(a *archive, file string, roots []string) error {
	f, err := elf.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()
	for _, p := range f.Progs {
		if p.Type != elf.PT_INTERP {
			continue
		}
		b := make([]byte, p.Filesz)
		if _, err := p.ReadAt(b, 0); err != nil {
			return err
		}
		linker := strings.TrimRight(string(b), "\x00")
		a.file(linker, linker)
	}
	libs, err := f.ImportedLibraries()
	if err != nil {
		return err
	}
	for _, lib := range libs {
		at, found := findLibrary(lib, roots)
		if found == "" {
			return fmt.Errorf("%s needs %s, which is neither here nor in the packages asked for", file, lib)
		}
		if a.libraries[at] {
			continue
		}
		a.libraries[at] = true
		a.file(at, found)
		if err := addLibraries(a, found, roots); err != nil {
			return err
		}
	}
	return nil
}

// findLibrary returns where a library belongs and where it lies now.
func findLibrary(name string, roots []string) (at, found string) {
	for _, root := range append(roots[:len(roots):len(roots)], "") {
		for _, dir := range libraryDirs {
			if at := filepath.Join(dir, name); exists(root + at) {
				return at, root + at
			}
		}
	}
	return "", ""
}

func exists(file string) bool {
	_, err := os.Stat(file)
	return err == nil
}
