package doctor

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/health"
	"github.com/quorate/quorate/pkg/node/exclusion"
	"github.com/quorate/quorate/pkg/sys/bounded"
	"github.com/quorate/quorate/pkg/sys/procfs"
)

// ntpdDeadtime is the deadtime from which renewals of lifetimes can always pause for ntpd.
const ntpdDeadtime = 10 * time.Second

// programs are the command lines of running programs, by name.
type programs map[string][]string

// neighbours returns the programs in this network namespace that lifetimes disturb.
func neighbours() programs {
	found, own := programs{}, procfs.Link(procfs.Self, "ns/net")
	for _, pid := range procfs.PIDs() {
		if name := procfs.Name(pid); (name == "ntpd" || name == "dnsmasq") && cmp.Or(procfs.Link(pid, "ns/net"), own) == own {
			found[name] = append(found[name], procfs.Args(pid)...)
		}
	}
	return found
}

// lifetimes names the programs that suffer from the lifetimes of this node's addresses.
// Without crm they cannot be turned off.
func (in inspector) lifetimes(res *pengine.Result, deadtime time.Duration, crm bool, running programs) {
	var all, advertised []string
	for _, instances := range health.Primitives(res) {
		r := instances[0]
		ip, ok := agents.AddressOf(r.Class(), r.Provider(), r.Type(), r.Params(res.FindNode(in.Name)))
		if !ok || r.Orphan() || !r.Managed() || exclusion.WithoutLifetime(r) || health.Banned(r, in.Name) {
			continue
		}
		if all = append(all, r.XMLID()); ip.Is6() && !ip.IsLinkLocalUnicast() {
			advertised = append(advertised, r.XMLID())
		}
	}
	off := func(ids []string) string {
		if !crm {
			return ""
		}
		text := ", or: quorate resource set " + ids[0] + " --meta " + exclusion.AddressLifetime + "=false"
		if len(ids) > 1 {
			text += ", likewise for the others"
		}
		return text + "; without a watchdog an address can then be on two nodes if daemon and guard both fail"
	}
	if running["ntpd"] != nil && len(all) > 0 && deadtime < ntpdDeadtime {
		in.Findings.Add(finding.LifetimeDisturbsNTP, in.Name, strings.Join(all, ", "), deadtime.String(), strconv.Itoa(int(ntpdDeadtime.Seconds())), off(all))
	}
	if running["dnsmasq"] == nil || len(advertised) == 0 {
		return
	}
	switch found, unread := constructs(running["dnsmasq"], "/etc/dnsmasq.conf"); {
	case found:
		in.Findings.Add(finding.LifetimeHandedOut, in.Name, strings.Join(advertised, ", "), off(advertised))
	case unread != nil:
		in.Findings.Add(finding.LifetimeMayBeHandedOut, in.Name, strings.Join(advertised, ", "), unread.Error())
	}
}

// constructs reports whether dnsmasq takes a range from the addresses of an interface, by its
// arguments or the files that they and the usual file name. unread tells of a file that may say so too.
func constructs(args []string, usual string) (found bool, unread error) {
	seen := map[string]bool{}
	settings := strings.NewReplacer("\x00-C\x00", "\x00conf-file=", "\x00-7\x00", "\x00conf-dir=", "\x00--", "\x00").Replace(strings.Join(args, "\x00"))
	todo := strings.Split(settings, "\x00")
	if !slices.ContainsFunc(todo, func(s string) bool { return strings.HasPrefix(s, "conf-file") }) {
		todo = append(todo, "conf-file="+usual)
	}
	for ; len(todo) > 0; todo = todo[1:] {
		setting, _, _ := strings.Cut(todo[0], "#")
		var files []string
		switch name, value, _ := strings.Cut(strings.TrimSpace(setting), "="); {
		case strings.Contains(setting, "constructor:"):
			return true, nil
		case name == "conf-file":
			files = []string{value}
		case name == "conf-dir":
			dir, _, _ := strings.Cut(value, ",")
			files, _ = filepath.Glob(filepath.Join(dir, "*"))
		}
		for _, file := range files {
			if !seen[file] {
				seen[file] = true
				text, err := bounded.ReadFile(file, bounded.Config)
				if info, _ := os.Stat(file); err != nil && !errors.Is(err, fs.ErrNotExist) && (info == nil || info.Mode().IsRegular()) {
					unread = err
				}
				todo = append(todo, strings.Split(string(text), "\n")...)
			}
		}
	}
	return false, unread
}
