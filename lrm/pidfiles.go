package lrm

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"
)

// pidFilesOf returns the pid files that name some processes which a start has launched, by [procStat.identity].
// It looks only where the script itself is likely to have written, because another directory may be a mount that hangs.
func (l *LRM) pidFilesOf(op *Op, launched []procStat) map[string]string {
	if len(launched) == 0 {
		return nil
	}
	var candidates []string
	for name, value := range op.Params {
		if strings.Contains(strings.ToLower(name), "pid") && filepath.IsAbs(value) {
			candidates = append(candidates, value)
		}
	}
	slices.Sort(candidates)
	dirs := []string{pidDir, l.cfg.RunDir, filepath.Join(pidDir, filepath.Base(op.Type))}
	for _, p := range launched {
		dirs = append(dirs, filepath.Join(pidDir, filepath.Base(p.name)))
	}
	for _, dir := range dirs {
		found, _ := filepath.Glob(filepath.Join(dir, "*.pid")) // a name that is no pattern finds nothing
		candidates = append(candidates, found...)
	}
	files := map[string]string{}
	for _, file := range slices.Backward(candidates) {
		pid := pidIn(file)
		if i := slices.IndexFunc(launched, func(p procStat) bool { return p.pid == pid }); i >= 0 {
			files[launched[i].identity()] = file
		}
	}
	return files
}

// lostItsPidFile reports whether the pid file that named a process after the start no longer does.
// Its script cannot find it then, whereas a daemon that others share keeps its file.
func lostItsPidFile(op *Op, p procStat) bool {
	file, known := op.PidFiles[p.identity()]
	return known && pidIn(file) != p.pid
}

// withSuccessors returns a copy of an operation in which a process counts as launched if it has replaced
// a launched one in its pid file, as after a binary upgrade of nginx. It is no orphan of a crash.
func withSuccessors(op Op, all []procStat) Op {
	files := maps.Clone(op.PidFiles)
	for _, file := range op.PidFiles {
		pid := pidIn(file)
		if i := slices.IndexFunc(all, func(p procStat) bool { return p.pid == pid }); i >= 0 && files[all[i].identity()] == "" {
			files[all[i].identity()] = file
			op.Launched = append(slices.Clip(op.Launched), all[i].identity())
		}
	}
	op.PidFiles = files
	return op
}
