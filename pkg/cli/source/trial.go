package source

import (
	"fmt"
	"os"
	"os/user"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// trialAccount returns the account that CIB_user names, to try access control on a
// file or a shadow. It need not exist on this machine; it has no groups then.
func trialAccount() (cib.Account, bool) {
	name := os.Getenv(client.EnvUser)
	if name == "" {
		return cib.Account{}, false
	}
	if u, err := user.Lookup(name); err == nil {
		return cib.AccountOf(u), true
	}
	return cib.Account{Name: name}, true
}

// readableLocal returns what the account of CIB_user may see of a file.
func readableLocal(env *cli.Env, path string) (*Document, error) {
	doc, err := local(env, path)
	account, ok := trialAccount()
	if err != nil || !ok {
		return doc, err
	}
	if doc.Root = cib.ACLOf(doc.Root, account).Readable(doc.Root); doc.Root == nil {
		err := fmt.Errorf("%w: no role lets the user %s (CIB_user) read anything of %s", cib.ErrDenied, account.Name, path)
		return nil, &exitcode.Exit{Code: cib.ExitCode(err), Err: err}
	}
	return doc, nil
}

// asTrialAccount subjects a change to the permissions of CIB_user, unless it is
// restricted already.
func asTrialAccount(op cib.Op) cib.Op {
	if account, ok := trialAccount(); ok && !op.Restricted {
		op.Restricted, op.User, op.Groups = !account.Unlimited(), account.Name, account.Groups
	}
	return op
}
