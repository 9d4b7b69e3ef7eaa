package probe

import (
	"bufio"
	"cmp"
	"context"
	"crypto/md5"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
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

// askHTTP fetches a page from the server.
func askHTTP(ctx context.Context, r *run) error {
	p := page{scheme: string(r.Kind), host: cmp.Or(r.Host, hostHeader(r.Addr, r.Kind == "https")), target: r.Request}
	if u, err := url.Parse(r.Request); err == nil && u.Host != "" {
		p.host = cmp.Or(r.Host, u.Host)
		if r.Kind != "http_proxy" {
			p.target = u.RequestURI()
		}
	}
	if r.Kind == "http_proxy" {
		p.scheme = "http"
	} else if !strings.HasPrefix(p.target, "/") {
		p.target = "/" + p.target
	}
	return r.browse(ctx, p)
}

// URL checks the page at an http or https URL, whose host may be a name. The page must match
// the expression; without one, any answer passes.
func URL(ctx context.Context, u *url.URL, expression string) error {
	want, err := Compile(expression)
	if err != nil {
		return err
	}
	r := &run{Spec: &Spec{}, want: want, name: u.Hostname()}
	if want == nil {
		r.Status = "100-599"
	}
	if r.codes, err = parseStatus(r.Status); err != nil {
		return err
	}
	return r.browse(ctx, page{scheme: u.Scheme, host: u.Host, port: cmp.Or(u.Port(), u.Scheme), target: u.RequestURI(), user: u.User})
}

// page is what one request asks for. It names no machine, because that is always the checked one.
type page struct {
	// host is the Host header, and an empty port is that of the check.
	scheme, host, port, target string
	user                       *url.Userinfo
}

// browse fetches a page, follows redirects within the machine, and judges the last answer.
func (r *run) browse(ctx context.Context, first page) error {
	at, via := first, ""
	needsPage := r.want != nil || r.Digest != ""
	for range 1 + maxRedirects {
		c, err := r.open(ctx, at)
		if err != nil {
			// The public port of a site, above all that of https, is often another machine's job.
			if at.port != first.port && !needsPage && !r.Ldirectord {
				return nil
			}
			return fmt.Errorf("%s%w", via, err)
		}
		location, err := r.fetch(c, at)
		c.Close()
		if err != nil {
			return fmt.Errorf("%s%w", via, err)
		} else if location == "" {
			return nil
		}
		to, err := url.Parse(location)
		if err != nil || !slices.Contains([]string{"", "http", "https"}, to.Scheme) {
			if needsPage {
				return fmt.Errorf("%w: %s redirects to %q, which is no web page", ErrAnswer, first.target, location)
			}
			return nil
		}
		var own bool
		// Another name may be this site's or that of a login service, so only a page that is needed is looked for here.
		if at, own = r.redirected(at, to); !own && !needsPage {
			return nil
		}
		via = fmt.Sprintf("%s redirects to %s, and on this server: ", first.target, to.Redacted())
	}
	return fmt.Errorf("%w: %s redirects more than %d times", ErrAnswer, first.target, maxRedirects)
}

// redirected returns where a redirect leads on the checked machine, and whether it names that machine.
func (r *run) redirected(from page, location *url.URL) (next page, own bool) {
	base := &url.URL{Scheme: from.scheme, Host: from.host}
	if r.Ldirectord {
		base.Host = hostHeader(r.Addr, r.Kind == "https")
	}
	if u, err := base.Parse(from.target); err == nil {
		base = u
	}
	to := base.ResolveReference(location)
	own = strings.EqualFold(to.Hostname(), base.Hostname()) || to.Hostname() == r.Addr.Addr().String() || strings.EqualFold(to.Hostname(), (&url.URL{Host: r.Host}).Hostname())
	if r.Kind == "http_proxy" {
		return page{scheme: from.scheme, host: to.Host, target: to.String()}, own
	}
	next = page{scheme: to.Scheme, host: to.Host, port: from.port, target: to.RequestURI()}
	if own {
		next.user = from.user
	}
	// A site's name without a port tells nothing of the port on which a real server serves it.
	if to.Scheme != base.Scheme || to.Port() != base.Port() && (own || to.Port() != "") {
		next.port = cmp.Or(to.Port(), to.Scheme)
	}
	return next, own
}

// open connects to the port of a page.
func (r *run) open(ctx context.Context, p page) (*conn, error) {
	c, err := r.dialPort(ctx, p.port)
	if err == nil && p.scheme == "https" {
		return r.secure(ctx, c, p.host)
	}
	return c, err
}

// fetch makes one request. It returns either the verdict or a redirect.
func (r *run) fetch(c *conn, p page) (location string, err error) {
	method, login := cmp.Or(r.Method, http.MethodGet), ""
	if p.user != nil {
		password, _ := p.user.Password()
		login = "Authorization: Basic " + base64.StdEncoding.EncodeToString([]byte(p.user.Username()+":"+password)) + "\r\n"
	}
	if _, err := fmt.Fprintf(c, "%s %s HTTP/1.1\r\nHost: %s\r\nUser-Agent: quorate\r\nAccept: */*\r\n%sConnection: close\r\n\r\n", method, strings.ReplaceAll(p.target, " ", "%20"), p.host, login); err != nil {
		return "", err
	}
	a, err := readAnswer(bufio.NewReaderSize(c, 1024), method, r.quote)
	if err != nil {
		return "", err
	}
	c.allow(maxPage)
	if a.location != "" && r.Status == "" && slices.Contains([]int{301, 302, 303, 307, 308}, a.code) {
		return a.location, nil
	}
	if !slices.ContainsFunc(r.codes, func(c [2]int) bool { return c[0] <= a.code && a.code <= c[1] }) {
		return "", fmt.Errorf("%w: %s %s is answered by %s", ErrAnswer, method, p.target, a.status)
	}
	return "", r.judgePage(a.body)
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
