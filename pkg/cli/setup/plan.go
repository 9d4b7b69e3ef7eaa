package setup

import (
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"time"
	"unicode"

	"github.com/quorate/quorate/pkg/config/hacf"
)

// Node is a member with its address on the heartbeat link.
type Node struct {
	Name    string `json:"n"`
	Address string `json:"a"`
}

// Plan is a first cluster.
type Plan struct {
	Nodes     []Node `json:"nodes"`
	Interface string `json:"if"`
	Secret    string `json:"key"`

	cluster  string            // its name, or ""
	arbiter  string            // the one of Nodes that only votes, or ""
	signOnly bool              // from an older release, whose key does not encrypt
	longLog  bool              // from an older release, whose ha.cf has no style of the log
	quick    time.Duration     // its address_deadtime, or 0
	copied   map[string][]byte // for a later node: the files of a member, by name
	kept     []string          // the files that exist, and stay
}

// NewPlan makes a plan with a key of 32 random bytes. nodes are NAME=ADDRESS.
func NewPlan(nodes []string, iface string) (*Plan, error) {
	p := &Plan{Interface: iface, quick: hacf.NewAddressDeadtime}
	seen := map[string]bool{}
	for _, arg := range nodes {
		name, addr, ok := strings.Cut(arg, "=")
		if !ok {
			return nil, fmt.Errorf("[%s] is not NAME=ADDRESS: the name as uname -n prints it, and the address on the link of heartbeats", arg)
		}
		p.Nodes = append(p.Nodes, Node{strings.ToLower(name), addr})
	}
	p.Secret = newSecret()
	for _, n := range p.Nodes {
		if seen[n.Name] || seen[n.Address] {
			return nil, fmt.Errorf("[%s=%s]: the name or the address is there twice", n.Name, n.Address)
		}
		seen[n.Name], seen[n.Address] = true, true
	}
	return p, p.check()
}

func newSecret() string {
	secret := make([]byte, 32)
	rand.Read(secret) // never fails
	return base64.RawURLEncoding.EncodeToString(secret)
}

func (p *Plan) check() error {
	if len(p.Nodes) < 2 {
		return fmt.Errorf("a cluster has two nodes or more, not %d", len(p.Nodes))
	}
	for _, n := range p.Nodes {
		if n.Name == "" || strings.ContainsAny(n.Name, " \t\n\r#,=") {
			return fmt.Errorf("[%s] is not the name of a node", n.Name)
		}
		if _, err := netip.ParseAddr(n.Address); err != nil {
			return fmt.Errorf("node %s: [%s] is not an address", n.Name, n.Address)
		}
	}
	if p.Interface == "" || strings.ContainsAny(p.Interface, "/ \t\n\r#") {
		return fmt.Errorf("[%s] is not the name of a network interface", p.Interface)
	}
	if strings.ContainsFunc(p.cluster, func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("-_.", r)
	}) {
		return fmt.Errorf("%q cannot be the name of the cluster: use letters, digits, '-', '_' and '.'", p.cluster)
	}
	if p.Secret == "" || strings.ContainsAny(p.Secret, " \t\n\r#") {
		return errors.New("the key is not one word")
	}
	return nil
}

// HACF is the text of ha.cf.
func (p *Plan) HACF() string {
	if p.copied != nil {
		return string(p.copied["ha.cf"])
	}
	var b strings.Builder
	b.WriteString(Marker + "\n# It is the same on all nodes.\n\n")
	if p.cluster != "" {
		fmt.Fprintf(&b, "cluster\t%s\n", p.cluster)
	}
	for _, n := range p.Nodes {
		directive := "node"
		if n.Name == p.arbiter {
			directive = "arbiter"
		}
		fmt.Fprintf(&b, "%s\t%s\n", directive, n.Name)
	}
	b.WriteString("\nkeepalive\t1\nwarntime\t4\ndeadtime\t10\n")
	if p.quick > 0 {
		fmt.Fprintf(&b, "address_deadtime\t%dms\n", p.quick.Milliseconds())
	}
	b.WriteString("initdead\t60\n\n")
	for _, n := range p.Nodes {
		directive := "ucast"
		if a, err := netip.ParseAddr(n.Address); err == nil && a.Is6() {
			directive = "ucast6"
		}
		fmt.Fprintf(&b, "%s\t%s %s\n", directive, p.Interface, n.Address)
	}
	b.WriteString("\nlogfacility\tdaemon\n")
	if !p.longLog {
		b.WriteString("env\tlogstyle=brief\n")
	}
	b.WriteString("crm\tyes\n")
	return b.String()
}

// Authkeys is the text of authkeys.
func (p *Plan) Authkeys() string {
	switch {
	case p.copied != nil:
		return string(p.copied["authkeys"])
	case p.signOnly:
		return Marker + "\nauth 1\n1 sha256 " + p.Secret + "\n"
	}
	return Marker + "\nauth 1\n1 aes-gcm " + p.Secret + "\n"
}

// shownAuthkeys is authkeys without the key.
func (p *Plan) shownAuthkeys() string {
	if p.copied != nil {
		return "(the cluster's keys)\n"
	}
	return strings.Replace(p.Authkeys(), p.Secret, "(the key)", 1)
}

// Marker is the first line of what these commands write.
const Marker = "# Made by quorate init. quorate init --undo removes it while it is unchanged."

// Has reports whether a node is in the plan.
func (p *Plan) Has(name string) bool {
	for _, n := range p.Nodes {
		if strings.EqualFold(n.Name, name) {
			return true
		}
	}
	return false
}
