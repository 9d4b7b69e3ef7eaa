package adminapi

import (
	"cmp"
	"fmt"
	"io/fs"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/config/hacf"
	"github.com/quorate/quorate/pkg/sys/atomicfile"
)

// Rewrite returns the ha.cf of a machine with a change. Other lines and comments stay, and a second call changes nothing.
func (h Host) Rewrite(text string, c Change) (string, error) {
	var links Links
	if c.Links != nil {
		links = *c.Links
	}
	words := c.Voters.Names()
	for _, l := range links.Add {
		words = append(words, l.Iface+l.Address)
	}
	for _, word := range words {
		if word == "" || strings.ContainsFunc(word, func(r rune) bool { return r == '#' || separates(r) || unicode.IsControl(r) }) {
			return "", fmt.Errorf("%q is not a node name or an address", word)
		}
	}
	lines := diag.Lines(text)
	if last := len(lines) - 1; lines[last] == "" {
		lines = lines[:last]
	}
	if c.Voters != nil {
		lines = withVoters(lines, c.Voters)
	}
	lines = withTimers(lines, c.Timers)
	if c.Lines != nil {
		lines = withFurther(lines, c.Lines)
	}
	for _, l := range links.Add {
		lines = h.withLink(lines, l)
	}
	return strings.Join(withoutLinks(lines, links.Drop), "\n") + "\n", nil
}

// Replace gives an ha.cf a new text, and keeps the old one as ha.cf.previous.
func Replace(path string, old []byte, text string, mode fs.FileMode) error {
	if err := atomicfile.Durable(path+".previous", old, mode); err != nil {
		return err
	}
	return atomicfile.Durable(path, []byte(text), mode)
}

// Addresses lists the targets of the ucast lines.
func Addresses(conf *hacf.Config) (out []string) {
	for _, m := range conf.Media {
		if m.Kind == hacf.Ucast {
			out = append(out, m.Address)
		}
	}
	return out
}

func separates(r rune) bool { return r == ',' || unicode.IsSpace(r) }

// split takes a line apart; the comment begins with its "#".
func split(line string) (directive string, values []string, comment string) {
	if i := strings.IndexByte(line, '#'); i >= 0 {
		line, comment = line[:i], line[i:]
	}
	words := strings.FieldsFunc(line, separates)
	if len(words) == 0 {
		return "", nil, comment
	}
	return strings.ToLower(words[0]), words[1:], comment
}

func withVoters(lines []string, voters agree.Voters) (out []string) {
	listed, weighted := map[string]bool{}, map[string]bool{}
	end := 0 // of the lines on voters
	for _, line := range lines {
		directive, values, comment := split(line)
		var kept []string
		switch {
		case directive == "node" || directive == "arbiter":
			for _, v := range values {
				name := strings.ToLower(v)
				if x, ok := voters[name]; ok && x.Arbiter == (directive == "arbiter") {
					kept, listed[name] = append(kept, v), true
				}
			}
		case directive == "weight" && len(values) == 2:
			name := strings.ToLower(values[0])
			if x, ok := voters[name]; ok && strconv.Itoa(x.Weight) == values[1] {
				kept, weighted[name] = values, true
			}
		default:
			out = append(out, line)
			continue
		}
		switch {
		case len(kept) == len(values):
			out = append(out, line)
		case len(kept) > 0:
			out = append(out, strings.TrimSpace(directive+"\t"+strings.Join(kept, " ")+" "+comment))
		case comment != "":
			out = append(out, comment)
		}
		end = len(out)
	}
	var added []string
	for _, name := range voters.Names() {
		x := voters[name]
		switch {
		case listed[name]:
		case x.Arbiter:
			added = append(added, "arbiter\t"+name)
		default:
			added = append(added, "node\t"+name)
		}
		if x.Weight != agree.DefaultWeight && !weighted[name] {
			added = append(added, fmt.Sprintf("weight\t%s %d", name, x.Weight))
		}
	}
	return slices.Insert(out, end, added...)
}

// IsFurther reports whether a line belongs to [Change.Lines].
func IsFurther(line string) bool {
	directive, _, _ := split(line)
	return !slices.Contains([]string{"", "node", "arbiter", "weight", "bcast", "udp", "ucast", "ucast6", "udpport"}, directive) &&
		!slices.Contains(TimerNames, directive) && !MayHoldSecret(line)
}

