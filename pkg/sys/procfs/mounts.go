package procfs

import (
	"os"
	"strings"
)

// Mount is a line of a table of mounts; see proc_pid_mountinfo(5).
type Mount struct {
	// ID and Parent number the mounts, and Device is MAJOR:MINOR.
	ID, Parent, Device string
	// Root is the directory of the file system that is mounted. It keeps the kernel's escapes.
	Root              string
	Dir, Type, Source string
	// Options are those of the mount and of its file system, with commas between.
	Options string
	// Tags say how mounts propagate.
	Tags []string
}

// Mounts returns the mounts of a process, the oldest first. dir is its directory, such as
// /proc/self. It asks no file server.
func Mounts(dir string) ([]Mount, error) {
	table, err := os.ReadFile(dir + "/mountinfo")
	return ParseMounts(string(table)), err
}

var unescape = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\043`, "#", `\134`, `\`)

// ParseMounts reads the text of a file mountinfo.
func ParseMounts(table string) (mounts []Mount) {
	for line := range strings.SplitSeq(table, "\n") {
		left, right, _ := strings.Cut(line, " - ")
		// The kernel does not escape other white space, such as a no-break space.
		if l, r := strings.Split(left, " "), strings.Split(right, " "); len(l) >= 6 && len(r) >= 3 {
			mounts = append(mounts, Mount{ID: l[0], Parent: l[1], Device: l[2], Root: l[3], Dir: unescape.Replace(l[4]),
				Type: r[0], Source: unescape.Replace(r[1]), Options: l[5] + "," + r[2], Tags: l[6:]})
		}
	}
	return mounts
}
