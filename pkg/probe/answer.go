package probe

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httputil"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"syscall"
)

// answer is what a check needs of an HTTP response.
type answer struct {
	code             int
	status, location string
	body             io.Reader
}

var statusLine = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^HTTP/\d(?:\.\d)?\s+((\d{3})\b.*)`) })

// readAnswer reads a response as leniently as curl does. [http.ReadResponse] refuses what
// health scripts behind xinetd or nc commonly send, such as a head that just ends.
func readAnswer(in *bufio.Reader, method string, quote func([]byte) string) (a answer, err error) {
	for a.code < http.StatusOK { // skips interim responses, such as 103 Early Hints
		line, err := in.ReadString('\n')
		m := statusLine().FindStringSubmatch(strings.TrimSpace(line))
		if m == nil && line == "" {
			return a, fmt.Errorf("no HTTP response: %w", err)
		} else if m == nil {
			return a, fmt.Errorf("%w: %s is no HTTP response", ErrAnswer, quote([]byte(line)))
		}
		a = answer{status: m[1], body: in}
		a.code, _ = strconv.Atoi(m[2]) // three digits
		if err := a.readFields(in); err != nil {
			return a, err
		}
	}
	if method == http.MethodHead || a.code == http.StatusNoContent || a.code == http.StatusNotModified {
		a.body = http.NoBody
	}
	return a, nil
}

// readFields reads the header fields, and passes over those that are malformed.
func (a *answer) readFields(in *bufio.Reader) error {
	for chunked := false; ; {
		line, err := in.ReadString('\n')
		// A server that closes without having read the request resets the connection.
		if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, syscall.ECONNRESET) {
			return err
		}
		name, value, _ := strings.Cut(line, ":")
		switch value = strings.TrimSpace(value); strings.ToLower(name) {
		case "location":
			a.location = value
		case "transfer-encoding":
			if strings.HasSuffix(strings.ToLower(value), "chunked") {
				a.body, chunked = httputil.NewChunkedReader(in), true
			}
		case "content-length":
			if n, err := strconv.ParseInt(value, 10, 64); err == nil && n >= 0 && !chunked {
				a.body = io.LimitReader(in, n)
			}
		}
		if err != nil || strings.TrimRight(line, "\r\n") == "" {
			return nil
		}
	}
}
