package agents

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// A device is free only when its last mount has gone. Sandboxed units, containers and "unshare -m"
// have copies of a mount that its unmount does not reach, so each mount namespace is visited.

// holder is a namespace that has mounts of a device.
type holder struct {
	namespace
	// mounts are those, and all that is mounted on them, in the order of their unmount.
	mounts []mount
}

// deviceMounts is a survey of where a device is mounted.
type deviceMounts struct {
	isDevice func(mount) bool
	// numbers are those that the files of the device have in /proc.
	numbers []string
	holders []holder
}

func (d Device) survey() deviceMounts {
	nodes, _ := d.nodes(false) // one that cannot be found has no mounts
	s := deviceMounts{isDevice: among(nodes), numbers: deviceNumbers(nodes)}
	for _, ns := range namespaces() {
		var table []mount
		_ = ns.visit(func(t []mount) { table = t }) // one that is missed keeps the device busy
		h, taken := holder{namespace: ns}, map[string]bool{}
		for _, m := range slices.Backward(unmountOrder(table)) {
			own := s.isDevice(m)
			if own && !slices.Contains(s.numbers, m.device) {
				s.numbers = append(s.numbers, m.device)
			}
			if own || taken[m.parent] {
				h.mounts, taken[m.id] = append(h.mounts, m), true
			}
		}
		if slices.Reverse(h.mounts); len(h.mounts) > 0 {
			s.holders = append(s.holders, h)
		}
	}
	return s
}

func (s deviceMounts) equal(other deviceMounts) bool {
	return slices.Equal(s.numbers, other.numbers) && slices.EqualFunc(s.holders, other.holders, func(a, b holder) bool {
		return a.name == b.name && slices.EqualFunc(a.mounts, b.mounts, func(x, y mount) bool { return x.identity() == y.identity() })
	})
}

// users returns the processes that have a file of the mounts, also of one that was unmounted lazily. It asks no server.
func (s deviceMounts) users() []user {
	ids := map[string]bool{}
	for _, h := range s.holders {
		for _, m := range h.mounts {
			ids[m.id] = true
		}
	}
	return findUsers(func(proc, _ string) bool {
		maps, _ := os.ReadFile(proc + "/maps") // the process may have ended
		for _, number := range s.numbers {
			var major, minor int
			if _, err := fmt.Sscanf(number, "%d:%d", &major, &minor); err == nil && strings.Contains(string(maps), fmt.Sprintf(" %02x:%02x ", major, minor)) {
				return true
			}
		}
		return slices.ContainsFunc(fileLinks(proc), func(link string) bool {
			device, id := locate(link)
			return ids[id] || slices.Contains(s.numbers, device)
		})
	})
}

// locate returns the numbers of the device and the mount that a path leads to. Linux before 5.8 tells only the first.
func locate(path string) (device, id string) {
	var st unix.Statx_t
	if unix.Statx(unix.AT_FDCWD, path, unix.AT_STATX_DONT_SYNC|unix.AT_NO_AUTOMOUNT, unix.STATX_MNT_ID, &st) != nil {
		return "", ""
	}
	if st.Mask&unix.STATX_MNT_ID != 0 {
		id = strconv.FormatUint(st.Mnt_id, 10)
	}
	return fmt.Sprintf("%d:%d", st.Dev_major, st.Dev_minor), id
}

// reachable reports whether the path of a mount leads to it, and to nothing that hides or has replaced it.
func (m mount) reachable() bool {
	device, id := locate(m.dir)
	return id == m.id || id == "" && device == m.device
}

