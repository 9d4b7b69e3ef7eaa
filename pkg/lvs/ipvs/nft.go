package ipvs

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"

	"golang.org/x/sys/unix"
)

// NFT carries tables out by nftables. Its zero value is ready. What is distributed is
// in the kernel only, so that several values, and programs, work on one table.
type NFT struct {
	// applied is the table of the last Apply.
	applied Table
	// seen is what the kernel had when its rules were at a generation; 0: not known.
	seen content
	at   uint32
	// whole says that the last Apply left all in the kernel that seen needs.
	whole   bool
	repairs int
}

// content is what the kernel has for services.
type content struct {
	table Table
	// objects are those of IPv4 and of IPv6, nil where a table is not whole.
	objects [2]objects
	// counts has the counters of chains and of elements.
	counts map[place]count
}

// Name implements [Backend].
func (n *NFT) Name() string { return "nftables" }

// Repairs implements [Backend].
func (n *NFT) Repairs() int { return n.repairs }

// alone calls f while no other value or program of this package changes the rules of
// this network namespace.
func alone(f func(w *wire) error) error {
	lock, err := os.Open("/proc/thread-self/ns/net")
	if err != nil {
		return fmt.Errorf("nftables: %w", err)
	}
	defer lock.Close()
	if err := retry(func() error { return unix.Flock(int(lock.Fd()), unix.LOCK_EX) }); err != nil {
		return fmt.Errorf("nftables: waiting for others that change services: %w", err)
	}
	w, err := dial(unix.NETLINK_NETFILTER)
	if err != nil {
		return fmt.Errorf("nftables: %w", err)
	}
	defer w.close()
	return f(w)
}

// load reads what the kernel has.
func load(w *wire) (content, error) {
	c, err := look(w)
	if err == nil {
		err = c.parse()
	}
	return c, err
}

// look reads the objects of the kernel, without what they mean.
func look(w *wire) (c content, err error) {
	c.counts = map[place]count{}
	for i := range c.objects {
		if c.objects[i], err = tableFor(i == 1).read(w, c.counts); err != nil {
			return c, err
		}
	}
	return c, nil
}

// parse finds the table that the objects are for.
func (c *content) parse() error {
	for _, o := range c.objects {
		part, err := o.table()
		if err != nil {
			return err
		}
		c.table = append(c.table, part...)
	}
	return nil
}

// same tells whether the kernel has the same objects.
func (c content) same(other content) bool {
	return slices.EqualFunc(c.objects[:], other.objects[:], func(a, b objects) bool {
		return (a == nil) == (b == nil) && maps.EqualFunc(a, b, func(x, y object) bool { return x.note == y.note })
	})
}

// store makes the kernel have a table instead of what it has.
func (c content) store(w *wire, t Table) (content, error) {
	if err := t.Validate(); err != nil {
		return c, err
	}
	now := content{table: t}
	var batches []*nftBatch
	for i, have := range c.objects {
		now.objects[i] = t.objects(i == 1)
		b := &nftBatch{table: tableFor(i == 1)}
		b.replace(have, now.objects[i])
		batches = append(batches, b)
	}
	if err := commit(w, batches...); err != nil {
		return c, fmt.Errorf("nftables did not take the services: %w", err)
	}
	strayFlows(c.table, t).end()
	return now, nil
}

