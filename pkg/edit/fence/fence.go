// Package fence asks the running cluster to fence a node, or tells it that one is off.
package fence

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/fencing"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// Cluster is reached through the daemon with this run directory.
type Cluster struct{ RunDir string }

func (c Cluster) ask(ctx context.Context, req *client.Request) (*client.Response, error) {
	d, err := client.Dial(c.RunDir)
	if err != nil {
		return nil, err
	}
	defer d.Close()
	return ask(ctx, d, req)
}

// ask repeats a request while the DC is still gathering its members.
func ask(ctx context.Context, d *client.Client, req *client.Request) (*client.Response, error) {
	for {
		resp, err := d.Do(ctx, req)
		if exitcode.Of(err) != exitcode.Unavailable {
			return resp, err
		}
		select {
		case <-ctx.Done():
			return nil, err
		case <-time.After(time.Second):
		}
	}
}

// Confirm tells the cluster that a node is off. Its daemon must not be started for keepDown afterwards.
func Confirm(ctx context.Context, c *client.Client, node string) (keepDown time.Duration, err error) {
	resp, err := ask(ctx, c, &client.Request{Verb: client.VerbConfirm, Node: node})
	if err != nil {
		return 0, err
	}
	return resp.KeepDown, nil
}

// History returns what the cluster remembers of the fencing of a node, or of all with "". The newest comes first.
func (c Cluster) History(ctx context.Context, node string) ([]fencing.Event, error) {
	resp, err := c.ask(ctx, &client.Request{Verb: client.VerbStatus})
	if err != nil {
		return nil, err
	}
	events := append([]fencing.Event{}, resp.Status.Fencing...) // in JSON an empty history is a list too
	return slices.DeleteFunc(events, func(e fencing.Event) bool { return node != "" && !strings.EqualFold(e.Target, node) }), nil
}

// Forget erases that history.
func (c Cluster) Forget(ctx context.Context, node string) error {
	_, err := c.ask(ctx, &client.Request{Verb: client.VerbForgetFencing, Node: node})
	return err
}

// Do has the devices carry out reboot, off or on, and waits for the result. what names that in errors.
func (c Cluster) Do(ctx context.Context, node, action, what string) error {
	node = strings.ToLower(node)
	events, err := c.History(ctx, node)
	if err != nil {
		return err
	}
	since := fencing.Next(events)
	if _, err := c.ask(ctx, &client.Request{Verb: client.VerbFence, Node: node, Action: action}); err != nil {
		return err
	}
	for {
		events, err := c.History(ctx, node)
		if err != nil && ctx.Err() == nil {
			return err
		}
		for _, e := range events {
			switch {
			case !e.Ends(node, action, since):
			case e.Does(action):
				return nil
			case e.Status == fencing.Failed:
				return exitcode.Errorf(exitcode.Error, "%s failed: %s", what, e.Reason)
			default:
				return exitcode.Errorf(exitcode.Error, "%s was overtaken by %s of it by %s, which %s of %s wanted: look whether it is as you want it, and ask again if not", what, e.Verb(), e.Delegate, e.Client, e.Origin)
			}
		}
		select {
		case <-ctx.Done():
			return exitcode.Errorf(exitcode.Timeout, "%s has not ended within the timeout, and may still: see quorate fence history %s", what, node)
		case <-time.After(200 * time.Millisecond):
		}
	}
}
