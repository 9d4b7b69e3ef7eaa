package ipvs

import (
	"context"
	"fmt"
)

// Backend carries tables into the kernel of this node, in the network namespace of
// the calling thread. Only Read and Connections may be called beside another method.
type Backend interface {
	// Name is "IPVS" or "nftables".
	Name() string
	// Apply makes the kernel distribute exactly these services, and nothing that
	// an earlier Apply of this value had put there. Only what differs is changed;
	// what others changed meanwhile is repaired, and counted. A table that is not
	// valid changes nothing ([ErrInvalid]). What [Backend.Read] fills in is not looked at.
	Apply(ctx context.Context, t Table) error
	// Change makes single changes, in order. One that cannot be made keeps none behind
	// it away; the error joins a [*ChangeError] for each, with [ErrServiceExists],
	// [ErrNoService], [ErrDestinationExists], [ErrNoDestination] or [ErrNoScheduler].
	Change(ctx context.Context, changes ...Change) error
	// Flush removes all services, whoever made them.
	Flush(ctx context.Context) error
	// Zero sets the counters of a service to 0, or with nil those of all.
	Zero(ctx context.Context, s *Service) error
	// Read is what the kernel has, with its counters.
	Read(ctx context.Context) (Table, error)
	// Connections lists those that are distributed now.
	Connections(ctx context.Context) ([]Connection, error)
	// Repairs counts how often Apply found that the kernel no longer had what the
	// Apply before it had put there.
	Repairs() int
}

// Open returns the way by which this kernel distributes connections, and a sentence
// for people that says which it is and why.
func Open(context.Context) (Backend, string, error) {
	none := Available()
	if none == nil {
		return &Kernel{}, "services are carried out by the kernel's IPVS", nil
	}
	if err := alone(func(w *wire) error { _, err := generation(w); return err }); err != nil {
		return nil, "", fmt.Errorf("%w; and nftables does not help: %w", none, err)
	}
	return &NFT{}, fmt.Sprintf("services are carried out by nftables: %v", none), nil
}
