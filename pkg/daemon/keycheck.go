package daemon

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/ccm/link"
	"github.com/quorate/quorate/pkg/client"
)

// keyCheckTimeout is how long a reload waits for the members to tell their keys.
const keyCheckTimeout = 5 * time.Second

// keyDigests describe the keys of a node. A digest tells no more of a key than a signed frame does.
type keyDigests struct {
	Sign    int      `json:"sign"`
	Signs   string   `json:"signs"`
	Accepts []string `json:"accepts"`
}

func digestKeys(keys *link.Keys) keyDigests {
	out := keyDigests{Sign: keys.Sign}
	digest := func(id int, key link.Key) string {
		h := hmac.New(sha256.New, key.Secret)
		fmt.Fprintf(h, "quorate key check\x00%d %s", id, key.Method)
		return fmt.Sprintf("%x", h.Sum(nil))
	}
	out.Signs = digest(keys.Sign, keys.ByID[keys.Sign])
	for _, key := range keys.ByID {
		for id := range 16 { // under any number, whereas 0.3.0 takes a key under its own only
			out.Accepts = append(out.Accepts, digest(id, key))
		}
	}
	return out
}

// mismatch tells why a node with these keys and a member would not hear each other.
func (k keyDigests) mismatch(member string, theirs keyDigests) error {
	switch {
	case !slices.Contains(theirs.Accepts, k.Signs):
		return fmt.Errorf("%s does not have key %d and would drop what this node sends; add the same key on all nodes and reload them before you change the auth line", member, k.Sign)
	case !slices.Contains(k.Accepts, theirs.Signs):
		return fmt.Errorf("%s still sends with its key %d; change the auth line on all nodes and reload them before you delete or replace that key", member, theirs.Sign)
	}
	return nil
}

// extends reports whether these keys only add to the former ones, which cannot separate a node from anybody.
func (k keyDigests) extends(former keyDigests) bool {
	return k.Signs == former.Signs && !slices.ContainsFunc(former.Accepts, func(digest string) bool { return !slices.Contains(k.Accepts, digest) })
}

// tellKeys answers askKeys.
func (d *Daemon) tellKeys() *client.Response {
	data, err := json.Marshal(digestKeys(d.reloader.keys.Load()))
	if err != nil { // strings and numbers always can be
		panic(err)
	}
	return &client.Response{Data: data}
}

// membersAccept refuses keys that would separate this node from a member. Arbiters
// cannot tell, and must not prevent a rotation. Not for the owner goroutine.
func (d *Daemon) membersAccept(keys *link.Keys) error {
	ctx, cancel := context.WithTimeout(context.Background(), keyCheckTimeout)
	defer cancel()
	own, peers := digestKeys(keys), d.cluster.Peers()
	if own.extends(digestKeys(d.reloader.keys.Load())) {
		return nil
	}
	view, _ := d.cluster.View()
	errs := make([]error, len(peers))
	var asking sync.WaitGroup
	for i, p := range peers {
		if p.Type != "normal" || p.Name == d.opts.Self {
			continue
		}
		if !view.Has(p.Name) || !view.Quorum && !d.electorate.IsHeardBy(p.Name) {
			// A node without quorum, or one that the other does not hear, may be repairing its keys.
			if view.Quorum && p.Status == "active" && !p.Deaf {
				errs[i] = fmt.Errorf("%s is running but is not a member, so its keys cannot be checked; try again when it has joined, or stop it", p.Name)
			}
			continue
		}
		asking.Go(func() {
			errs[i] = d.waitFor(ctx, func(a *client.Response) error {
				var theirs keyDigests
				if err := json.Unmarshal(a.Data, &theirs); err != nil {
					return fmt.Errorf("the keys of %s are not known: %s; try again", p.Name, cmp.Or(a.Error, err.Error()))
				}
				return own.mismatch(p.Name, theirs)
			}, func(done func(*client.Response)) { d.ask(&client.Request{Node: p.Name}, askKeys, "", done) })
			if errs[i] != nil && ctx.Err() != nil {
				errs[i] = fmt.Errorf("the member %s has not told within %v whether it has these keys; try again", p.Name, keyCheckTimeout)
			}
		})
	}
	asking.Wait()
	return cmp.Or(errs...)
}
