package readiness

import (
	"cmp"
	"crypto"
	"crypto/x509"
	"encoding/pem"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/quorate/quorate/pkg/finding"
)

// untested has, by service, the directives that name something which its start needs and its
// own test ignores: a "user", a "group", a "directory", or a "file" that it creates in a directory.
var untested = map[string]map[string]string{
	"haproxy": {"chroot": "directory", "stats socket": "file", "pidfile": "file", "user": "user", "group": "group"},
	"apache":  {"customlog": "file", "transferlog": "file", "errorlog": "file", "pidfile": "file", "chrootdir": "directory", "user": "user", "group": "group"},
	"squid":   {"cache_effective_user": "user", "cache_effective_group": "group", "pid_filename": "file", "access_log": "file", "chroot": "directory"},
	"dnsmasq": {"user": "user", "group": "group", "dhcp-leasefile": "file", "log-facility": "file"},
	"postfix": {"mail_owner": "user", "setgid_group": "group", "queue_directory": "directory"},
	"dovecot": {"default_login_user": "user", "default_internal_user": "user", "default_internal_group": "group", "log_path": "file"},
	"dhcpd":   {"lease-file-name": "file"},
}

// needUntested checks what a configuration names and the service's own test lets pass.
func (c *check) needUntested(s *service) {
	family := c.family(s)
	if s.config == "" || untested[family] == nil && family != "redis" {
		return
	}
	t := c.readTree(s.config)
	var certificates, keys []string
	pair := func() {
		for _, key := range keys {
			c.needPair(key, certificates...)
		}
		certificates, keys = nil, nil
	}
	global := true
	for _, st := range t.statements {
		name, values := st.words[0], st.words[1:]
		if name == "stats" && len(values) > 0 {
			name, values = name+" "+values[0], values[1:]
		}
		if family == "haproxy" && slices.Contains(strings.Fields("global defaults frontend backend listen userlist program peers resolvers"), name) {
			global = name == "global" // a userlist has users of its own
		}
		if strings.HasPrefix(name, "<virtualhost") || name == "</virtualhost>" {
			pair()
		}
		if len(values) == 0 || !global {
			continue
		}
		switch value := strings.TrimPrefix(values[0], "<"); {
		case slices.Contains(certificateDirectives, name), name == "ssl_cert", name == "smtpd_tls_cert_file":
			certificates = append(certificates, value)
		case st.conditional, strings.ContainsAny(value, `$%#*\|`):
		case slices.Contains(keyDirectives, name), name == "ssl_key", name == "smtpd_tls_key_file":
			keys = append(keys, value)
		default:
			c.needNamed(untested[family][name], name, value)
		}
	}
	pair()
	if family == "apache" && c.real.Class == "ocf" && !t.partial {
		c.needStatusPort(s.config, t)
	}
}

func (c *check) needNamed(kind, directive, value string) {
	switch kind {
	case "user":
		c.needUser(value)
	case "group":
		c.needGroup(value)
	case "directory", "file":
		for _, prefix := range []string{"unix@", "stdio:", "daemon:"} {
			value = strings.TrimPrefix(value, prefix)
		}
		if kind == "file" {
			value = filepath.Dir(value)
		}
		if !filepath.IsAbs(value) || c.covering(value) != nil || exists(value) {
			return
		}
		script := readText(c.script)
		switch creates := strings.Contains(script, "mkdir") || strings.Contains(script, "install -d"); {
		case c.prepares && !below(value, "/var/lib"), creates && strings.Contains(script, value):
		case c.madeByStart(value) && c.script != "" && !creates && c.provider(value) == nil:
			c.fault(finding.FileMissing, "create it at each boot, as on the other nodes", "the directory for %s %s does not exist", directive, value)
		default:
			c.needPath("directory for "+directive, value)
		}
	}
}

var leadsToPort = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(?im)^\s*(listen\s|serverroot\s|include\w*\s+"?/)`) })

// needStatusPort checks that Apache listens where its agent's monitor will ask.
func (c *check) needStatusPort(config string, t *tree) {
	assumed := ""
	// Without ServerRoot the script follows no relative Include, as that of Debian's ports.conf, and asks port 80.
	if c.real.Class == "ocf" && c.script != "" && c.param("testconffile", "") == "" && !leadsToPort().MatchString(readText(config)) {
		assumed = "http://localhost"
	}
	u, err := url.Parse(c.param("statusurl", assumed))
	if err != nil || u.Host == "" {
		return
	}
	want, ports := cmp.Or(u.Port(), map[string]string{"http": "80", "https": "443"}[u.Scheme]), 0
	for _, st := range t.statements {
		if st.words[0] == "listen" && len(st.words) > 1 {
			port := st.words[1][strings.LastIndexByte(st.words[1], ':')+1:]
			if _, err := strconv.Atoi(port); err != nil || port == want {
				return
			}
			ports++
		}
	}
	switch {
	case ports == 0 || want == "":
	case c.param("statusurl", "") == "" && c.here:
		c.problem(finding.MonitorAsksOther, "set statusurl", "its monitor asks port 80, on which it does not listen, so it starts only where another server answers there")
	case c.param("statusurl", "") == "":
		c.differs(finding.WrongPort, "correct Listen, or set statusurl", "its configuration does not listen on port 80, which its monitor asks")
	default:
		c.differs(finding.WrongPort, "correct Listen in its configuration, as on the other nodes", "its configuration does not listen on port %s, which statusurl names", want)
	}
}

// needPair checks that a key belongs to one of some certificates. What cannot be read is no fault here.
func (c *check) needPair(keyFile string, certificates ...string) {
	if len(certificates) == 0 || slices.ContainsFunc(append([]string{keyFile}, certificates...), func(path string) bool { return !filepath.IsAbs(path) || c.shared(path) }) {
		return
	}
	key := publicKey(keyFile)
	if key != nil && !slices.ContainsFunc(certificates, func(path string) bool {
		cert := firstCertificate(path)
		return cert == nil || key.Equal(cert.PublicKey)
	}) {
		c.fault(finding.KeyMismatch, "install the certificate together with its key", "the TLS key %s does not match the certificate %s", keyFile, strings.Join(certificates, " or "))
	}
}

type comparableKey interface{ Equal(crypto.PublicKey) bool }

// publicKey returns the public part of the first private key in a file, or nil.
func publicKey(path string) comparableKey {
	for block, rest := pem.Decode([]byte(readText(path))); block != nil; block, rest = pem.Decode(rest) {
		var key crypto.PrivateKey
		var err error
		switch block.Type {
		case "PRIVATE KEY":
			key, err = x509.ParsePKCS8PrivateKey(block.Bytes)
		case "RSA PRIVATE KEY":
			key, err = x509.ParsePKCS1PrivateKey(block.Bytes)
		case "EC PRIVATE KEY":
			key, err = x509.ParseECPrivateKey(block.Bytes)
		}
		if signer, ok := key.(crypto.Signer); ok && err == nil {
			public, _ := signer.Public().(comparableKey)
			return public
		}
	}
	return nil
}

// firstCertificate returns that of a file, or nil.
func firstCertificate(path string) *x509.Certificate {
	for block, rest := pem.Decode([]byte(readText(path))); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == "CERTIFICATE" {
			cert, _ := x509.ParseCertificate(block.Bytes)
			return cert
		}
	}
	return nil
}
