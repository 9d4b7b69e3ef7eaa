package console

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"syscall"

	"github.com/quorate/quorate/pkg/auth/accounts"
)

// dropPrivileges makes a console that root has started the account of [accounts.VisitOwner], for good.
func dropPrivileges(log *slog.Logger) error {
	if os.Geteuid() != 0 {
		return nil
	}
	if ids, err := os.ReadFile("/proc/self/uid_map"); err == nil {
		if f := strings.Fields(string(ids)); len(f) == 3 && f[2] == "1" {
			log.Warn("this user namespace has no account but its root, so the console stays that")
			return nil
		}
	}
	uid, gid := accounts.VisitOwner()
	if err := errors.Join(syscall.Setgroups(nil), syscall.Setresgid(gid, gid, gid), syscall.Setresuid(uid, uid, uid)); err != nil {
		return fmt.Errorf("cannot change from root to the user %d: %w", uid, err)
	}
	return nil
}
