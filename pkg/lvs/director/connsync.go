package director

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/vishvananda/netlink"

	"github.com/quorate/quorate/pkg/lvs"
	"github.com/quorate/quorate/pkg/lvs/ipvs"
)

// syncDaemon returns the connection sync that the definitions ask for; the zero value is
// none. A cluster of one node has no links and needs none.
func syncDaemon(setup lvs.Setup, links []string) (ipvs.SyncDaemon, error) {
	if setup.Sync == lvs.SyncOff || setup.Sync == "" && len(links) == 0 {
		return ipvs.SyncDaemon{}, nil
	}
	if setup.Sync != "" {
		links = []string{setup.Sync}
	}
	for _, name := range links {
		if l, err := netlink.LinkByName(name); err == nil { // which may be an alternative one
			return ipvs.SyncDaemon{Interface: l.Attrs().Name, SyncID: setup.SyncID}, nil
		}
	}
	if setup.Sync != "" {
		return ipvs.SyncDaemon{}, fmt.Errorf("there is no interface %s; name another with quorate lvs set --sync", setup.Sync)
	}
	return ipvs.SyncDaemon{}, errors.New("no cluster link is a network interface; name one with quorate lvs set --sync")
}

// synchronise runs both of the kernel's sync daemons, so that nothing has to change when
// the address moves, and returns their interface. Daemons that others started stay.
func (h *host) synchronise(ctx context.Context, setup lvs.Setup, links []string) (over string, err error) {
	k, ok := h.kernel.(*ipvs.Kernel)
	if !ok || !h.manage {
		return "", nil
	}
	want, err := syncDaemon(setup, links)
	if err != nil {
		return "", err
	}
	running, err := k.Daemons(ctx)
	if err != nil {
		return "", err
	}
	same := func(a, b ipvs.SyncDaemon) bool { return a.Interface == b.Interface && a.SyncID == b.SyncID }
	for _, role := range []ipvs.Role{ipvs.Master, ipvs.Backup} {
		if i := slices.IndexFunc(running, func(d ipvs.SyncDaemon) bool { return d.Role == role }); i >= 0 {
			if same(running[i], want) || !same(running[i], h.syncing) {
				over = running[i].Interface
				continue
			}
			err = errors.Join(err, k.StopDaemon(ctx, role))
		}
		if want.Interface != "" {
			over, err = want.Interface, errors.Join(err, k.StartDaemon(ctx, ipvs.SyncDaemon{Role: role, Interface: want.Interface, SyncID: want.SyncID}))
		}
	}
	if h.syncing = want; err != nil {
		return "", err
	}
	return over, nil
}
