package pcmkimport

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/config/hacf"
)

const (
	// maxLinks is how many links Corosync allows.
	maxLinks = 8
	// voteWeight is the weight in ha.cf of one vote of Corosync.
	voteWeight = 100
	// leastDeadtime, in seconds, leaves a node without quorum time to stop its resources.
	leastDeadtime = 10
)

type node struct {
	name, id    string
	line, votes int
	addrs       [maxLinks]string
}

func isAddress(host string) bool {
	_, err := netip.ParseAddr(host)
	return err == nil
}

// readNodes takes the nodes from the nodelist, or from the CIB where there is none.
func (c *conversion) readNodes() {
	configured := slices.DeleteFunc(slices.Clone(c.root.Path("configuration", "nodes").All("node")), func(e *cib.Element) bool {
		return e.Get("type") == "remote" || e.Get("type") == "ping"
	})
	listed := c.corosync.all("nodelist", "node")
	for _, s := range listed {
		n := node{name: s.get("name").text, id: s.get("nodeid").text, line: s.line, votes: c.number(s, "quorum_votes", 1)}
		for i := range n.addrs {
			n.addrs[i] = s.get(fmt.Sprintf("ring%d_addr", i)).text
		}
		if n.id == "" {
			n.id = c.automaticID(n.addrs[0])
		}
		if i := slices.IndexFunc(configured, func(e *cib.Element) bool { return e.ID() == n.id }); i >= 0 {
			n.name = cmp.Or(n.name, configured[i].Get("uname"))
		}
		if !isAddress(n.addrs[0]) {
			n.name = cmp.Or(n.name, n.addrs[0])
		}
		n.name = strings.ToLower(n.name)
		switch {
		case n.name == "":
			c.inCorosync(diag.Error, s.line, "add name: with its uname -n", "this node has no name, here or in the CIB")
		case n.addrs == [maxLinks]string{}:
			c.inCorosync(diag.Error, s.line, "add ring0_addr", "node %s has no address", n.name)
		case c.hasNode(n.name):
			c.inCorosync(diag.Error, s.line, "remove one of the two", "node %s is listed twice", n.name)
		}
		c.nodes = append(c.nodes, n)
	}
	for _, e := range configured {
		name := strings.ToLower(e.Get("uname"))
		if len(listed) == 0 {
			c.nodes = append(c.nodes, node{name: name, id: e.ID(), votes: 1})
		} else if !c.hasNode(name) {
			c.inCIB(diag.Error, e.Line, "if it has left for good: crm_node --force --remove "+e.Get("uname"), "node %s is in the CIB but not in %s", name, c.corosyncFile)
		}
	}
	if len(c.nodes) == 0 {
		c.inCorosync(diag.Error, 0, "add a nodelist", "there are no nodes, here or in the CIB")
	}
	for _, n := range c.nodes {
		c.directive("node", n.name)
		if _, own := c.locate(n.addrs[0]); own && n.name != "" && n.name != c.hostname {
			c.inCorosync(diag.Warning, n.line, "Quorate does not start until you change the host name, or add --node "+n.name+" to ExecStart with: systemctl edit --full quorate",
				"this machine is node %s, but uname -n says %s", n.name, c.hostname)
		}
	}
}

// automaticID returns the id that Corosync gives a node without nodeid: its IPv4
// address as a number.
func (c *conversion) automaticID(host string) string {
	addr, err := netip.ParseAddr(host)
	if err != nil || !addr.Is4() {
		return ""
	}
	id := binary.BigEndian.Uint32(addr.AsSlice())
	if c.on(c.corosync, "totem.clear_node_high_bit") {
		id &^= 1 << 31
	}
	return fmt.Sprint(id)
}

func (c *conversion) hasNode(name string) bool {
	return slices.ContainsFunc(c.nodes, func(n node) bool { return n.name == name })
}

// timers makes deadtime as long as Corosync takes to form a new membership.
func (c *conversion) timers() {
	token := c.number(c.corosync, "totem.token", 3000) + max(len(c.nodes)-2, 0)*c.number(c.corosync, "totem.token_coefficient", 650)
	dead := max((token+c.number(c.corosync, "totem.consensus", token*6/5)+999)/1000, leastDeadtime)
	fmt.Fprintf(&c.hacf, "\nkeepalive 1\ndeadtime %d\ninitdead %d\n\n", dead, max(60, 2*dead))
}

// links writes the media and returns the interface of the first.
func (c *conversion) links() (first string) {
	var totem [maxLinks]*section
	for _, s := range c.corosync.all("totem", "interface") {
		totem[min(c.number(s, "linknumber", c.number(s, "ringnumber", 0)), maxLinks-1)] = s
	}
	count := 0
	for i, s := range totem {
		s = cmp.Or(s, &section{})
		peers := c.peers(i, s)
		network := s.get("bindnetaddr").text
		if len(peers) == 0 && network == "" {
			continue
		}
		iface := c.interfaceOf(count, append([]string{network}, peers...))
		count, first = count+1, cmp.Or(first, iface)
		for _, p := range peers {
			c.directive(byFamily("ucast", p), iface, p)
		}
		switch group := s.get("mcastaddr").text; {
		case len(peers) > 0:
		case group != "" && !c.on(s, "broadcast"):
			c.directive(byFamily("mcast", group), iface, group, strconv.Itoa(hacf.DefaultPort), strconv.Itoa(c.number(s, "ttl", 1)), "0")
		default:
			c.directive("bcast", iface)
		}
	}
	if count == 0 {
		c.inCorosync(diag.Error, 0, "add a nodelist with ring0_addr", "there is no link between the nodes")
	}
	return first
}

