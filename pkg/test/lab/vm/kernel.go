package vm

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"golang.org/x/sys/unix"
)

// kernelPackage is the package that names the newest kernel for virtual machines.
const kernelPackage = "linux-image-cloud-amd64"

// CacheEnv names the directory that keeps unpacked packages and the program for the
// machines; without it they lie in quorate-vm below the user's cache directory.
const CacheEnv = "QUORATE_VM_CACHE"

// TestEnv in the environment lets tests boot machines, which need a processor for
// minutes. "make lab-vm" sets it.
const TestEnv = "QUORATE_VM"

// kernel is an unpacked kernel.
type kernel struct {
	image   string
	release string // as uname -r says
	modules modules
}

// Need returns an error that wraps [ErrMissing] and names the package when a
// program is missing without which no machine boots. It fetches the kernel if it is
// not here yet.
func Need() error {
	for _, p := range []struct{ program, pkg string }{{"qemu-system-x86_64", "qemu-system-x86"}, {"busybox", "busybox-static"}, {"mkfs.ext4", "e2fsprogs"}} {
		if _, err := exec.LookPath(p.program); err != nil {
			return fmt.Errorf("%s (package %s): %w", p.program, p.pkg, ErrMissing)
		}
	}
	_, err := findKernel()
	return err
}

func cacheDir() (string, error) {
	dir := os.Getenv(CacheEnv)
	if dir == "" {
		base, err := os.UserCacheDir()
		if err != nil {
			return "", err
		}
		dir = filepath.Join(base, "quorate-vm")
	}
	return dir, os.MkdirAll(dir, 0o755)
}

func findKernel() (kernel, error) {
	root, err := Unpacked(kernelPackage)
	if err != nil {
		return kernel{}, err
	}
	images, err := filepath.Glob(filepath.Join(root, "boot", "vmlinuz-*"))
	if err != nil || len(images) != 1 {
		return kernel{}, fmt.Errorf("%s has no single kernel below boot: remove the directory", root)
	}
	k := kernel{image: images[0], release: strings.TrimPrefix(filepath.Base(images[0]), "vmlinuz-")}
	k.modules, err = findModules(filepath.Join(root, "lib", "modules", k.release))
	return k, err
}

// Unpacked returns the directory of the cache in which the files of a Debian package
// lie. What is not there is fetched from the package archive; nothing is installed.
func Unpacked(pkg string) (root string, err error) {
	dir, err := cacheDir()
	if err != nil {
		return "", err
	}
	lock, err := os.Create(filepath.Join(dir, "lock"))
	if err != nil {
		return "", err
	}
	defer lock.Close()
	if err := unix.Flock(int(lock.Fd()), unix.LOCK_EX); err != nil {
		return "", err
	}
	root = filepath.Join(dir, pkg)
	if exists(root) {
		return root, nil
	}
	if err := fetch(pkg, root); err != nil {
		return "", fmt.Errorf("package %s: %w: %w", pkg, ErrMissing, err)
	}
	return root, nil
}

var kernelDependency = regexp.MustCompile(`(?m)^\s*Depends: (linux-image-\S+)`)

// fetch downloads and unpacks a package. The name comes last, so that a half unpacked
// one is not taken for whole.
func fetch(pkg, root string) error {
	part, err := os.MkdirTemp(filepath.Dir(root), "fetch-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(part)
	run := func(name string, args ...string) (string, error) {
		cmd := exec.Command(name, args...)
		cmd.Dir = part
		var errs strings.Builder
		cmd.Stderr = &errs
		out, err := cmd.Output()
		if err != nil {
			return "", fmt.Errorf("%s %s: %w: %s", name, strings.Join(args, " "), err, strings.TrimSpace(errs.String()))
		}
		return string(out), nil
	}
	try := func() error {
		name := pkg
		if pkg == kernelPackage {
			out, err := run("apt-cache", "depends", pkg)
			if err != nil {
				return err
			}
			found := kernelDependency.FindStringSubmatch(out)
			if found == nil {
				return fmt.Errorf("%s names no kernel", pkg)
			}
			name = found[1]
		}
		_, err := run("apt-get", "-o", "APT::Sandbox::User=root", "download", name)
		return err
	}
	if err := try(); err != nil {
		if _, again := run("apt-get", "update", "-qq"); again != nil {
			return errors.Join(err, again)
		}
		if err := try(); err != nil {
			return err
		}
	}
	debs, err := filepath.Glob(filepath.Join(part, "*.deb"))
	if err != nil || len(debs) != 1 {
		return errors.New("the downloaded package is not there")
	}
	if _, err := run("dpkg", "-x", debs[0], "files"); err != nil {
		return err
	}
	return os.Rename(filepath.Join(part, "files"), root)
}