// Apply implements [Backend].
func (n *NFT) Apply(_ context.Context, t Table) error {
	if err := t.Validate(); err != nil {
		return err
	}
	return alone(func(w *wire) error {
		now, err := generation(w)
		if err != nil {
			return err
		}
		if now != n.at || n.at == 0 {
			have, err := look(w)
			if err != nil {
				return err
			}
			// Mostly others have changed what is theirs.
			if !n.whole || !have.same(n.seen) {
				if err := have.parse(); err != nil {
					return err
				}
				n.seen = have
				if !n.seen.has(n.applied) {
					n.repairs++
				}
				n.whole = n.seen.has(n.seen.table)
			}
			n.at = now
		}
		e := newEditor(n.seen.table)
		changes := Diff(n.seen.table, t, n.applied.keys())
		for _, c := range changes {
			if err := e.do(c); err != nil {
				return err
			}
		}
		if len(changes) == 0 && n.whole {
			n.applied = t.clone()
			return nil
		}
		n.at, n.whole = 0, false
		if n.seen, err = n.seen.store(w, e.t); err != nil {
			return err
		}
		n.applied, n.whole = t.clone(), true
		// Somebody else's change in between would make it more than one step.
		if after, err := generation(w); err == nil && after == now+1 {
			n.at = after
		}
		return nil
	})
}

// has tells whether the kernel has all that a table needs.
func (c content) has(t Table) bool {
	for i, have := range c.objects {
		elements, chains := t.objects(i == 1).without(have)
		if len(elements)+len(chains) > 0 {
			return false
		}
	}
	return true
}

// edit changes what the kernel has, whoever put it there.
func edit(f func(c *content) (Table, error)) error {
	return alone(func(w *wire) error {
		c, err := load(w)
		if err != nil {
			return err
		}
		t, failed := f(&c)
		if _, err = c.store(w, t); err != nil {
			return err
		}
		return failed
	})
}

// Change implements [Backend].
func (n *NFT) Change(_ context.Context, changes ...Change) error {
	return edit(func(c *content) (Table, error) {
		e := newEditor(c.table)
		var failed []error
		for i, x := range changes {
			if err := e.do(x); err != nil {
				failed = append(failed, &ChangeError{x, i, errors.Unwrap(err)})
			}
		}
		return e.t, errors.Join(failed...)
	})
}

// Flush implements [Backend].
func (n *NFT) Flush(context.Context) error {
	return edit(func(*content) (Table, error) { return nil, nil })
}

// Zero implements [Backend].
func (n *NFT) Zero(_ context.Context, only *Service) error {
	return edit(func(c *content) (Table, error) {
		found := only == nil
		for i := range c.table {
			if s := &c.table[i]; only == nil || s.Key() == only.Key() {
				found = true
				counting := objects{{key: s.chain()}: {}}
				counting.addCounters(s)
				for _, o := range c.objects {
					// What is not known to be there is written anew, and counts from 0.
					for p := range counting {
						if _, there := o[p]; there {
							o[p] = object{note: "counted"}
						}
					}
				}
			}
		}
		if !found {
			return c.table, fmt.Errorf("%s: %w", plain(only.Key()), ErrNoService)
		}
		return c.table, nil
	})
}

// Generation returns a number that changes with every change of nftables, whoever makes it.
// Like [NFT.Services] and [NFT.Read], it may be called beside other methods.
func (n *NFT) Generation() (uint32, error) {
	w, err := dial(unix.NETLINK_NETFILTER)
	if err != nil {
		return 0, fmt.Errorf("nftables: %w", err)
	}
	defer w.close()
	return generation(w)
}

// Services is [NFT.Read] without the connections of destinations, which take long to count.
func (n *NFT) Services(context.Context) (Table, error) {
	var c content
	err := alone(func(w *wire) (err error) {
		c, err = load(w)
		return err
	})
	if err != nil || len(c.table) == 0 {
		return nil, err
	}
	for i := range c.table {
		c.fillStats(&c.table[i])
	}
	return c.table, nil
}

// Read implements [Backend]. It has no rates, and see [Counted].
func (n *NFT) Read(ctx context.Context) (Table, error) {
	t, err := n.Services(ctx)
	if len(t) == 0 {
		return nil, err
	}
	list, err := tracked()
	for i := range list {
		if at, j, ok := t.of(&list[i]); ok {
			if d := &t[at].Destinations[j]; list[i].State == "ESTABLISHED" {
				d.Active++
			} else {
				d.Inactive++
			}
		}
	}
	return t, err
}
