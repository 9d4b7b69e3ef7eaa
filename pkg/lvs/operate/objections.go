package operate

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"reflect"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/lvs"
	"github.com/quorate/quorate/pkg/lvs/ipvs"
	"github.com/quorate/quorate/pkg/probe"
)

// Objections lists the harm that a valid change would do. Only with probe does it use the network.
func Objections(ctx context.Context, live, want *cib.Element, probe bool) (out []string) {
	before := lvs.Stored(live)
	after := lvs.Stored(want)
	reports := lvs.ReadReports(live)
	for _, s := range after.Services {
		old := before.Find(s.Name)
		if old == nil || old.Get("address") != s.Get("address") {
			out = append(out, rivals(reports, s)...)
		}
		if a := s.Anycast(); a.IsValid() && (old == nil || old.Anycast() != a) {
			if subnet, near := LocalNetworks().Around(a); near {
				out = append(out, fmt.Sprintf("every director would answer for %s in its own network %s; an anycast address must be outside it", a, subnet))
			}
		}
		serves := slices.ContainsFunc(lvs.Only(s.Name, reports), func(r lvs.Report) bool { return slices.ContainsFunc(r.Services, lvs.ServiceReport.Serves) })
		switch revealed, err := s.WithSecrets(); {
		case !probe || errors.Is(err, fs.ErrPermission): // only root can try a check that has a secret
		case err != nil && reflect.DeepEqual(old, &s): // not the doing of this change
		case err != nil:
			out = append(out, fmt.Sprintf("every check of %s would fail: %v", s.Name, err))
		case old != nil && serves && !reflect.DeepEqual(checksOf(*old, true), checksOf(s, true)):
			if err := anyPasses(ctx, checksOf(revealed, false)); err != nil {
				out = append(out, fmt.Sprintf("no real server of %s would pass its check, as tried from this node: %v", s.Name, err))
			}
		}
	}
	if probe {
		var directors []string
		for _, r := range reports {
			directors = append(directors, strings.ToLower(r.Node))
		}
		out = append(out, AddressObjections(ctx, live, want, directors, "check the address and --nic")...)
	}
	return out
}

// rivals tells of an ldirectord that runs the same service from a file.
func rivals(reports []lvs.Report, s lvs.Service) []string {
	own, _ := s.Compile() // the change is valid
	same := func(v lvs.ServiceReport) bool {
		return v.Protocol == s.Get("protocol") && slices.ContainsFunc(own.Spread(own.Service), func(k ipvs.Service) bool { return k.Addr.String() == v.Address })
	}
	for _, r := range reports {
		if r.Source != lvs.Source && slices.ContainsFunc(r.Services, same) {
			return []string{fmt.Sprintf("ldirectord on %s serves %s from %s; the two would overwrite each other's table until you stop that one", r.Node, s.Get("address"), r.Source)}
		}
	}
	return nil
}

// checksOf returns the checks of all real servers, or of those that may get connections.
func checksOf(s lvs.Service, all bool) (out []probe.Spec) {
	v, _ := s.Compile()
	for _, r := range v.Reals {
		if all || r.Weight > 0 && !v.Drained[r.Addr] {
			out = append(out, r.Check)
		}
	}
	return out
}

// anyPasses runs checks side by side, and returns the error of one unless any passes.
func anyPasses(ctx context.Context, specs []probe.Spec) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := make(chan error, len(specs))
	for _, spec := range specs {
		run, err := probe.New(spec)
		if err != nil {
			return nil // the server has no check, and so is always up
		}
		go func() { results <- run(ctx).Err }()
	}
	err := errors.New("all that remain are drained")
	for range specs {
		if err = <-results; err == nil {
			break
		}
	}
	return err
}
