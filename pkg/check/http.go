package check

import (
	"bufio"
	"cmp"
	"context"
	"crypto/md5"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// maxAnswer bounds what is read of an answer.
const maxAnswer = 1 << 20

// maxRedirects is how many redirects a check follows, as ldirectord's does.
const maxRedirects = 7

// statusRanges are the HTTP status codes that pass.
type statusRanges [][2]int

func parseStatus(text string) (out statusRanges, err error) {
	for part := range strings.SplitSeq(cmp.Or(text, "200-299"), ",") {
		from, to, isRange := strings.Cut(part, "-")
		if !isRange {
			to = from
		}
		low, _ := strconv.Atoi(from)
		high, _ := strconv.Atoi(to)
		if low < 100 || high < low || high > 599 {
			return nil, fmt.Errorf("%q is not a list of HTTP status codes such as 200-299,401", text)
		}
		out = append(out, [2]int{low, high})
	}
	return out, nil
}

// askHTTP fetches a page, follows redirects and judges the last answer.
func askHTTP(ctx context.Context, r *run) error {
	at := &url.URL{Scheme: string(r.Kind), Host: hostHeader(r.Addr, r.Kind == "https")}
	target, host := r.Request, r.Host
	if u, err := url.Parse(r.Request); err == nil && u.Host != "" {
		host = cmp.Or(host, u.Host)
		if r.Kind != "http_proxy" {
			target = u.RequestURI()
		}
	}
	if r.Kind != "http_proxy" && !strings.HasPrefix(target, "/") {
		target = "/" + target
	}
	location, err := r.fetch(ctx, target, cmp.Or(host, at.Host))
	if location == "" {
		return err
	}
	if u, err := at.Parse(target); err == nil {
		at = u
	}
	for range maxRedirects {
		if at, err = at.Parse(location); err != nil {
			return fmt.Errorf("%w: %s redirects: %w", ErrAnswer, target, err)
		}
		if location, err = r.follow(ctx, at); err != nil {
			return fmt.Errorf("%s redirects to %s: %w", target, at.Redacted(), err)
		}
		if location == "" {
			return nil
		}
	}
	return fmt.Errorf("%w: %s redirects more than %d times", ErrAnswer, target, maxRedirects)
}

// follow fetches the page that a redirect names.
func (r *run) follow(ctx context.Context, to *url.URL) (location string, err error) {
	if to.Scheme != "http" && to.Scheme != "https" {
		return "", errors.New("only http and https are followed")
	}
	if r.Kind == "http_proxy" {
		return r.fetch(ctx, to.String(), to.Host)
	}
	next := &run{Spec: new(*r.Spec), want: r.want, codes: r.codes, redirect: net.JoinHostPort(to.Hostname(), cmp.Or(to.Port(), to.Scheme))}
	next.Kind, next.Host = Kind(to.Scheme), to.Host
	return next.fetch(ctx, to.RequestURI(), to.Host)
}

// fetch makes one request. It returns either the verdict or a redirect to follow.
func (r *run) fetch(ctx context.Context, target, host string) (location string, err error) {
	dial := r.dial
	if r.Kind == "https" {
		dial = r.dialTLS
	}
	c, err := dial(ctx)
	if err != nil {
		return "", err
	}
	defer c.Close()
	method := cmp.Or(r.Method, http.MethodGet)
	if _, err := fmt.Fprintf(c, "%s %s HTTP/1.1\r\nHost: %s\r\nUser-Agent: quorate\r\nAccept: */*\r\nConnection: close\r\n\r\n", method, strings.ReplaceAll(target, " ", "%20"), host); err != nil {
		return "", err
	}
	answer, err := http.ReadResponse(bufio.NewReaderSize(c, 1024), &http.Request{Method: method})
	if err != nil {
		return "", err
	}
	// The body is not closed, which would read it to its end; the connection is.
	c.allow(maxPage)
	code := answer.StatusCode
	if to := answer.Header.Get("Location"); to != "" && r.Status == "" && slices.Contains([]int{301, 302, 303, 307, 308}, code) {
		return to, nil
	}
	if !slices.ContainsFunc(r.codes, func(c [2]int) bool { return c[0] <= code && code <= c[1] }) {
		return "", fmt.Errorf("%w: %s %s is answered by %s", ErrAnswer, method, target, answer.Status)
	}
	return "", r.judgePage(answer.Body)
}

func (r *run) judgePage(page io.Reader) error {
	if r.want == nil && r.Digest == "" {
		return nil
	}
	body, err := io.ReadAll(io.LimitReader(page, maxAnswer))
	if err != nil && !errors.Is(err, io.ErrUnexpectedEOF) {
		return err
	}
	if r.Digest != "" {
		sum := md5.New()
		sum.Write(body)
		if _, err := io.Copy(sum, page); err != nil {
			return err
		}
		if got := hex.EncodeToString(sum.Sum(nil)); !strings.EqualFold(got, r.Digest) {
			return fmt.Errorf("%w: the MD5 sum of the page is %s, not %s", ErrAnswer, got, r.Digest)
		}
	}
	return r.want.match(body, r.quote)
}

// hostHeader is the address as browsers send it.
func hostHeader(a netip.AddrPort, secure bool) string {
	if a.Port() == 80 && !secure || a.Port() == 443 && secure {
		if a.Addr().Is6() {
			return "[" + a.Addr().String() + "]"
		}
		return a.Addr().String()
	}
	return a.String()
}
