package agents

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
)

// drbdadm does nothing while any of its files has a mistake. drbdsetup reads no file, so with it such
// a mistake neither hides a primary nor makes a stop fail.

// drbdInKernel returns the state of a resource, or of "all", by name. One that is down is left out.
func drbdInKernel(ctx context.Context, c *request, resource string) (map[string]drbdState, error) {
	out, err := c.command(ctx, "drbdsetup", "events2", "--now", resource)
	if unconfigured(err) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	states := map[string]drbdState{}
	for line := range strings.Lines(out) {
		if rest, found := strings.CutPrefix(line, "exists resource name:"); found {
			name, _, _ := strings.Cut(strings.TrimSpace(rest), " ")
			if states[name], _, err = parseDRBD(out, name); err != nil {
				return nil, err
			}
		}
	}
	return states, nil
}

// drbdDemoteInKernel makes a resource, or "all", secondary.
func drbdDemoteInKernel(ctx context.Context, c *request, resource string) error {
	states, err := drbdInKernel(ctx, c, resource)
	version, _ := os.ReadFile(filepath.Join(moduleDir, "version")) // without a module there are no states
	for name, s := range states {
		objects := []string{name}
		if strings.HasPrefix(string(version), "8.") { // there each device has a role
			objects = s.minors
		}
		for _, object := range objects {
			_, failed := c.command(ctx, "drbdsetup", "secondary", object)
			err = errors.Join(err, failed)
		}
	}
	after, unknown := drbdInKernel(ctx, c, resource)
	err = errors.Join(err, unknown)
	for name, s := range after {
		if s.role != "Secondary" {
			err = errors.Join(err, errors.New(name+" is still "+s.role))
		}
	}
	return err
}

// drbdWithoutFiles repeats a command at which drbdadm has failed, if it is one that gives a resource up.
func drbdWithoutFiles(ctx context.Context, c *request, command, resource string, failed error) error {
	err := failed
	switch {
	case failed == nil:
	case command == "secondary":
		err = drbdDemoteInKernel(ctx, c, resource)
	case command == "down":
		_, err = c.command(ctx, "drbdsetup", "down", resource)
	}
	if err != nil {
		return failed
	}
	return nil
}
