package lrm

import (
	"bytes"
	"os"
	"strconv"
	"time"
)

// execPatience bounds the wait for a process that is loading a program, whose disk may be stalled.
const execPatience = 50 * time.Millisecond

// environOf returns the environment of a process, or nil if that has ended. While it executes a new
// program, the kernel shows none, and a search would take it for a stranger.
func environOf(pid int) []byte {
	for end, settled := time.Now().Add(execPatience), 0; ; {
		env, err := readEnviron(pid)
		if err != nil || len(env) > 0 || settled == 2 || time.Now().After(end) {
			return env
		}
		// It may have finished loading since that read, and a wrapper such as env loads the next program at once.
		if p, err := readStat(pid); err == nil && p.loading {
			settled = 0
			time.Sleep(time.Millisecond)
		} else {
			settled++
		}
	}
}

// readEnviron reads an environment of the usual size in one call, which a new program cannot truncate.
func readEnviron(pid int) ([]byte, error) {
	f, err := os.Open("/proc/" + strconv.Itoa(pid) + "/environ")
	if err != nil {
		return nil, err
	}
	defer f.Close()
	env := bytes.NewBuffer(make([]byte, 0, 8<<10))
	_, err = env.ReadFrom(f)
	return env.Bytes(), err
}