// unmountIdle unmounts what is not busy, and reports whether there was any. It also names the namespaces
// in which the next mount is not busy and still cannot be unmounted.
func (s deviceMounts) unmountIdle(env *Env) (progress bool, stuck []string) {
	for _, h := range s.holders {
		if slices.ContainsFunc(h.mounts, func(m mount) bool { return m.dir == "/" }) {
			continue // umount(2) of the root would make the file system read-only instead
		}
		var last string
		var failure error
		own := h.isOwn()
		_ = h.visit(func([]mount) { // the namespace may have ended
			// The unmount of an inner mount, such as a bound /dev, must not spread to its original. The host's
			// unmounts must spread, because only they reach the tree that lies beneath the root of a sandboxed unit.
			for _, m := range h.mounts {
				if !own && m.reachable() {
					_ = unix.Mount("", m.dir, "", unix.MS_SLAVE|unix.MS_REC, "")
				}
			}
			for _, m := range h.mounts {
				if !m.reachable() {
					failure = cmp.Or(failure, os.ErrNotExist)
				} else if err := unix.Unmount(m.dir, unix.UMOUNT_NOFOLLOW); err != nil {
					failure = cmp.Or(failure, err)
				} else {
					last = m.dir
				}
			}
		})
		if last != "" {
			progress = true
			env.info("unmounted %s in the namespace %s", last, h.name)
		} else if errors.Is(failure, os.ErrNotExist) || errors.Is(failure, unix.EINVAL) {
			stuck = append(stuck, h.name)
		}
	}
	return progress, stuck
}

// heldByHost reports whether the host's namespace has a mount. Its unmount may yet propagate to the others.
func (s deviceMounts) heldByHost() bool {
	return slices.ContainsFunc(s.holders, func(h holder) bool { return h.isOwn() || h.name == namespaceOf("/proc/1").name })
}

// Clear unmounts the device in every mount namespace, until it is free or ctx ends. Processes that use it get
// TERM, and from killAt on KILL; with a zero killAt they are only awaited. A copy that cannot be unmounted,
// because it is hidden or a user namespace has locked it, ends with the processes of its namespace.
func (d Device) Clear(ctx context.Context, env Env, killAt time.Time) {
	free := func() bool { return !errors.Is(d.Free(), ErrDeviceBusy) }
	asked := map[int]bool{}
	for pause := 10 * time.Millisecond; ctx.Err() == nil && !free(); {
		s, kill := d.survey(), !killAt.IsZero() && !time.Now().Before(killAt)
		var users []user
		if !kill { // one that is ending may still need a mount that is idle just now
			users = s.users()
		}
		if len(users) == 0 {
			progress, stuck := s.unmountIdle(&env)
			if progress {
				continue
			}
			if kill {
				users = s.users()
			}
			if kill && len(users) == 0 && len(stuck) > 0 && !s.heldByHost() {
				users = findUsers(func(_, ns string) bool { return slices.Contains(stuck, ns) })
			}
		}
		if len(users) == 0 {
			until(ctx, pause, 10*time.Millisecond, free) // it may be writing out its cache
			pause = min(2*pause, time.Second/2)
			continue
		}
		if !s.equal(d.survey()) { // the kernel reuses the numbers of mounts and loop devices at once
			continue
		}
		if kill {
			killUsers(&env, d.path, users)
			_ = sleep(ctx, 5*time.Millisecond) // it may have spared them all
			continue
		}
		for _, u := range env.outsideStops(users) {
			if !killAt.IsZero() && !asked[u.pid] {
				env.info("sending signal TERM to %s, which uses %s", u.name, d.path)
				asked[u.pid], _ = true, unix.Kill(u.pid, unix.SIGTERM)
			}
		}
		until(ctx, time.Second, 20*time.Millisecond, func() bool { return !slices.ContainsFunc(users, user.runs) })
	}
}

// Unmount is [Device.Clear] by force. Only [Device.Free] tells whether that has sufficed.
func (d Device) Unmount(env Env) {
	ctx, cancel := context.WithTimeout(context.Background(), unmountWait)
	defer cancel()
	d.Clear(ctx, env, time.Now())
}

// Use says how this machine is seen to use the device, or returns "". Unlike [Device.Free], that proves no release.
func (d Device) Use() string {
	s := d.survey()
	if len(s.holders) > 0 {
		h := s.holders[0]
		return fmt.Sprintf("%s is mounted on %s in the namespace %s", d.path, h.mounts[len(h.mounts)-1].dir, h.name)
	}
	if users := s.users(); len(users) > 0 {
		return users[0].name + " uses " + d.path
	}
	return ""
}

// HasUsers reports whether a process uses the device, or it is mounted on a second path, as a container's volume is.
func (d Device) HasUsers() bool {
	s, dirs := d.survey(), map[string]bool{}
	for _, h := range s.holders {
		for _, m := range h.mounts {
			if s.isDevice(m) {
				dirs[m.dir] = true
			}
		}
	}
	return len(dirs) > 1 || len(s.users()) > 0
}
