package realtime

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
)

// neverKilled is the oom_score_adj of a process that the OOM killer passes over.
const neverKilled = -1000

// oomScores are the values of oom_score_adj for this process and for the programs that it starts.
type oomScores struct {
	own, children int
	// mu is held while this process has the score of its children.
	mu sync.Mutex
}

// ProtectFromOOM has the OOM killer pass over this process. Programs that [Start] starts get the
// score that it had before. An error says why the kernel refuses; nothing has changed then.
// It must be called before other goroutines start programs.
func ProtectFromOOM() error { return protect(neverKilled) }

func protect(score int) error {
	process.Lock()
	defer process.Unlock()
	text, err := os.ReadFile("/proc/self/oom_score_adj")
	if err != nil {
		return err
	}
	was, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil {
		return fmt.Errorf("oom_score_adj: %w", err)
	}
	if err := setOOMScore("self", score); err != nil {
		return err
	}
	process.oom.Store(&oomScores{own: score, children: max(was, 0)}) // a negative score was meant for this process too
	if process.spawn == nil {
		process.spawn = newSpawner()
	}
	return nil
}

// Unprotected runs f while this process has the OOM score of its children, for a program that inherits it.
func Unprotected(f func() error) error {
	oom := process.oom.Load()
	if oom == nil {
		return f()
	}
	oom.mu.Lock()
	defer oom.mu.Unlock()
	if err := setOOMScore("self", oom.children); err != nil {
		return err
	}
	defer setOOMScore("self", oom.own) // the kernel has allowed it before
	return f()
}

// unprotect gives a child that has not run yet its OOM score.
func unprotect(pid int) error {
	if oom := process.oom.Load(); oom != nil {
		return setOOMScore(strconv.Itoa(pid), oom.children)
	}
	return nil
}

func setOOMScore(pid string, score int) error {
	return os.WriteFile("/proc/"+pid+"/oom_score_adj", []byte(strconv.Itoa(score)), 0)
}
