package readiness

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/pkg/finding"
)

// The directives of the well-known services that name a file, in lower case.
var (
	certificateDirectives = strings.Fields("ssl_certificate sslcertificatefile tls-cert-file")
	keyDirectives         = strings.Fields("ssl_certificate_key sslcertificatekeyfile tls-key-file")
)

// needNamedFiles checks the files that a configuration names. A service's own test ends at its
// first complaint, which may be excused, and takes no offence at an expired certificate.
func (c *check) needNamedFiles(config string, as account) {
	readConfig(config, func(words []string) {
		directive := strings.ToLower(words[0])
		if i := slices.Index(words, "crt"); directive == "bind" && i > 0 { // HAProxy, which tries other names too
			if i+1 < len(words) && filepath.IsAbs(words[i+1]) && c.covering(words[i+1]) == nil {
				c.needCurrent(words[i+1])
			}
			return
		}
		if len(words) < 2 || !filepath.IsAbs(words[1]) || strings.ContainsAny(words[1], `$*?[%\`) {
			return
		}
		switch path := words[1]; {
		case strings.Contains(directive, "log"):
			c.logs = append(c.logs, path)
			if exists(filepath.Dir(path)) {
				c.needSpace(path)
			}
		case len(words) > 2: // a name with a space
		case directive == "include":
			c.needAccess(path, c.needPath("included file", path), as, mayRead)
		case slices.Contains(certificateDirectives, directive):
			c.needCertificate(path, as)
		case slices.Contains(keyDirectives, directive):
			c.needAccess(path, c.needPath("TLS key", path), as, mayRead)
		case directive == "root", directive == "documentroot":
			c.expectPath("document root", path, account{})
		}
	})
}

func (c *check) needCertificate(path string, as account) {
	if st := c.needPath("TLS certificate", path); st != nil {
		c.needAccess(path, st, as, mayRead)
		c.needCurrent(path)
	}
}

// needCurrent checks the dates of the first certificate in a file.
func (c *check) needCurrent(path string) {
	if cert := firstCertificate(path); cert != nil && time.Now().After(cert.NotAfter) {
		const remedy = "install the current certificate"
		text := c.say("the TLS certificate %s expired on %s", path, cert.NotAfter.Format(time.DateOnly))
		if c.differs(finding.CertificateExpired, remedy, "%s", text); c.here && len(c.Found) == 0 {
			c.Found = finding.List{finding.CertificateOverdue.New(c.id, c.Node, text, remedy)}
		}
	}
}

// expectPath checks a path that the service may be able to do without.
func (c *check) expectPath(what, path string, as account) {
	if c.provider(path) != nil && !exists(path) || c.covering(path) != nil || c.madeByStart(path) {
		return
	}
	if st, err := os.Stat(path); err != nil {
		c.differs(finding.ContentMissing, "copy it from the node that runs the resource", "the %s %s does not exist", what, path)
	} else if problem := denied(path, st, as, mayRead); problem != "" {
		c.differs(finding.ContentMissing, "correct it with chown or chmod, as on the other nodes", "%s", problem)
	}
}

// differs notes a fault that does not count if the resource runs in spite of it; see [finding.Readiness.Refutes].
func (c *check) differs(cause finding.Cause, remedy, format string, args ...any) {
	o := finding.Obstacle{Resource: c.id, Cause: cause, Text: c.say(format, args...)}
	if slices.ContainsFunc(c.doubts, func(d finding.Obstacle) bool { return d.Cause == cause }) {
		return
	}
	if !c.here {
		o.Remedy = remedy
	}
	c.doubts = append(c.doubts, o)
}
