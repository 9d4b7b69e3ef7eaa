package accounts

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/pkg/sys/atomicfile"
)

// This file has what the console and the daemon agree on.
//
// The console has no rights of its own. It asks on a socket of its own, and each request carries
// a ticket in place of an account's name: a signed [Visit], which the daemon gives out for a
// password. A read-only link is a ticket too.

// How long a login holds, and a link that is made in the console at most.
const (
	SessionLength = 12 * time.Hour
	LongestLink   = 31 * 24 * time.Hour
)

// VisitDir returns the directory of the console's socket.
func VisitDir(runDir string) string { return filepath.Join(runDir, "console") }

// nobody is the id that the kernel shows for users and groups that it cannot name.
const nobody = 65534

// VisitOwner returns the ids that the console runs with: those of the account quorate-console, or of nobody.
func VisitOwner() (uid, gid int) {
	if u, err := user.Lookup("quorate-console"); err == nil {
		uid, err1 := strconv.Atoi(u.Uid)
		gid, err2 := strconv.Atoi(u.Gid)
		if err1 == nil && err2 == nil && uid != 0 && gid != 0 {
			return uid, gid
		}
	}
	return nobody, nobody
}

// Visit is who looks at the console.
type Visit struct {
	User     string
	Until    time.Time
	ReadOnly bool
	// Link is the id of a read-only link, "" for a session.
	Link string
	// Stamp is that of the account, "" for a link that root made on the node. With another
	// password the visit ends.
	Stamp string `json:"-"`
	// Rights are not in the ticket: the daemon works them out when it is asked about the visit.
	Rights Rights
}

// Rights tell the console which buttons to offer. The daemon judges each request by itself.
type Rights struct {
	// Change: some role lets the visitor write something.
	Change bool `json:"change"`
	// Operate: no roles limit the visitor.
	Operate bool `json:"operate"`
}

// ErrVisitEnded is all that is said of a ticket that does not hold.
var ErrVisitEnded = errors.New("the session or link has ended")

const (
	keyFile  = "console.key"
	keyBytes = 32
	// sessionMark ends the text of a ticket where that of a link has its id.
	sessionMark = "session"
)

// key returns the key that signs tickets, which is made if there is none.
func key(stateDir string) ([]byte, error) {
	path := filepath.Join(stateDir, keyFile)
	key, err := atomicfile.Once(path, 0o600, func() ([]byte, error) { return []byte(rand.Text() + rand.Text())[:keyBytes], nil })
	if err == nil && len(key) != keyBytes {
		err = fmt.Errorf("%s is no key of %d bytes; remove it, and a new one is made", path, keyBytes)
	}
	return key, err
}

// Ticket signs the visit.
func (v Visit) Ticket(stateDir string) (string, error) {
	key, err := key(stateDir)
	if err != nil {
		return "", err
	}
	kind := sessionMark
	if v.ReadOnly {
		kind = v.Link
	}
	text := strings.Join([]string{v.User, strconv.FormatInt(v.Until.Unix(), 10), v.Stamp, kind}, ":")
	return base64.RawURLEncoding.EncodeToString([]byte(text)) + "." + base64.RawURLEncoding.EncodeToString(sign(key, text)), nil
}

// VerifyVisit returns the visit of a ticket that still holds, or [ErrVisitEnded].
func VerifyVisit(stateDir, configDir, ticket string, now time.Time) (Visit, error) {
	key, err := key(stateDir)
	if err != nil {
		return Visit{}, ErrVisitEnded
	}
	a, b, _ := strings.Cut(ticket, ".")
	text, err1 := base64.RawURLEncoding.DecodeString(a)
	mac, err2 := base64.RawURLEncoding.DecodeString(b)
	f := strings.Split(string(text), ":")
	if err1 != nil || err2 != nil || !hmac.Equal(mac, sign(key, string(text))) || len(f) != 4 {
		return Visit{}, ErrVisitEnded
	}
	end, err := strconv.ParseInt(f[1], 10, 64)
	v := Visit{User: f[0], Until: time.Unix(end, 0), Stamp: f[2], ReadOnly: f[3] != sessionMark}
	if err == nil && v.ReadOnly {
		v.Link = f[3]
		_, err = readLink(stateDir, v.Link)
	}
	if err != nil || !now.Before(v.Until) || v.Stamp != "" && v.Stamp != Stamp(configDir, v.User) {
		return Visit{}, ErrVisitEnded
	}
	return v, nil
}

func sign(key []byte, text string) []byte {
	m := hmac.New(sha256.New, key)
	m.Write([]byte(text))
	return m.Sum(nil)
}
