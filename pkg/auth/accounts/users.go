package accounts

import (
	"bufio"
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/sys/atomicfile"
	"github.com/quorate/quorate/pkg/sys/bounded"
)

// File is the file in the configuration directory with the accounts
// that may come over the network: a line NAME:ROUNDS:SALT:HASH each, the last two
// in base64 (PBKDF2 with SHA-256, RFC 8018).
const File = "remoteusers"

// passwordRounds makes a guess cost some 150 ms, passwordBytes is the length of
// salt and hash.
const (
	passwordRounds = 600_000
	passwordBytes  = 32
)

// ErrWrong: the name or the password is wrong; which of them is not said.
var ErrWrong = errors.New("the user or the password is wrong")

// find returns the line of a user in the file and its number; the line is "" for an
// unknown one.
func find(path, user string) (line string, number int, err error) {
	st, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return "", 0, fmt.Errorf("%w: %s does not exist; quorate remote passwd NAME makes it", ErrWrong, path)
	case err != nil:
		return "", 0, err
	case st.Mode().Perm()&0o077 != 0:
		return "", 0, fmt.Errorf("%s has mode %03o, and nobody but its owner may read it: run chmod 600 %s", path, st.Mode().Perm(), path)
	}
	b, err := bounded.ReadFile(path, bounded.Config)
	if err != nil {
		return "", 0, err
	}
	sc := bufio.NewScanner(strings.NewReader(diag.Decode(string(b))))
	for n := 1; sc.Scan(); n++ {
		l := strings.TrimSpace(sc.Text())
		if name, _, _ := strings.Cut(l, ":"); name == user && user != "" && !strings.HasPrefix(name, "#") {
			line, number = l, n
		}
	}
	if err := sc.Err(); err != nil {
		return "", 0, fmt.Errorf("%s: %w", path, err)
	}
	return line, number, nil
}

// check tells whether a password is that of a user in the file.
func check(path, user, password string) error {
	line, n, err := find(path, user)
	if err != nil {
		return err
	}
	// An unknown user takes as long as a wrong password.
	rounds, salt, want := passwordRounds, make([]byte, passwordBytes), []byte(nil)
	if line != "" {
		if rounds, salt, want, err = parse(line); err != nil {
			return fmt.Errorf("%s:%d: the line is not NAME:ROUNDS:SALT:HASH; make it again with quorate remote passwd %s", path, n, user)
		}
	}
	got, err := pbkdf2.Key(sha256.New, password, salt, rounds, passwordBytes)
	if err != nil {
		return err
	}
	if want == nil || subtle.ConstantTimeCompare(got, want) != 1 {
		// A line with fewer rounds must not give its user away by a quicker refusal.
		_, _ = pbkdf2.Key(sha256.New, password, salt, max(passwordRounds-rounds, 1), passwordBytes)
		return ErrWrong
	}
	return nil
}

// errLine is the error of a line that is none.
var errLine = errors.New("the line has another form")

func parse(line string) (rounds int, salt, hash []byte, err error) {
	f := strings.Split(line, ":")
	if len(f) != 4 {
		return 0, nil, nil, errLine
	}
	rounds, err1 := strconv.Atoi(f[1])
	salt, err2 := base64.StdEncoding.DecodeString(f[2])
	hash, err3 := base64.StdEncoding.DecodeString(f[3])
	if err1 != nil || err2 != nil || err3 != nil || rounds < 1 || rounds > 100*passwordRounds || len(hash) != passwordBytes {
		return 0, nil, nil, errLine
	}
	return rounds, salt, hash, nil
}

// Stamp returns what changes with the password of a user, and "" when the directory's
// file has no such user: by it a session ends with the account that it belongs to.
func Stamp(dir, user string) string {
	line, _, err := find(filepath.Join(dir, File), user)
	if err != nil || line == "" {
		return ""
	}
	sum := sha256.Sum256([]byte(line))
	return base64.RawURLEncoding.EncodeToString(sum[:stampBytes])
}

// stampBytes are enough to tell passwords of an account apart.
const stampBytes = 12

// Set gives a user a password in the file of the directory; "" takes the
// user away. The file is written whole, with mode 600.
func Set(dir, user, password string) error {
	if user == "" || strings.ContainsAny(user, ":\n# \t") {
		return fmt.Errorf("%q can be no user: a name without blanks, colons and # is expected", user)
	}
	var entry string
	if password != "" { // before the lock, since hashing is slow
		salt := make([]byte, passwordBytes)
		rand.Read(salt)
		hash, err := pbkdf2.Key(sha256.New, password, salt, passwordRounds, passwordBytes)
		if err != nil {
			return err
		}
		entry = fmt.Sprintf("%s:%d:%s:%s\n", user, passwordRounds, base64.StdEncoding.EncodeToString(salt), base64.StdEncoding.EncodeToString(hash))
	}
	path := filepath.Join(dir, File)
	unlock, err := atomicfile.Lock(path)
	if err != nil {
		return err
	}
	defer unlock()
	b, err := bounded.ReadFile(path, bounded.Config)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	var text []byte
	found := false
	for l := range strings.Lines(diag.Decode(string(b))) {
		if name, _, _ := strings.Cut(l, ":"); strings.TrimSpace(name) == user {
			found = true
		} else {
			text = append(text, strings.TrimSuffix(l, "\n")+"\n"...) // an editor may have left the last line open
		}
	}
	if entry == "" && !found {
		return fmt.Errorf("%s has no user %s", path, user)
	}
	if text = append(text, entry...); len(text) > bounded.Config {
		return fmt.Errorf("%s would be larger than %d MiB; remove other users first", path, bounded.Config>>20)
	}
	return atomicfile.Durable(path, text, 0o600)
}
