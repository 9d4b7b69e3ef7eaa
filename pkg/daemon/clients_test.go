package daemon

import (
	"context"
	"log/slog"
	"testing"

	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/client"
	limit "github.com/quorate/quorate/pkg/internal/limits"
)

func TestLimitsOfClients(t *testing.T) {
	dir := t.TempDir()
	ln, err := listen(dir, false)
	if err != nil {
		t.Fatal(err)
	}
	s := &server{ln: ln, log: slog.New(slog.DiscardHandler), handle: func(_ context.Context, _ caller, _ *client.Request, reply func(*client.Response) error) error {
		return reply(&client.Response{})
	}}
	go s.accept(t.Context(), s.ln)
	var first *client.Client
	for i := range limit.ClientsPerProcess + 1 {
		c, err := client.Dial(dir)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		if i == 0 {
			first = c
		}
		if _, err = c.Do(t.Context(), &client.Request{Verb: client.VerbCIB}); (cli.ExitCode(err) == cli.ExitTempFail) != (i == limit.ClientsPerProcess) {
			t.Fatalf("connection %d: %v", i, err)
		}
	}
	if _, err := s.clients.enter(caller{known: true, pid: -1}); err != nil {
		t.Errorf("another process: %v", err)
	}
	_, err = first.Do(t.Context(), &client.Request{Verb: client.VerbEdit, Edit: make([]byte, limit.RequestBytes)})
	if cli.ExitCode(err) != cli.ExitDataErr {
		t.Errorf("a large request: %v", err)
	}
}
