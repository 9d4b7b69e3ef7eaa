package guard

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// driver is the timeout of a watchdog device, in seconds. Setting it also pets the device.
type driver interface {
	setTimeout(seconds int) error
	timeout() (int, error)
}

// kernelDriver is the descriptor of an open device.
type kernelDriver int

func (d kernelDriver) setTimeout(seconds int) error {
	return unix.IoctlSetPointerInt(int(d), unix.WDIOC_SETTIMEOUT, seconds)
}

func (d kernelDriver) timeout() (int, error) {
	seconds, err := unix.IoctlGetUint32(int(d), unix.WDIOC_GETTIMEOUT) // a C int, on every byte order
	return int(seconds), err
}

// noWayOut reports whether the device is known to be impossible to stop.
func (d kernelDriver) noWayOut() bool {
	var st unix.Stat_t
	return unix.Fstat(int(d), &st) == nil && deviceAttribute(&st, "nowayout") == "1"
}

// CheckWatchdog returns what is seen to be wrong with a device without opening it, which would start it.
// If the caller has a watchdog open, this may be another name of the same one.
func CheckWatchdog(path string, hasOne bool) error {
	var st unix.Stat_t
	switch err := unix.Stat(path, &st); {
	case err != nil:
		return fmt.Errorf("watchdog %s: %w", path, err)
	case os.Getenv(StandIn) != "" && st.Mode&unix.S_IFMT != unix.S_IFDIR:
	case st.Mode&unix.S_IFMT != unix.S_IFCHR:
		return fmt.Errorf("watchdog %s: %w", path, errNoWatchdog)
	case !hasOne && deviceAttribute(&st, "state") == "active":
		return fmt.Errorf("watchdog %s: another program has started it (see fuser %[1]s)", path)
	}
	return nil
}

// deviceAttribute returns an attribute of a watchdog in sysfs, or "".
func deviceAttribute(st *unix.Stat_t, name string) string {
	const miscMajor = 10 // /dev/watchdog, another name of the first device
	dir := "/sys/class/watchdog/watchdog0"
	if dev := uint64(st.Rdev); unix.Major(dev) != miscMajor {
		dir = fmt.Sprintf("/sys/dev/char/%d:%d", unix.Major(dev), unix.Minor(dev))
	}
	b, _ := os.ReadFile(dir + "/" + name)
	return strings.TrimSpace(string(b))
}

// fitTimeout returns the timeout that the device really has after asking for limit.
// Drivers refuse or round values; one above limit would fire after the takeover.
func fitTimeout(d driver, limit time.Duration) (time.Duration, error) {
	want, got := int(limit/time.Second), 0
	for _, ask := range []int{want, max(want-1, 1)} { // some count in steps of two
		refused := d.setTimeout(ask)
		var err error
		if got, err = d.timeout(); err != nil {
			return 0, fmt.Errorf("its timeout cannot be read (%v)", errors.Join(refused, err))
		}
		if got > 0 && got <= want {
			return time.Duration(got) * time.Second, nil
		}
	}
	return 0, fmt.Errorf("its timeout is %d s and cannot be set to the %d s that keepalive and deadtime ask for: raise deadtime on all nodes (see quorate timing)", got, want)
}

// postpone gives a device that cannot be stopped up to ten minutes, enough for a
// restart of the daemon or an orderly reboot, and returns its timeout.
func postpone(d driver) time.Duration {
	now, _ := d.timeout()
	for ask := 600; ask > now && d.setTimeout(ask) != nil; {
		ask /= 2
	}
	now, _ = d.timeout()
	return time.Duration(now) * time.Second
}
