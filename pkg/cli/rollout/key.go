package rollout

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/ccm/link"
	"github.com/quorate/quorate/pkg/client/adminapi"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// Rotating returns the rotation that is under way and can go on, or nil. It needs a survey.
func (c *Cluster) Rotating() *adminapi.Rotation {
	rotation, held, pending := c.Edition().Rotation(), false, false
	for _, r := range c.Reports {
		held = held || rotation != nil && slices.Contains(r.Keys, rotation.Digest)
		pending = pending || slices.Contains(r.Pending, adminapi.PartKey)
	}
	if !held || !pending {
		return nil
	}
	return rotation
}

// Awaited returns the voters that a rotation waits for because they do not answer.
func (c *Cluster) Awaited(without []string) []string {
	return slices.DeleteFunc(c.Voters().Names(), func(name string) bool { return c.Reports[name] != nil || slices.Contains(without, name) })
}

func (c *Cluster) checkKey(p Plan) error {
	if rotation := c.Edition().Rotation(); p.NewKey != nil && rotation != nil && slices.Contains(rotation.Retired, p.NewKey.Digest()) && !c.Force {
		return exitcode.Errorf(exitcode.Config, "%s: refused\n  the cluster has replaced this key, and would accept it again; use the present one, which is in /etc/ha.d/authkeys\n"+
			"Nothing was changed. If this is intended, add --force.", p.Title)
	}
	for _, name := range p.Without {
		switch _, votes := c.Voters()[name]; {
		case !votes:
			return exitcode.Errorf(exitcode.NoHost, "there is no node %s; the voters are: %s", name, c.Voters().Sentence())
		case c.Reports[name] != nil || c.Status.View.Has(name):
			return exitcode.Errorf(exitcode.Unavailable, "%s is running, and would be cut off; stop it first, or let it take part", name)
		case c.isPair(c.Voters()):
			return exitcode.Errorf(exitcode.Unsafe, "with the old key, %s would hear nobody and run the resources a second time; remove it instead: quorate node remove %[1]s", name)
		}
	}
	return nil
}

// rotate starts a rotation or takes one up again, and waits as far as the running voters can take it.
func (c *Cluster) rotate(ctx context.Context, p Plan) error {
	var next adminapi.Rotation
	if last := c.Edition().Rotation(); last != nil {
		next = *last
	}
	if p.NewKey != nil {
		if _, err := c.Call(ctx, "", adminapi.Request{Action: adminapi.AddKey, Key: p.NewKey}); err != nil {
			return err
		}
		next = adminapi.Rotation{Digest: p.NewKey.Digest(), Retired: next.Retired}
		for _, r := range c.Reports {
			next.Retired = append(next.Retired, r.Keys...)
		}
		next.Retired = slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(next.Retired))), func(digest string) bool { return digest == next.Digest })
	}
	next.Without = slices.Concat(next.Without, p.Without)
	if err := c.publish(ctx, adminapi.Change{Key: &next}, func(r *adminapi.Report) bool {
		return !slices.Contains(r.Pending, adminapi.PartKey) || slices.Contains(r.Keys, next.Digest) && len(c.Awaited(next.Without)) > 0
	}); err != nil {
		return err
	}
	if len(c.Awaited(next.Without)) == 0 {
		c.Say("The new key is in use, and the old one is no longer accepted.")
	}
	c.WarnOfRotation(next)
	return nil
}

// WarnOfRotation says what an unfinished rotation waits for.
func (c *Cluster) WarnOfRotation(r adminapi.Rotation) {
	if awaited := c.Awaited(r.Without); len(awaited) > 0 {
		fmt.Fprintf(c.Env.Stderr, "warning: the old key is still accepted. The rotation ends by itself when %s is back; to end it now: quorate key rotate --without %s\n",
			strings.Join(awaited, " and "), strings.Join(awaited, ","))
	}
}

// KeyChange compares the cluster's keys with wanted ones. It returns the key to rotate to, or else whether
// a rotation to it is under way. It needs a survey.
func (c *Cluster) KeyChange(want link.Keys) (newKey *link.Key, underWay bool) {
	key, rotation := want.ByID[want.Sign], c.Rotating()
	if rotation != nil && rotation.Digest == key.Digest() {
		return nil, true
	}
	for _, r := range c.Reports {
		if rotation != nil || r.Sends != key.Digest() || slices.ContainsFunc(r.Keys, func(digest string) bool { return !slices.Contains(want.Digests(), digest) }) {
			return &key, false
		}
	}
	return nil, false
}
