package daemon

import (
	"crypto/hkdf"
	"crypto/sha256"
	"path/filepath"

	"github.com/quorate/quorate/pkg/config/authkeys"
)

// digestKey derives the key for the digests of configuration files from the cluster's. A short
// secret gives none, because an account could test guesses at it with the digest of a known file.
func digestKey(configDir string) []byte {
	keys, _, err := authkeys.Load(filepath.Join(configDir, "authkeys"))
	if err != nil || len(keys.ByID[keys.Sign].Secret) < 16 {
		return nil
	}
	key, _ := hkdf.Key(sha256.New, keys.ByID[keys.Sign].Secret, nil, "quorate file digests", 32) // which fails for longer keys only
	return key
}
