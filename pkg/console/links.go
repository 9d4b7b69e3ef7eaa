package console

import (
	"context"
	"time"

	"github.com/quorate/quorate/pkg/auth/access"
)

// makeLink makes a link by which anybody may look, as its maker sees things.
func makeLink(ctx context.Context, q *question) (string, error) {
	length, _ := time.ParseDuration(q.text("for")) // the daemon refuses the zero of a mistake
	ticket, err := ask(ctx, q.daemon, access.VerbLink, length)
	if err != nil {
		return "", err
	}
	return "view/" + ticket.Text + "/", nil
}
