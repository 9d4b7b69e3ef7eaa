package doctor

import (
	"context"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/health/firewall"
)

// firewall looks for the rule that explains missing heartbeats. Unless a link is silent,
// some pass, so a rule that drops all input is not the cause.
func (in inspector) firewall(ctx context.Context, port int, silent bool, peers []string) {
	wall, err := firewall.Read(ctx)
	if err != nil {
		in.Findings.Add(finding.FirewallUnread, in.Name, strconv.Itoa(port), err.Error())
		return
	}
	for _, l := range wall.Listings {
		if rule := blockingRule(l.Text, port); rule != "" && (silent || namesPort(ruleWords(rule), port)) {
			in.Findings.Add(finding.PortDropped, in.Name, strconv.Itoa(port), l.Command, rule)
			return
		}
		if rule, what := peerRule(l.Text, port, peers); rule != "" {
			in.Findings.Add(finding.PeerDropped, in.Name, strconv.Itoa(port), l.Command, rule, what)
			return
		}
	}
}

// peerRule returns the first rule that drops what comes from or goes to the address of a
// peer, whatever the port, and which of the two it is.
func peerRule(rules string, port int, peers []string) (rule, what string) {
	directions := map[string]string{"saddr": "from ", "-s": "from ", "daddr": "to ", "-d": "to "}
	for line := range strings.Lines(rules) {
		words := ruleWords(line)
		has := func(list ...string) bool {
			return slices.ContainsFunc(words, func(w string) bool { return slices.Contains(list, w) })
		}
		if !has("drop", "reject") || has("tcp", "!", "!=") || has("icmp") && !has("reject") || strings.Contains(line, "dport") && !namesPort(words, port) {
			continue
		}
		for i, w := range words[:len(words)-1] {
			for _, peer := range peers {
				if directions[w] != "" && covers(words[i+1], peer) {
					return strings.TrimSpace(line), directions[w] + words[i+1]
				}
			}
		}
	}
	return "", ""
}

// covers reports whether the address or network of a rule includes a host.
func covers(pattern, host string) bool {
	network, _ := netip.ParsePrefix(pattern) // an invalid one contains nothing
	address, _ := netip.ParseAddr(host)
	return pattern == host || network.Contains(address)
}

// blockingRule returns the first rule about a UDP port if it drops or rejects, or, if no
// rule names the port, one that drops all input. It does not follow chains or match
// addresses, so it only serves to explain a link that is known not to work.
func blockingRule(rules string, port int) (fallback string) {
	input := false
	for line := range strings.Lines(rules) {
		words := ruleWords(line)
		has := func(w string) bool { return slices.Contains(words, w) }
		if has("chain") || has("hook") || has("-a") || strings.HasPrefix(line, ":") {
			input = has("input") || has(":input")
		}
		blocks := has("drop") || has("reject")
		switch named := has("udp") && namesPort(words, port); {
		case named && blocks:
			return strings.TrimSpace(line)
		case named && has("accept"):
			return ""
		case input && has("accept") && trustsNetwork(words):
			return ""
		case input && blocks && (has("policy") || has(":input") || words[0] == "drop" || words[0] == "reject" || slices.Index(words, "-j") == 2):
			fallback = strings.TrimSpace(line) + " (and no rule accepts the port)"
		}
	}
	return fallback
}

func ruleWords(line string) []string {
	return strings.FieldsFunc(strings.ToLower(line), func(r rune) bool { return strings.ContainsRune(" \t\r\n,;{}", r) })
}

// namesPort reports whether the destination ports of a rule include one.
func namesPort(words []string, port int) bool {
	i := slices.IndexFunc(words, func(w string) bool { return strings.Contains(w, "dport") })
	if i < 0 {
		return false
	}
	for _, w := range words[i+1:] {
		from, to, isRange := strings.Cut(strings.ReplaceAll(w, ":", "-"), "-")
		low, err := strconv.Atoi(from)
		if err != nil {
			return false
		}
		if high, _ := strconv.Atoi(to); low == port || isRange && low < port && port <= high {
			return true
		}
	}
	return false
}

// trustsNetwork reports whether a rule is about everything from an interface or address, which may be that of the heartbeats.
func trustsNetwork(words []string) bool {
	has := func(list ...string) bool {
		return slices.ContainsFunc(words, func(w string) bool { return slices.Contains(list, strings.Trim(w, `"`)) })
	}
	return has("-i", "-s", "iif", "iifname", "saddr") && !has("lo", "127.0.0.1", "127.0.0.1/32", "127.0.0.0/8", "tcp", "icmp", "dport", "--dport", "established")
}
