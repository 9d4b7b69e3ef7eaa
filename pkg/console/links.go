package console

import (
	"context"
	"time"

	"github.com/quorate/quorate/pkg/auth/access"
	"github.com/quorate/quorate/pkg/auth/accounts"
	"github.com/quorate/quorate/pkg/client"
)

// makeLink makes a link by which anybody may look, as its maker sees things.
func makeLink(ctx context.Context, q *question) (string, error) {
	length, _ := time.ParseDuration(q.text("for")) // the daemon refuses the zero of a mistake
	ticket, err := ask(ctx, q.daemon, access.VerbLink, accounts.LinkRequest{Length: length, Note: q.text("note")})
	if err != nil {
		return "", err
	}
	return "view/" + ticket.Text + "/", nil
}

func linksView(ctx context.Context, q *question) ([]accounts.Link, error) {
	return client.Query[[]accounts.Link](ctx, q.daemon, &client.Request{Verb: access.VerbLinks})
}

func revokeLink(ctx context.Context, q *question) (string, error) {
	if _, err := ask(ctx, q.daemon, access.VerbRevokeLink, q.text("link")); err != nil {
		return "", err
	}
	q.server.log.Info(q.visitor.User + " has revoked a link")
	return "The link has ended", nil
}
