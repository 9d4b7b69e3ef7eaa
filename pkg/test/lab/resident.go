package lab

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"os"
	"strings"

	"github.com/quorate/quorate/pkg/sys/procfs"
)

// page is one page of a file, whoever shows it.
type page struct {
	device string
	inode  string
	number uint64
}

// residentSet adds up the memory of processes: what belongs to one of them, and
// each page of a file once, however many of them show it. Daemon and guard are
// the same program, of which there is one copy in memory.
type residentSet struct {
	private int64 // bytes
	shared  map[page]bool
}

func (r *residentSet) bytes() int64 {
	return r.private + int64(len(r.shared)*os.Getpagesize())
}

// add counts a process; one that ends meanwhile counts as far as it was seen.
func (r *residentSet) add(pid int) {
	r.private += int64(procfs.StatusNumber(pid, "RssAnon")) << 10
	maps, err := os.Open(procfs.Dir(pid) + "/maps")
	if err != nil {
		return
	}
	defer maps.Close()
	table, err := os.Open(procfs.Dir(pid) + "/pagemap")
	if err != nil {
		return
	}
	defer table.Close()
	size := uint64(os.Getpagesize())
	for s := bufio.NewScanner(maps); s.Scan(); {
		// 00400000-00ed2000 r-xp 00001000 fe:00 4711 /path, see proc(5)
		f := strings.Fields(s.Text())
		var from, to, offset uint64
		if n, _ := fmt.Sscanf(s.Text(), "%x-%x %s %x", &from, &to, new(string), &offset); n != 4 || len(f) < 5 || f[4] == "0" {
			continue // no file
		}
		entries := make([]byte, (to-from)/size*8)
		if n, _ := table.ReadAt(entries, int64(from/size*8)); n < len(entries) {
			continue
		}
		for i := range (to - from) / size {
			// Bit 63: in memory; bit 61: the file's page, not a copy of its own.
			if e := binary.NativeEndian.Uint64(entries[i*8:]); e>>63&1 == 1 && e>>61&1 == 1 {
				r.shared[page{f[3], f[4], offset/size + i}] = true
			}
		}
	}
}
