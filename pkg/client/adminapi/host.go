package adminapi

import (
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorate/quorate/pkg/auth/mask"
	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/config/hacf"
)

// Host is the ha.cf of one machine, without secrets.
type Host struct {
	Name string `json:"name"`
	// Lines have no comments, and one space between words.
	Lines []string `json:"lines"`
	// Withheld are the directives of the lines that are left out, because they may hold a secret.
	Withheld []string `json:"withheld,omitempty"`
	// Own are the addresses of the machine.
	Own []string `json:"own,omitempty"`
	// Networks are its interfaces, by the prefixes that they are on.
	Networks map[netip.Prefix]string `json:"networks,omitempty"`
}

// ThisHost describes this machine, which has that name and that text of ha.cf.
func ThisHost(name, text string) *Host {
	h := &Host{Name: strings.ToLower(name), Networks: map[netip.Prefix]string{}}
	for _, line := range directives(text) {
		if directive, _, _ := split(line); MayHoldSecret(line) {
			h.Withheld = append(h.Withheld, directive)
		} else {
			h.Lines = append(h.Lines, line)
		}
	}
	ifaces, _ := net.Interfaces()
	for _, iface := range ifaces {
		own, _ := iface.Addrs()
		for _, a := range own {
			if p, err := netip.ParsePrefix(a.String()); err == nil {
				h.Own, h.Networks[p.Masked()] = append(h.Own, p.Addr().String()), iface.Name
			}
		}
	}
	return h
}

// InterfaceOf returns the interface on whose network an address lies, or "".
func (h Host) InterfaceOf(address string) (name string) {
	ip, _ := netip.ParseAddr(address)
	longest := -1
	for p, iface := range h.Networks {
		if p.Contains(ip) && p.Bits() > longest {
			name, longest = iface, p.Bits()
		}
	}
	return name
}

// Timers returns the timers of the machine.
func (h Host) Timers() Timers {
	conf, _, _ := hacf.Parse(strings.NewReader(strings.Join(h.Lines, "\n")), "ha.cf")
	if conf == nil {
		return nil
	}
	return TimersOf(conf)
}

// MayHoldSecret reports whether a line of ha.cf may have a password in it.
func MayHoldSecret(line string) bool {
	directive, _, _ := split(line)
	// The parameters of a fence device have no names that would tell.
	return directive == "stonith_host" || slices.Contains([]string{"env", "respawn", "failfast"}, directive) && (mask.Masker{}).Text(line) != line
}

// directives returns the lines that say something, with one space between words.
func directives(text string) (out []string) {
	for _, line := range diag.Lines(text) {
		line, _, _ = strings.Cut(line, "#")
		if words := strings.Fields(line); len(words) > 0 {
			out = append(out, strings.Join(words, " "))
		}
	}
	return out
}
