package daemon

import (
	"bytes"
	"context"
	"os/exec"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// fetch runs a line of the shell and asks for its output until the last piece.
func fetch(t *testing.T, line string) (text []byte, pieces int, last *client.Response) {
	ctx, cancel := context.WithCancel(t.Context())
	o := &output{asks: make(chan func(*client.Response), 1), cancel: cancel}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		o.serve(exec.CommandContext(ctx, "sh", "-c", line), "alice", ctx.Done(), nil)
	}()
	defer func() {
		cancel()
		<-ended
	}()
	for {
		answer := make(chan *client.Response, 1)
		o.asks <- func(r *client.Response) { answer <- r }
		last = <-answer
		if len(last.Data) > pieceSize {
			t.Errorf("a piece has %d bytes", len(last.Data))
		}
		text = append(text, last.Data...)
		pieces++
		if !last.More {
			return text, pieces, last
		}
	}
}

func TestOutputComesInPieces(t *testing.T) {
	t.Parallel()
	text, pieces, last := fetch(t, "yes | head -c 40000")
	if !bytes.Equal(text, bytes.Repeat([]byte("y\n"), 20000)) || pieces != 3 || last.Code != 0 {
		t.Errorf("%d bytes in %d pieces, the last %+v", len(text), pieces, last)
	}
	// A full piece may be the last: then an empty one ends it.
	if text, pieces, last := fetch(t, "yes | head -c 16384"); len(text) != pieceSize || pieces != 2 || last.Code != 0 {
		t.Errorf("%d bytes in %d pieces, the last %+v", len(text), pieces, last)
	}
	text, _, last = fetch(t, "echo begun; exit 3")
	if last.Code != exitcode.Error || !strings.Contains(last.Error, "alice has not finished its part of the report (exit status 3)") {
		t.Errorf("a program that fails: %q, then %+v", text, last)
	}
}
