package daemon

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/config/history"
	"github.com/quorate/quorate/pkg/node/nodecore"
	"github.com/quorate/quorate/pkg/sys/boltfile"
	"github.com/quorate/quorate/pkg/sys/bounded"
)

// salvage sets damaged state files aside before they are opened. Whatever else is wrong
// with them is reported when they are.
func salvage(stateDir string, log *slog.Logger) {
	crm := filepath.Join(stateDir, "crm")
	var scratch ccm.Replica
	if os.Getenv(handoverEnv) == "" { // a restart in place has no time to replay twice
		scratch = nodecore.NewState(func() {}, func() {})
	}
	if err := ccm.VerifyStore(stateDir, scratch); errors.Is(err, boltfile.ErrDamaged) {
		offerCopy(filepath.Join(crm, "cib.xml"), log)
		setAside(filepath.Join(stateDir, "cluster.db"), err, "this node rejoins as one with a new disk", log)
	}
	if err := history.Verify(crm); errors.Is(err, boltfile.ErrDamaged) {
		setAside(filepath.Join(crm, "history.db"), err, "this node begins a new history of the configuration", log)
	}
	id := filepath.Join(stateDir, "hb_uuid")
	if b, err := bounded.ReadFile(id, bounded.Config); err == nil && len(b) != 16 {
		setAside(id, fmt.Errorf("the file is damaged (it has %d bytes, not 16)", len(b)), "this node gets a new id", log)
	}
}

// offerCopy makes the newest intact cib.xml a candidate, by removing its digest. It
// counts only if no member has the configuration any more.
func offerCopy(path string, log *slog.Logger) {
	if _, err := cib.LoadFile(path); err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, cib.ErrOwner) {
		setAside(path, err, "the version before it is used, if there is one", log)
		if last, err := cib.LoadFile(path + cib.LastSuffix); err == nil && !last.Edited {
			_ = os.Link(path+cib.LastSuffix, path) // without it the node offers nothing
		}
	}
	_ = os.Remove(path + cib.SigSuffix)
}

// setAside renames a damaged file and says what follows from that.
func setAside(path string, damage error, then string, log *slog.Logger) {
	pruneCopies(path, "damaged")
	kept := unusedName(path, "damaged")
	if err := os.Rename(path, kept); err != nil {
		log.Error(fmt.Sprintf("%s: %v, and it cannot be set aside: %v", path, damage, err))
		return
	}
	log.Error(fmt.Sprintf("%s: %v; it is kept as %s, and %s", path, damage, kept, then))
}

// maxCopies is how many copies of one file with one label are kept.
const maxCopies = 10

// pruneCopies makes room for another PATH.LABEL-TIME. The oldest stays: after a series of
// bad starts it is the one that still holds what was there before them.
func pruneCopies(path, label string) {
	dir, prefix := filepath.Dir(path), filepath.Base(path)+"."+label+"-"
	entries, _ := os.ReadDir(dir) // sorted by name, and so by time
	copies := slices.DeleteFunc(entries, func(e fs.DirEntry) bool { return !strings.HasPrefix(e.Name(), prefix) })
	for i := 1; i <= len(copies)+1-maxCopies; i++ {
		_ = os.Remove(filepath.Join(dir, copies[i].Name()))
	}
}

// unusedName returns PATH.LABEL-TIME, with a number if that exists.
func unusedName(path, label string) string {
	base := path + "." + label + "-" + time.Now().UTC().Format("20060102T150405Z")
	name := base
	for i := 2; ; i++ {
		if _, err := os.Lstat(name); err != nil {
			return name
		}
		name = fmt.Sprintf("%s.%d", base, i)
	}
}

// keepPredecessor keeps the cib.xml found at the start under another name, unless the
// configuration that replaces it is the same or a successor. It may be the last copy.
func keepPredecessor(path string, next *cib.Element, log *slog.Logger) error {
	old, _, err := cib.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil && (!hasResources(old) || cib.Equal(old.First("configuration"), next.First("configuration")) ||
		hasResources(next) && cib.VersionOf(old).Compare(cib.VersionOf(next)) < 0) {
		return nil
	}
	pruneCopies(path, "kept")
	kept := unusedName(path, "kept")
	if err := os.Link(path, kept); err != nil {
		return err
	}
	log.Warn(fmt.Sprintf("%s is not the configuration that this node has now: it is kept as %[2]s; to put it in force: quorate restore %[2]s", path, kept), "component", "cib")
	return nil
}

func hasResources(root *cib.Element) bool {
	resources := root.Path("configuration", "resources")
	return resources != nil && len(resources.Children) > 0
}
