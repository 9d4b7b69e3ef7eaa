package setup

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/pkg/client/adminapi"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/paths"
)

// formerLabel is in the names of what a removed machine keeps of its time in the cluster.
const formerLabel = "former-"

// stores returns the state directories with which this machine has run, as a node or as an arbiter.
func (o *options) stores() []string {
	return slices.DeleteFunc([]string{paths.State, filepath.Join(paths.State, "arbiter")}, func(dir string) bool {
		_, err := os.Stat(filepath.Join(dir, "cluster.db"))
		return err != nil || o.dir != paths.Config
	})
}

// wasRemoved reports whether this machine knows that it is no member any more.
func (o *options) wasRemoved() bool {
	stores := o.stores()
	return len(stores) > 0 && !slices.ContainsFunc(stores, func(dir string) bool { return !adminapi.WasRemoved(dir) })
}

// startAnew sets up a removed machine like a new one, and keeps its files and state under other names.
func (o *options) startAnew(w *wish, self string, have map[string][]byte) error {
	if runs, _ := o.standing(); runs {
		return exitcode.Errorf(exitcode.Unavailable, "a daemon runs here; stop it before this machine is set up again. Nothing was changed.")
	}
	replaced, kept := []string{"ha.cf", "authkeys"}, map[string][]byte{}
	if w.authkeys == "" { // a new key would not be the cluster's
		if replaced, kept["authkeys"] = replaced[:1], have["authkeys"]; have["authkeys"] == nil {
			return exitcode.Errorf(exitcode.Config, "the cluster's key is not on this machine; give it with --authkey. Nothing was changed.")
		}
	}
	p, err := w.planBeside(kept)
	if err == nil {
		err = p.lists(self)
	}
	if err != nil {
		return err
	}
	label := formerLabel + time.Now().UTC().Format("20060102T150405.000")
	if o.dryRun {
		fmt.Fprintln(o.env.Stdout, "The present files and state would be set aside.")
		return o.put(p)
	}
	for _, name := range replaced {
		path := filepath.Join(o.dir, name)
		if err := os.Rename(path, path+"."+label); err == nil {
			fmt.Fprintf(o.env.Stdout, "The former %s is kept as %s.%s.\n", name, path, label)
		} else if !errors.Is(err, fs.ErrNotExist) {
			return exitcode.Errorf(exitcode.CantCreate, "%w", err)
		}
	}
	if len(o.stores()) > 0 {
		aside := filepath.Join(paths.State, label)
		if err := setStateAside(paths.State, aside); err != nil {
			return exitcode.Errorf(exitcode.CantCreate, "%w; repeat the command with --reset", err)
		}
		fmt.Fprintf(o.env.Stdout, "The former state is kept in %s.\n", aside)
	}
	return o.put(p)
}

// setStateAside moves the entries of a state directory, which may itself be a mount point, into a subdirectory.
func setStateAside(dir, aside string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	if err := os.Mkdir(aside, 0o700); err != nil {
		return err
	}
	// The stores go last, so that an interrupted move can be repeated.
	var first, last []string
	for _, e := range entries {
		switch name := e.Name(); {
		case name == "arbiter", name == "cluster.db", name == adminapi.RemovedFile:
			last = append(last, name)
		case !strings.HasPrefix(name, formerLabel):
			first = append(first, name)
		}
	}
	for _, name := range append(first, last...) {
		if err := os.Rename(filepath.Join(dir, name), filepath.Join(aside, name)); err != nil {
			return err
		}
	}
	return adminapi.MarkAdded(dir)
}
