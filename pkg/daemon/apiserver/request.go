package apiserver

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/quorate/quorate/pkg/client"
	limit "github.com/quorate/quorate/pkg/config/limits"
)

var (
	errLongRequest  = fmt.Errorf("the request is longer than %d MB, the most that is read", client.MaxLine>>20)
	errLargeRequest = fmt.Errorf("the request has more than %d MB; the limit of a configuration is %d MB", limit.RequestBytes>>20, limit.DocumentBytes>>20)
	errBusy         = errors.New("the cluster daemon is busy with another large request; try again")
	errNoJSON       = errors.New("the request is no JSON document: it does not begin with {")
)

// Sizes in bytes of what readRequest reads at once and keeps together.
const (
	lineBuffer = 32 << 10
	linePiece  = 1 << 20
	// smallRequest is what a request may have without a turn of its own.
	smallRequest = 256 << 10
)

// readRequest reads one line. What does not begin as a request is refused at
// once, and a line that is too long as soon as it is: the errors are errNoJSON
// and errLongRequest. The last line may lack its end.
//
// A bufio.Scanner would look through all of a long line again whenever another
// piece of it arrives.
//
// admitLarge is called once a line outgrows smallRequest; its error refuses the line.
func readRequest(r *bufio.Reader, admitLarge func() error) ([]byte, error) {
	var pieces [][]byte
	var refused error
	total := 0
	for {
		part, err := r.ReadSlice('\n')
		if total == 0 {
			part = bytes.TrimLeft(part, " \t\r\n")
			if len(part) > 0 && part[0] != '{' {
				return nil, errNoJSON
			}
			if len(part) == 0 && (err == nil || errors.Is(err, bufio.ErrBufferFull)) {
				continue
			}
		}
		if total += len(part); total > client.MaxLine {
			return nil, errLongRequest
		}
		if total > smallRequest && total-len(part) <= smallRequest {
			refused = admitLarge()
		}
		if total > limit.RequestBytes {
			refused = errLargeRequest
		}
		if refused != nil { // read on without keeping it: the client listens after it has written
			if pieces = nil; errors.Is(err, bufio.ErrBufferFull) {
				continue
			}
			return nil, refused
		}
		n := len(pieces) - 1
		if n < 0 || len(pieces[n]) > linePiece {
			pieces, n = append(pieces, nil), n+1
		}
		pieces[n] = append(pieces[n], part...)
		switch {
		case errors.Is(err, bufio.ErrBufferFull):
		case err == nil, errors.Is(err, io.EOF) && total > 0:
			if len(pieces) == 1 {
				return pieces[0], nil
			}
			return slices.Concat(pieces...), nil
		default:
			return nil, err
		}
	}
}
