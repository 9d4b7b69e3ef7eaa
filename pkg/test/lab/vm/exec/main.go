// Command exec runs a static program of this computer in a machine of its own and
// ends with its exit code. It is made for the tests of what needs a kernel to itself:
//
//	CGO_ENABLED=0 go test -exec "go run github.com/quorate/quorate/pkg/test/lab/vm/exec --modules ip_vs --loadable 'ip_vs_*'" ./pkg/lvs/ipvs
//
// The folder testdata comes along, and so do variables whose names begin with QUORATE_.
// QUORATE_IN_VM tells a test that it may use the devices of its machine.
package main

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"os/signal"
	"path/filepath"
	"strings"

	"github.com/spf13/pflag"

	"github.com/quorate/quorate/pkg/test/lab/vm"
)

const home = "/work"

func main() {
	code, err := run(os.Args[1:])
	if err != nil {
		fmt.Fprintln(os.Stderr, "exec:", err)
		os.Exit(max(code, 1))
	}
	os.Exit(code)
}

func run(args []string) (int, error) {
	f := pflag.NewFlagSet("exec", pflag.ContinueOnError)
	f.SetInterspersed(false)
	spec := vm.Spec{Name: "machine", Files: map[string]string{}}
	f.StringSliceVar(&spec.Modules, "modules", nil, "modules of the kernel to load at boot")
	f.StringSliceVar(&spec.Loadable, "loadable", nil, "modules that are loaded when they are wanted")
	f.StringSliceVar(&spec.Programs, "programs", nil, "programs of this computer to copy with their libraries")
	f.StringSliceVar(&spec.Packages, "packages", nil, "packages of Debian whose files the machine has")
	f.IntVar(&spec.Memory, "memory", 256, "megabytes")
	if err := f.Parse(args); err != nil {
		return 2, err
	}
	if f.NArg() == 0 {
		return 2, fmt.Errorf("which program? exec [options] PROGRAM [ARGUMENT…]")
	}
	argv := f.Args()
	inside := filepath.Join(home, filepath.Base(argv[0]))
	spec.Files[inside] = argv[0]
	argv[0] = inside
	err := filepath.WalkDir("testdata", func(p string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() {
			spec.Files[filepath.Join(home, p)] = p
		}
		return err
	})
	if err != nil && !os.IsNotExist(err) {
		return 1, err
	}
	env := []string{"QUORATE_IN_VM=1"}
	for _, e := range os.Environ() {
		if strings.HasPrefix(e, "QUORATE_") {
			env = append(env, e)
		}
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	m, err := vm.Boot(ctx, spec)
	if err != nil {
		return 1, err
	}
	defer m.Close()
	return m.Do(ctx, vm.Command{Argv: argv, Env: env, Dir: home, Stdout: os.Stdout, Stderr: os.Stderr})
}
