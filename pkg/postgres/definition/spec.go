// Package definition is a PostgreSQL database as the CIB holds it: the [Spec] in the configuration,
// and the record and each server's [Status] in the status section.
package definition

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"path"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/quorate/quorate/pkg/postgres"
)

// Defaults and limits of a [Spec].
const (
	DefaultPort   = 5432
	DefaultUser   = "postgres"
	OldestVersion = 14
)

// Spec defines a database.
type Spec struct {
	// Name is the id of the primitive.
	Name string
	// Address follows the primary. ReadAddress, if valid, follows a current standby.
	Address, ReadAddress Address
	// Nodes are the only nodes with a server, sorted. Empty means all, also those added later.
	Nodes []string

	// Version is PostgreSQL's major version. An empty Bindir means the usual place for it.
	Version int
	Bindir  string
	Data    string
	Port    int
	// User is the account that runs the server.
	User string

	// The rest changes without a restart of the resource.
	Durability postgres.Durability
	// Allow are the networks of clients. Empty means the subnet of Address.
	Allow []netip.Prefix
	// Settings are shared by all servers. Names are in lower case, and values are not quoted.
	Settings map[string]string
}

// Address is a floating address. Bits is its prefix length, or 0 for that of the interface.
type Address struct {
	IP   netip.Addr
	Bits int
}

// ParseAddress reads IP or IP/BITS.
func ParseAddress(text string) (Address, error) {
	var a Address
	if p, err := netip.ParsePrefix(text); err == nil {
		a = Address{p.Addr(), p.Bits()}
	} else if a.IP, err = netip.ParseAddr(text); err != nil {
		return a, fmt.Errorf("%q is not an IP address; write one such as 192.0.2.20, without a port", text)
	}
	if !a.IP.IsGlobalUnicast() || a.IP.Is4In6() || a.IP.Zone() != "" {
		return a, fmt.Errorf("%s cannot be a floating address; choose a free one in the nodes' network", text)
	}
	return a, nil
}

func (a Address) String() string {
	switch {
	case !a.IP.IsValid():
		return ""
	case a.Bits == 0:
		return a.IP.String()
	}
	return netip.PrefixFrom(a.IP, a.Bits).String()
}

// NoClients is the network "none", which has no client. With it, only the administrator's rules in pg_hba.conf admit any.
var NoClients = netip.PrefixFrom(netip.IPv4Unspecified(), 32)

// Networks returns Allow in words.
func (s Spec) Networks() (words []string) {
	for _, network := range s.Allow {
		if network == NoClients {
			words = append(words, "none")
		} else {
			words = append(words, network.String())
		}
	}
	return words
}

// ParseNetwork reads a network, one address, or "none".
func ParseNetwork(text string) (netip.Prefix, error) {
	if text == "none" {
		return NoClients, nil
	}
	if ip, err := netip.ParseAddr(text); err == nil && ip.Zone() == "" {
		return netip.PrefixFrom(ip, ip.BitLen()), nil
	}
	p, err := netip.ParsePrefix(text)
	if err != nil {
		return p, fmt.Errorf("%q is not a network; write one such as 192.0.2.0/24", text)
	}
	if p != p.Masked() {
		return p, fmt.Errorf("%s is not the start of its network; write %s for the network, or %s for one client", p, p.Masked(), p.Addr())
	}
	return p, nil
}

// DefaultData is the data directory of a database that names none.
func DefaultData(version int, name string) string {
	return path.Join("/var/lib/postgresql", strconv.Itoa(version), name)
}

// WithDefaults fills in what has a default. That of Data needs the version.
func (s Spec) WithDefaults() Spec {
	s.Port, s.User, s.Durability = cmp.Or(s.Port, DefaultPort), cmp.Or(s.User, DefaultUser), cmp.Or(s.Durability, postgres.Sync)
	if s.Data == "" && s.Version != 0 {
		s.Data = DefaultData(s.Version, s.Name)
	}
	return s
}

// Digest identifies what a supervisor applies to a running server.
func (s Spec) Digest() string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q", s.Durability, s.Allow, s.Settings))
	return fmt.Sprintf("%x", sum[:6])
}

// CheckName refuses what cannot be the name of a database.
func CheckName(name string) error {
	if len(name) > 40 || !isWord(name, "_-") {
		return fmt.Errorf("%q is not a valid name; begin with a letter, and use up to 40 letters, digits, '-' and '_'", name)
	}
	return nil
}

// isWord reports whether a text is a letter followed by letters, digits and some punctuation, all in ASCII.
func isWord(text, punctuation string) bool {
	for i, c := range text {
		if c > unicode.MaxASCII || !unicode.IsLetter(c) && (i == 0 || !unicode.IsDigit(c) && !strings.ContainsRune(punctuation, c)) {
			return false
		}
	}
	return text != ""
}

// Validate returns all that is wrong with a definition that has its defaults. A Version of 0 is yet to be found.
func (s Spec) Validate() error {
	var errs []error
	refuse := func(format string, a ...any) { errs = append(errs, fmt.Errorf(format, a...)) }
	if s.Version != 0 && s.Version < OldestVersion {
		refuse("PostgreSQL %d is too old; %d and later are supported", s.Version, OldestVersion)
	}
	for _, dir := range []string{s.Data, s.Bindir} {
		if dir != "" && (!path.IsAbs(dir) || path.Clean(dir) == "/" || strings.ContainsFunc(dir, unicode.IsControl)) {
			refuse("%q is not the absolute path of a directory", dir)
		}
	}
	if s.Port < 1024 || s.Port > 65535 {
		refuse("the port %d is not a number from 1024 to 65535", s.Port)
	}
	if s.User == "root" {
		refuse("PostgreSQL does not run as root")
	}
	if !slices.Contains([]postgres.Durability{postgres.Sync, postgres.Strict, postgres.Async}, s.Durability) {
		refuse("the durability %q is not sync, strict or async", s.Durability)
	}
	if s.Durability == postgres.Strict && len(s.Nodes) == 1 {
		refuse("with the durability strict, commits wait for a standby, so it needs two nodes or more")
	}
	if s.Address.IP.IsValid() && s.Address.IP == s.ReadAddress.IP {
		refuse("the read address must differ from the address %s", s.Address.IP)
	}
	for _, name := range slices.Sorted(maps.Keys(s.Settings)) {
		errs = append(errs, CheckSetting(name, s.Settings[name], s.Durability))
	}
	return errors.Join(errs...)
}
