package controller

import (
	"crypto/sha256"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
)

// Every view begins with a join, in which the members report their histories, and a
// failover waits for it. The DC has most of them from the view before. Its offer lists
// their digests, and a member answers with the digest where its text is the same.

// digest identifies the text of an lrm_resource element.
type digest [8]byte

func digestOf(text string) digest {
	sum := sha256.Sum256([]byte(text))
	return digest(sum[:len(digest{})])
}

// digestCache has the digest of the newest element of each resource, by its id. It is
// filled wherever the text is at hand, because printing a whole history takes long.
type digestCache map[string]cachedDigest

type cachedDigest struct {
	element *cib.Element
	digest  digest
}

func (c digestCache) note(e *cib.Element, d digest) digest {
	c[e.ID()] = cachedDigest{e, d}
	return d
}

func (c digestCache) of(e *cib.Element) digest {
	if cached := c[e.ID()]; cached.element == e {
		return cached.digest
	}
	return c.note(e, digestOf(compact(e)))
}

// ownHistory stands for a node's name where its history is meant, not its part of the status.
const ownHistory = ""

// digestsOf returns the cache for a node, which has n resources.
func (m *Machine) digestsOf(node string, n int) digestCache {
	if c := m.digests[node]; c == nil || len(c) > 2*n+bulkyStatus { // most of it was deleted
		m.digests[node] = digestCache{}
	}
	return m.digests[node]
}

// parseResources parses lrm_resource elements of a node, which has n of them so far.
// One that is known already, also from the history of this node, is shared.
func (m *Machine) parseResources(node string, n int, texts []string) (out []*cib.Element) {
	cache := m.digestsOf(node, n)
	for _, text := range texts {
		id, _, _ := strings.Cut(strings.TrimPrefix(text, `<lrm_resource id="`), `"`)
		d := digestOf(text)
		var parsed []*cib.Element
		if known := cache[id]; known.element != nil && known.digest == d {
			parsed = append(parsed, known.element)
		} else if own := m.digests[ownHistory][id]; own.element != nil && own.digest == d {
			parsed = append(parsed, own.element)
		} else {
			parsed = m.parseAll("history of "+node, text)
		}
		for _, e := range parsed {
			cache.note(e, d)
			out = append(out, e)
		}
	}
	return out
}

// digests splits a list as it travels.
func digests(list []byte) (out []digest) {
	for d := range slices.Chunk(list, len(digest{})) {
		if len(d) == len(digest{}) {
			out = append(out, digest(d))
		}
	}
	return out
}

// recollection is what the DC had of one member's history before the join.
type recollection struct {
	list     []byte
	elements map[digest]*cib.Element
}

func (m *Machine) recollect(node string, resources []*cib.Element) recollection {
	cache := m.digestsOf(node, len(resources))
	r := recollection{elements: make(map[digest]*cib.Element, len(resources))}
	for _, e := range resources {
		d := cache.of(e)
		r.list, r.elements[d] = append(r.list, d[:]...), e
	}
	return r
}

// keepStatus saves the status of a DC whose view ends, in case it is the DC of the next one.
func (m *Machine) keepStatus() {
	if m.dc == nil || len(m.dc.waiting) > 0 {
		return
	}
	m.keepPending()
	m.lastStatus = map[string]*cib.Element{}
	for name, n := range m.dc.nodes {
		m.lastStatus[name] = n.element()
	}
}

// recollections returns what this node has of the members' histories, as a former DC or member.
func (m *Machine) recollections() map[string]recollection {
	status, all := m.knownStatus(), map[string]recollection{}
	for _, mem := range m.view.Members {
		all[mem.Name] = m.recollect(mem.Name, resourcesOf(status[mem.Name]))
	}
	return all
}

// report puts resources into a join request: by their digest if that was offered, else as text.
func (m *Machine) report(req *message, resources []string, offered []byte) {
	has, cache := map[digest]bool{}, m.digestsOf(ownHistory, len(resources))
	for _, d := range digests(offered) {
		has[d] = true
	}
	for _, resource := range resources {
		e := m.resourceElement(resource)
		if e == nil {
			continue
		}
		if d := cache.of(e); has[d] {
			req.Digests = append(req.Digests, d[:]...)
		} else {
			req.Resources = append(req.Resources, compact(e))
		}
	}
}

// reported returns the history in a join request, or nil if it names a digest that was not
// offered. The next offer then asks for everything.
func (m *Machine) reported(node string, req *message) *history {
	known, h := m.dc.recalled[node], newHistory()
	delete(m.dc.recalled, node)
	for _, d := range digests(req.Digests) {
		if known.elements[d] == nil {
			return nil
		}
		h.merge(known.elements[d])
	}
	for _, e := range m.parseResources(node, len(h.rsc)+len(req.Resources), req.Resources) {
		h.merge(e)
	}
	return h
}
