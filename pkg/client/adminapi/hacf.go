package adminapi

import (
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

// Rewrite returns an ha.cf that lists exactly these voters (nil leaves them as they
// are) and, if it uses ucast, sends to these addresses too. Other lines and
// comments stay. No ucast line is removed: a removed node that returns learns of
// its removal through it.
func Rewrite(text string, voters agree.Voters, addresses []string) (string, error) {
	for _, word := range slices.Concat(voters.Names(), addresses) {
		if word == "" || strings.ContainsFunc(word, func(r rune) bool { return r == '#' || separates(r) || unicode.IsControl(r) }) {
			return "", fmt.Errorf("%q is not a node name or an address", word)
		}
	}
	text = diag.Decode(text)
	lines := strings.Split(strings.TrimSuffix(text, "\n"), "\n")
	if voters != nil {
		lines = withVoters(lines, voters)
	}
	for _, a := range addresses {
		lines = withAddress(lines, a)
	}
	return strings.Join(lines, "\n") + "\n", nil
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

// withAddress adds a ucast line after the one with the most similar address, which
// gives it that line's interface and UDP port.
func withAddress(lines []string, address string) []string {
	ip, _ := netip.ParseAddr(address) // a host name resembles nothing
	at, best, iface := -1, -1, ""
	for i, line := range lines {
		directive, values, _ := split(line)
		if directive != "ucast" && directive != "ucast6" || len(values) != 2 {
			continue
		}
		other, err := netip.ParseAddr(values[1])
		if strings.EqualFold(values[1], address) || err == nil && other == ip {
			return lines
		}
		if n := commonBits(ip, other); n >= best {
			at, best, iface = i, n, values[0]
		}
	}
	if at < 0 {
		return lines
	}
	directive := "ucast"
	if ip.Is6() {
		directive = "ucast6"
	}
	return slices.Insert(lines, at+1, fmt.Sprintf("%s\t%s %s", directive, iface, address))
}

func commonBits(a, b netip.Addr) int {
	n := a.BitLen()
	for n > 0 && !netip.PrefixFrom(a, n).Contains(b) {
		n--
	}
	return n
}