func withFurther(lines, wanted []string) []string {
	want, have := directives(strings.Join(wanted, "\n")), directives(strings.Join(lines, "\n"))
	newSpeed := slices.ContainsFunc(want, func(line string) bool { return strings.HasPrefix(line, "baud ") && !slices.Contains(have, line) })
	lines = slices.DeleteFunc(lines, func(line string) bool {
		directive, _, _ := split(line) // a speed applies only to the serial lines after it
		return IsFurther(line) && (!slices.Contains(want, strings.Join(directives(line), "")) || newSpeed && directive == "serial")
	})
	have = directives(strings.Join(lines, "\n"))
	return append(lines, slices.DeleteFunc(want, func(line string) bool { return slices.Contains(have, line) })...)
}

// UDPLinks returns the links of an ha.cf that udpport applies to.
func UDPLinks(lines []string) []hacf.Medium {
	conf, _, _ := hacf.Parse(strings.NewReader(strings.Join(lines, "\n")), "ha.cf")
	if conf == nil {
		return nil
	}
	return slices.DeleteFunc(conf.Media, func(m hacf.Medium) bool { return m.Kind != hacf.Ucast && m.Kind != hacf.Bcast })
}

// LinkLine writes one of [UDPLinks].
func LinkLine(l hacf.Medium) string {
	if ip, _ := netip.ParseAddr(l.Address); ip.Is6() {
		return "ucast6 " + l.Iface + " " + l.Address
	}
	return strings.TrimSpace(string(l.Kind) + " " + l.Iface + " " + l.Address)
}

// Fits reports whether a link is a wanted one, which may leave the interface and the port open.
func Fits(want, l hacf.Medium) bool {
	a, err := netip.ParseAddr(want.Address)
	b, _ := netip.ParseAddr(l.Address)
	return want.Kind == l.Kind && cmp.Or(want.Iface, l.Iface) == l.Iface && cmp.Or(want.Port, l.Port) == l.Port &&
		(strings.EqualFold(want.Address, l.Address) || err == nil && a == b)
}

// withLink adds a link after the one with the most similar address, whose port it gets. Its
// interface is by default the one on the network of the address, or else that line's.
func (h Host) withLink(lines []string, want hacf.Medium) []string {
	have := UDPLinks(lines)
	if slices.Contains(h.Own, want.Address) || slices.ContainsFunc(have, func(l hacf.Medium) bool { return Fits(want, l) }) {
		return lines
	}
	ip, _ := netip.ParseAddr(want.Address) // a host name resembles nothing
	at, best, iface := len(lines), -1, "eth0"
	for _, l := range have {
		other, _ := netip.ParseAddr(l.Address)
		n := commonBits(ip, other)
		if cmp.Or(want.Port, l.Port) == l.Port {
			n += 1000
		}
		if n >= best {
			at, best, iface = l.Line, n, l.Iface
		}
	}
	want.Iface = cmp.Or(want.Iface, h.InterfaceOf(want.Address), iface)
	if want.Port != 0 && best < 1000 {
		return append(lines, fmt.Sprint("udpport ", want.Port), LinkLine(want))
	}
	return slices.Insert(lines, at, LinkLine(want))
}

func withoutLinks(lines []string, drop []hacf.Medium) []string {
	before := len(lines)
	for _, l := range slices.Backward(UDPLinks(lines)) {
		if !slices.ContainsFunc(drop, func(x hacf.Medium) bool { return Fits(x, l) }) {
			continue
		}
		directive, values, comment := split(lines[l.Line-1])
		if l.Kind == hacf.Bcast && len(values) > 1 {
			values = slices.DeleteFunc(values, func(iface string) bool { return iface == l.Iface })
			comment = strings.TrimSpace(directive + " " + strings.Join(values, " ") + " " + comment)
		}
		if lines[l.Line-1] = comment; comment == "" {
			lines = slices.Delete(lines, l.Line-1, l.Line)
		}
	}
	if len(lines) == before {
		return lines
	}
	return withoutIdlePorts(lines)
}

// withoutIdlePorts deletes the udpport lines that give no link its port.
func withoutIdlePorts(lines []string) []string {
	for i := 0; i < len(lines); i++ {
		if directive, _, comment := split(lines[i]); directive == "udpport" && comment == "" {
			rest := slices.Concat(lines[:i], lines[i+1:])
			if slices.EqualFunc(UDPLinks(lines), UDPLinks(rest), func(a, b hacf.Medium) bool { return a.Port == b.Port }) {
				lines, i = rest, i-1
			}
		}
	}
	return lines
}

func commonBits(a, b netip.Addr) int {
	n := a.BitLen()
	for n > 0 && !netip.PrefixFrom(a, n).Contains(b) {
		n--
	}
	return n
}
