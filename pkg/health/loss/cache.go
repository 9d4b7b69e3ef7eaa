package loss

import (
	"hash/maphash"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
)

var seed = maphash.MakeSeed()

// Key is equal, within one process, for inputs that differ only in the time or in what
// cannot change the result: version numbers, and attributes that nothing reads.
func (in Input) Key() uint64 {
	var h maphash.Hash
	h.SetSeed(seed)
	write := func(texts ...string) {
		for _, text := range texts {
			h.WriteString(text)
			h.WriteByte(0)
		}
	}
	used := pengine.UsedAttributes(in.Root)
	var element func(e *cib.Element, status bool)
	element = func(e *cib.Element, status bool) {
		if status && e.Name == "nvpair" && !used(e.Get("name")) {
			return
		}
		write(e.Name)
		for _, a := range e.Attrs {
			write(a.Name, a.Value)
		}
		for _, child := range e.Children {
			element(child, status)
		}
		write("")
	}
	write(in.Root.Get("have-quorum"))
	for _, section := range in.Root.Children {
		element(section, section.Name == "status")
	}
	for _, node := range slices.Sorted(maps.Keys(in.Obstacles)) {
		for _, o := range in.Obstacles[node] {
			write(node, o.Resource, string(o.Cause), o.Text, o.Remedy)
		}
	}
	return h.Sum64()
}

// Holds reports whether time alone has not changed the result yet.
func (a *Analysis) Holds(now time.Time) bool { return a.Until.IsZero() || now.Before(a.Until) }

// Cache keeps the last analysis while its input is unchanged. The zero value is ready.
type Cache struct {
	mu   sync.Mutex
	key  uint64
	last *Analysis
}

// Analyze is [Analyze]. Its result is shared and must not be changed.
func (c *Cache) Analyze(in Input) (_ *Analysis, err error) {
	key := in.Key()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.last == nil || c.key != key || !c.last.Holds(in.Now) {
		c.key = key
		c.last, err = Analyze(in)
	}
	return c.last, err
}
