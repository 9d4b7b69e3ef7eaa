// Package pcmkimport is the command "quorate import pacemaker": it makes ha.cf,
// authkeys and cib.xml from the files of a Corosync and Pacemaker cluster.
package pcmkimport

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/config/hacf"
)

// input is the cluster to import, and the machine on which that is done.
type input struct {
	corosync              *section
	root                  *cib.Element
	corosyncFile, cibFile string
	// options are the cluster options of root.
	options map[string]string
	// hostname is uname -n, in lower case.
	hostname string
	// locate returns the interface that has an address or else is on its network, or "".
	locate func(host string) (iface string, own bool)
	// interfaces, one for each link, replace those that locate finds.
	interfaces        []string
	arbiter, watchdog string
}

// conversion is the result of an import. It must not be used if a finding is an error.
type conversion struct {
	input
	nodes    []node
	hacf     strings.Builder
	findings []diag.Diagnostic
}

func convert(in input) *conversion {
	c := &conversion{input: in}
	c.hacf.WriteString("# Made by quorate import pacemaker.\n")
	if name := c.corosync.get("totem.cluster_name").text; name != "" {
		c.directive("cluster", strings.Join(strings.FieldsFunc(name, special), "_"))
	}
	c.readNodes()
	c.timers()
	c.quorum(c.links())
	c.selfFencing()
	c.hacf.WriteString("\n# Resource agents keep their state where they kept it under Pacemaker.\n")
	c.directive("env", "RSCTMP=/run/resource-agents")
	c.directive("logfacility", "daemon")
	c.directive("crm", "yes")
	c.checkConfiguration()
	c.keepKeys()
	c.checkStatus()
	if diag.Refusal(c.findings) == nil {
		if _, _, err := hacf.Parse(strings.NewReader(c.hacf.String()), "ha.cf"); err != nil {
			c.inCorosync(diag.Error, 0, "correct that value", "the resulting ha.cf would be refused: %v", err)
		}
	}
	return c
}

// special reports whether a character ends a word of ha.cf.
func special(r rune) bool { return r <= ' ' || r == '#' || r == ',' }

// directive adds a line to ha.cf.
func (c *conversion) directive(name string, words ...string) {
	for _, w := range words {
		if strings.ContainsFunc(w, special) {
			c.inCorosync(diag.Error, 0, "it must be one word, and a comment needs a line of its own", "%q cannot be a value of the directive %s", w, name)
		}
	}
	fmt.Fprintln(&c.hacf, name, strings.Join(words, " "))
}

func (c *conversion) inCorosync(s diag.Severity, line int, remedy, format string, a ...any) {
	if d := diag.New(c.corosyncFile, line, s, remedy, fmt.Sprintf(format, a...)); !slices.Contains(c.findings, d) {
		c.findings = append(c.findings, d)
	}
}

func (c *conversion) inCIB(s diag.Severity, line int, remedy, format string, a ...any) {
	c.findings = append(c.findings, diag.New(c.cibFile, line, s, remedy, fmt.Sprintf(format, a...)))
}

// on reads a switch of corosync.conf, which is off unless it is set.
func (c *conversion) on(s *section, path string) bool {
	switch v := s.get(path); v.text {
	case "1", "yes", "on":
		return true
	case "", "0", "no", "off":
	default:
		c.inCorosync(diag.Error, v.line, "correct it; a comment needs a line of its own", "%s is %q, which is neither on nor off", path, v.text)
	}
	return false
}

// number reads a setting of corosync.conf that has a default.
func (c *conversion) number(s *section, path string, unset int) int {
	v := s.get(path)
	if v.line == 0 {
		return unset
	}
	n, err := strconv.ParseUint(v.text, 10, 24)
	if err != nil {
		c.inCorosync(diag.Error, v.line, "correct it", "%s is %q, which is not a usable number", path, v.text)
		return unset
	}
	return int(n)
}