// peers returns the addresses of the nodes on a link.
func (c *conversion) peers(link int, totem *section) (out []string) {
	for _, n := range c.nodes {
		if n.addrs[link] != "" {
			out = append(out, n.addrs[link])
		}
	}
	if len(out) == 0 {
		for _, m := range totem.all("member") {
			out = append(out, m.get("memberaddr").text)
		}
	}
	return out
}

func byFamily(directive, host string) string {
	if strings.Contains(host, ":") {
		return directive + "6"
	}
	return directive
}

// interfaceOf returns the interface of the nth link, which has these addresses.
func (c *conversion) interfaceOf(n int, hosts []string) (found string) {
	if n < len(c.interfaces) {
		return c.interfaces[n]
	}
	for _, h := range hosts {
		iface, own := c.locate(h)
		if own {
			return iface
		}
		found = cmp.Or(found, iface)
	}
	if found == "" {
		c.inCorosync(diag.Error, 0, "run the import on a node of the cluster, or give --interface once for each link",
			"this machine has no interface for the link of %s", strings.TrimSpace(strings.Join(hosts, " ")))
	}
	return found
}

// quorum carries over who has quorum in a partition.
func (c *conversion) quorum(iface string) {
	device := len(c.corosync.all("quorum", "device")) > 0
	favoured, pair := c.tieBreaker(), c.on(c.corosync, "quorum.two_node")
	votes := 0
	for _, n := range c.nodes {
		votes += n.votes
		weight := n.votes * voteWeight
		if n.name == favoured {
			weight++
		}
		if weight != voteWeight {
			c.directive("weight", n.name, strconv.Itoa(weight))
		}
	}
	if device {
		c.quorumDevice(iface)
		votes++
	} else if len(c.nodes) == 2 && (favoured != "" || !pair && c.options["no-quorum-policy"] != "ignore") {
		c.directive("env", "quorum=majority")
	}
	for _, o := range [][2]string{
		{"wait_for_all", "a node that starts waits for the others for initdead; with fencing, one of a pair then waits for quorate fence confirm"},
		{"last_man_standing", "remove a lost node with quorate node remove"},
		{"allow_downscale", "remove a node with quorate node remove"},
	} {
		path := "quorum." + o[0]
		if o[0] == "wait_for_all" && c.corosync.get(path).line == 0 {
			path = "quorum.two_node" // which implies it
		}
		if c.on(c.corosync, path) {
			c.inCorosync(diag.Warning, c.corosync.get(path).line, o[1], "%s has no equivalent", o[0])
		}
	}
	if v := c.corosync.get("quorum.expected_votes"); v.line != 0 && v.text != strconv.Itoa(votes) {
		c.inCorosync(diag.Warning, v.line, "check the node and weight lines", "expected_votes is not carried over: quorum is a majority of the voters in ha.cf")
	}
}

// tieBreaker returns the node whose half wins an even split, or "".
func (c *conversion) tieBreaker() string {
	if !c.on(c.corosync, "quorum.auto_tie_breaker") || len(c.nodes) == 0 {
		return ""
	}
	byID := func(a, b node) int { return cmp.Or(len(a.id)-len(b.id), strings.Compare(a.id, b.id)) }
	choice, _, _ := strings.Cut(c.corosync.get("quorum.auto_tie_breaker_node").text, " ")
	if choice == "highest" {
		return slices.MaxFunc(c.nodes, byID).name
	}
	if i := slices.IndexFunc(c.nodes, func(n node) bool { return n.id == choice }); i >= 0 {
		return c.nodes[i].name
	}
	return slices.MinFunc(c.nodes, byID).name
}

// quorumDevice makes the host of corosync-qnetd an arbiter.
func (c *conversion) quorumDevice(iface string) {
	host := c.corosync.get("quorum.device.net.host")
	if host.text == "" {
		c.inCorosync(diag.Error, c.corosync.all("quorum", "device")[0].line, "only the model net with a host can become an arbiter", "the quorum device has no host")
		return
	}
	name := "arbiter"
	if !isAddress(host.text) {
		name = host.text
	}
	name = strings.ToLower(cmp.Or(c.arbiter, name))
	near, _ := c.locate(host.text)
	iface = cmp.Or(near, iface)
	c.directive("arbiter", name)
	c.directive(byFamily("ucast", host.text), iface, host.text)
	c.inCorosync(diag.Warning, host.line, "copy ha.cf and authkeys there, adapt the ucast lines, and run: quorate arbiter --node "+name,
		"the qdevice becomes the arbiter %s on %s, reached over %s", name, host.text, iface)
	if v := c.corosync.get("quorum.device.net.algorithm"); v.text == "lms" && len(c.nodes) > 2 {
		c.inCorosync(diag.Warning, v.line, fmt.Sprintf("to let one node and the arbiter go on, add: weight %s %d", name, (len(c.nodes)-1)*voteWeight), "the algorithm lms is not carried over: the arbiter has one vote")
	}
	for _, h := range c.corosync.all("quorum", "device", "heuristics") {
		c.inCorosync(diag.Warning, h.line, "a ping resource with a location rule keeps services on connected nodes", "qdevice heuristics have no equivalent")
	}
}
