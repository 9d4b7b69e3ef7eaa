package probe

import (
	"context"
	"fmt"
	"time"

	"github.com/go-ldap/ldap/v3"
)

// askLDAP binds, with the login where there is one, and reads the entry that the
// request names.
func askLDAP(ctx context.Context, r *run) error {
	dial := r.dial
	if r.Kind == "ldaps" {
		dial = r.dialTLS
	}
	c, err := dial(ctx)
	if err != nil {
		return err
	}
	l := ldap.NewConn(c, r.Kind == "ldaps")
	l.Start()
	defer l.Close()
	if end, ok := ctx.Deadline(); ok {
		l.SetTimeout(time.Until(end))
	}
	if r.Login == "" || r.Password == "" {
		err = l.UnauthenticatedBind("")
	} else {
		err = l.Bind(r.Login, r.Password)
	}
	if err != nil {
		return fmt.Errorf("bind: %w", err)
	}
	if r.Request == "" {
		return nil
	}
	found, err := l.SearchWithPaging(ldap.NewSearchRequest(r.Request, ldap.ScopeBaseObject, ldap.NeverDerefAliases, 0, 0, false, "(objectClass=*)", nil, nil), 1)
	if err != nil {
		return fmt.Errorf("search of %q: %w", r.Request, err)
	}
	if len(found.Entries) == 0 {
		return fmt.Errorf("%w: there is no entry %q", ErrAnswer, r.Request)
	}
	text := found.Entries[0].DN + "\n"
	for _, a := range found.Entries[0].Attributes {
		for _, v := range a.Values {
			text += a.Name + ": " + v + "\n"
		}
	}
	return r.want.match([]byte(text), r.quote)
}
