package director

import (
	"crypto/rand"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/lvs"
)

// Rounds are counted, not timed: a director that gets no processor misses none.
const (
	// silentRounds without an answer make a director challenge the others.
	silentRounds = 4
	// soundRounds with answers end that.
	soundRounds = 8
	// A port is cut off if it is still silent so many rounds after another has proved its
	// own. The holder takes longer, so that other ports that are cut off are known by then.
	confirmRounds, holderConfirmRounds = 1, 3
	// routerRounds is how often a router that answers is asked: routers and switches limit ARP.
	routerRounds = 4
)

// silence is who does not answer on a port. More is worse.
type silence int

const (
	noSilence silence = iota
	routersSilent
	allSilent
)

// port judges whether a front passes packets. It is pure.
//
// Silence alone proves nothing: the router or the switch may have failed for everybody.
// So a silent port publishes a challenge, and is cut off only when another director meets
// that with an answer which it got afterwards. A stale report cannot do so.
type port struct {
	front
	frontage
	// routers are those of all directors on this network, and targets the directors and then these.
	routers, targets []netip.Addr
	// others are the ports of other directors on this network.
	others []peerPort
	// recent has the last rounds, the newest first; rounds counts all.
	recent []silence
	rounds int
	// steady counts the routers' answers since they last missed one, and missed tells that this was their last turn.
	steady int
	missed bool
	// best is the least silence that there has ever been.
	best silence

	silence   silence
	challenge string
	// confirmed counts the silent rounds since prover has met the challenge.
	confirmed int
	prover    string
	cut       bool

	// seen is when challenges of others were first seen; meets are those that this port meets.
	seen  map[string]time.Time
	meets []string
}

type peerPort struct {
	node string
	lvs.PeerPort
}

func (p peerPort) silence() silence {
	if p.Hears {
		return routersSilent
	}
	return allSilent
}

// token returns a word that no earlier report has.
func token() string { return rand.Text()[:10] }

// meet takes the reports of the other directors.
func (p *port) meet(peers []lvs.Report, now time.Time) {
	p.routers, p.targets, p.others = nil, nil, nil
	add := func(list *[]netip.Addr, a netip.Addr) {
		if a.IsValid() && a != p.own.Addr() && (p.own.Contains(a) || a == p.router || a.Is6() && p.own.Addr().Is6()) && !slices.Contains(*list, a) {
			*list = append(*list, a)
		}
	}
	add(&p.routers, p.router)
	seen := map[string]time.Time{}
	for _, r := range peers {
		for _, o := range r.Ports {
			if !slices.ContainsFunc(o.Virtual, func(a netip.Addr) bool { return slices.Contains(p.virtual, a) }) {
				continue
			}
			p.others = append(p.others, peerPort{r.Node, o})
			add(&p.routers, o.Router)
			add(&p.targets, o.Address)
			if at, ok := p.seen[o.Challenge]; ok {
				seen[o.Challenge] = at
			} else {
				seen[o.Challenge] = now
			}
		}
	}
	p.targets = append(slices.DeleteFunc(p.targets, func(a netip.Addr) bool { return slices.Contains(p.routers, a) }), p.routers...)
	p.seen = seen
}

// take takes a round, and reports whether the verdict has changed.
func (p *port) take(r round, holder bool) (changed bool) {
	challenge, cut, meets, settled := p.challenge, p.cut, p.meets, p.settled()
	if p.rounds++; r.void {
		p.recent, p.silence, p.challenge, p.cut, p.meets = nil, noSilence, "", false, nil
	} else {
		now := p.silenceIn(r)
		p.judge(now, holder)
		p.answer(r, now)
	}
	return challenge != p.challenge || cut != p.cut || !slices.Equal(meets, p.meets) || settled != p.settled()
}

func (p *port) silenceIn(r round) silence {
	isRouter := func(a netip.Addr) bool { return slices.Contains(p.routers, a) }
	if slices.ContainsFunc(r.asked, isRouter) {
		if p.steady, p.missed = p.steady+1, !slices.ContainsFunc(r.heard, isRouter); p.missed {
			p.steady = 0
		}
	}
	switch {
	case len(r.heard) == 0:
		return allSilent
	case p.missed && len(p.routers) > 0:
		return routersSilent
	}
	return noSilence
}

// next returns whom to ask in the next round. While all is well, one answer is enough.
func (p *port) next() []netip.Addr {
	directors := p.targets[:len(p.targets)-len(p.routers)]
	challenged := p.challenge != "" || slices.ContainsFunc(p.others, func(o peerPort) bool { return o.Challenge != "" })
	if challenged || len(directors) == 0 || len(p.recent) == 0 || p.recent[0] != noSilence {
		return p.targets
	}
	ask := []netip.Addr{directors[p.rounds%len(directors)]}
	if p.rounds%routerRounds == 0 {
		ask = append(ask, p.routers...)
	}
	return ask
}

