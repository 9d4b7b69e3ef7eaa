package apiserver

import (
	"fmt"
	"log/slog"
	"os"
	"os/user"
	"slices"
	"strconv"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/config/hacf"
)

// AdminGroup is the group whose members may talk to the daemon.
const AdminGroup = "haclient"

// socketClients are the names under which an apiauth line opens the socket of
// commands to more accounts.
var socketClients = []string{"cib", "crmd", "anon", "default"}

// admission says who may talk to the daemon over its socket: root, the account
// of the daemon, hacluster, the group haclient, and whom apiauth lines name.
type admission struct {
	uids, gids map[uint32]bool
	// open tells that others than root and the group haclient are let in, so that
	// the mode of the socket cannot keep the rest out.
	open bool
}

// newAdmission resolves the names; one that this node does not know is said in
// the log, and lets nobody in.
func newAdmission(conf *hacf.Config, log *slog.Logger) *admission {
	a := &admission{uids: map[uint32]bool{0: true, uint32(os.Getuid()): true}, gids: map[uint32]bool{}}
	if u, err := user.Lookup(cib.Owner); err == nil {
		a.uids[number(u.Uid)] = true
	}
	if g, err := user.LookupGroup(AdminGroup); err == nil {
		a.gids[number(g.Gid)] = true
	}
	for _, rule := range conf.Apiauth {
		if !slices.Contains(socketClients, rule.Client) {
			continue
		}
		for _, name := range rule.UIDs {
			if u, err := lookupUser(name); err != nil {
				log.Warn(fmt.Sprintf("%s:%d: apiauth %s: %v; the name lets nobody in", conf.File, rule.Line, rule.Client, err))
			} else if !a.uids[u] {
				a.uids[u], a.open = true, true
			}
		}
		for _, name := range rule.GIDs {
			if g, err := lookupGroup(name); err != nil {
				log.Warn(fmt.Sprintf("%s:%d: apiauth %s: %v; the name lets nobody in", conf.File, rule.Line, rule.Client, err))
			} else if !a.gids[g] {
				a.gids[g], a.open = true, true
			}
		}
	}
	return a
}

// number reads an id as the account files have it.
func number(s string) uint32 {
	n, _ := strconv.ParseUint(s, 10, 32)
	return uint32(n)
}

func lookupUser(name string) (uint32, error) {
	if n, err := strconv.ParseUint(name, 10, 32); err == nil {
		return uint32(n), nil
	}
	u, err := user.Lookup(name)
	if err != nil {
		return 0, fmt.Errorf("there is no user %s on this node", name)
	}
	return number(u.Uid), nil
}

func lookupGroup(name string) (uint32, error) {
	if n, err := strconv.ParseUint(name, 10, 32); err == nil {
		return uint32(n), nil
	}
	g, err := user.LookupGroup(name)
	if err != nil {
		return 0, fmt.Errorf("there is no group %s on this node", name)
	}
	return number(g.Gid), nil
}

// admits tells whether a process may talk to the daemon.
func (a *admission) admits(who *Caller) bool {
	if !who.known {
		return false
	}
	if a.uids[who.uid] {
		return true
	}
	u, err := user.LookupId(strconv.Itoa(int(who.uid)))
	if err != nil {
		return a.gids[who.gid] && who.User == strconv.Itoa(int(who.uid)) // unless it had an account when it connected
	}
	list, _ := u.GroupIds() // none, if they cannot be read
	return a.gids[who.gid] || slices.ContainsFunc(list, func(id string) bool { return a.gids[number(id)] })
}