func (p *port) judge(now silence, holder bool) {
	p.best, p.recent = min(p.best, now), slices.Insert(p.recent[:min(len(p.recent), soundRounds-1)], 0, now)
	level := p.silence
	if len(p.recent) >= silentRounds {
		level = max(level, slices.Min(p.recent[:silentRounds]))
	}
	if len(p.recent) >= soundRounds {
		level = min(level, slices.Max(p.recent))
	}
	if level != p.silence {
		p.cut = p.cut && level > p.silence
		if p.silence, p.challenge, p.confirmed = level, token(), 0; level == noSilence {
			p.challenge = ""
		}
	}
	i := slices.IndexFunc(p.others, func(o peerPort) bool { return slices.Contains(o.Meets, p.challenge) })
	if p.confirmed++; i < 0 || p.silence == noSilence || now < p.silence {
		p.confirmed = 0
	}
	// The round in which the proof arrived had begun before it.
	if p.confirmed > holderConfirmRounds || p.confirmed > confirmRounds && !holder {
		p.cut, p.prover = true, p.others[i].node
	}
}

// answer meets the challenges of ports that do worse than this one.
func (p *port) answer(r round, now silence) {
	var meets []string
	for _, o := range p.others {
		fresh := r.begun.After(p.seen[o.Challenge]) && now < o.silence()
		if o.Hears {
			fresh = fresh && slices.ContainsFunc(r.heard, func(a netip.Addr) bool { return slices.Contains(o.Silent, a) })
		}
		// A router that drops some of everybody's questions says nothing about a port.
		if o.Hears && p.steady < soundRounds {
			continue
		}
		if o.Challenge != "" && p.silence < o.silence() && (fresh || slices.Contains(p.meets, o.Challenge)) {
			meets = append(meets, o.Challenge)
		}
	}
	p.meets = meets
}

// settled reports whether a port that was just taken into use has had its verdict: it
// works, it is cut off, or no other does better.
func (p *port) settled() bool {
	return len(p.targets) == 0 || p.best == noSilence || p.cut || p.rounds > silentRounds+soundRounds
}

func (p *port) silent() []netip.Addr {
	return map[silence][]netip.Addr{routersSilent: p.routers, allSilent: p.targets}[p.silence]
}

func (p *port) report() lvs.PeerPort {
	return lvs.PeerPort{Interface: p.name, Address: p.own.Addr(), Router: p.router, Virtual: p.virtual,
		Silent: p.silent(), Hears: p.silence == routersSilent, Challenge: p.challenge, Meets: p.meets}
}

// complaint describes the silence.
func (p *port) complaint() string {
	who := "nobody"
	if p.silence == routersSilent {
		who = "no router"
	}
	return fmt.Sprintf("%s answers on %s, which leads to the clients (asked: %v)", who, p.name, p.silent())
}

// fault says why clients cannot reach this director, or returns "". Without quorum there is
// nobody to compare with, and the loss of the router is enough: an unfit director then only
// comes after the others.
func (p *port) fault(quorum bool) string {
	switch {
	case quorum && p.cut:
		return fmt.Sprintf("%s, while %s gets answers; check the switch port", p.complaint(), p.prover)
	case !quorum && p.silence == allSilent && p.best == noSilence && p.router.IsValid():
		return p.complaint()
	}
	return ""
}

// ports are those of all fronts.
type ports map[front]*port

// arrange follows the fronts and the other directors.
func (all ports) arrange(fronts map[front]frontage, peers []lvs.Report, now time.Time) {
	maps.DeleteFunc(all, func(f front, _ *port) bool { return fronts[f].virtual == nil })
	for f, found := range fronts {
		if all[f] == nil {
			all[f] = &port{front: f, best: allSilent}
		}
		all[f].frontage = found
		all[f].meet(peers, now)
	}
}

// next returns whom to ask on each front.
func (all ports) next() *map[front][]netip.Addr {
	targets := map[front][]netip.Addr{}
	for f, p := range all {
		targets[f] = p.next()
	}
	return &targets
}

// describe adds the ports to a report, and returns the keys of the services that they fail.
func (all ports) describe(r *lvs.Report, quorum bool) (failed map[string]bool) {
	failed = map[string]bool{}
	for _, p := range slices.SortedFunc(maps.Values(all), func(a, b *port) int { return a.virtual[0].Compare(b.virtual[0]) }) {
		r.Ports = append(r.Ports, p.report())
		// Neighbours that have never answered may not be meant to.
		if p.silence > p.best && !p.cut {
			r.Problems = append(r.Problems, p.complaint())
		}
		for i := range r.Services {
			s := &r.Services[i]
			if why := p.fault(quorum); why != "" && s.Fault == "" && slices.Contains(p.virtual, s.Virtual()) {
				s.Fault, failed[s.Key()] = why, true
			}
		}
	}
	return failed
}
