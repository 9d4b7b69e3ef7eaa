package adminapi

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"errors"

	"github.com/quorate/quorate/ccm/link"
	"github.com/quorate/quorate/pkg/auth/secrets"
)

// Seal encrypts secrets for the other nodes with a key derived from the signing
// key, so that they cannot be read on links that only sign.
func Seal(keys *link.Keys, s secrets.Set) ([]byte, error) {
	aead, err := sealer(keys.ByID[keys.Sign])
	if err != nil {
		return nil, err
	}
	return aead.Seal(nil, nil, s.Encode(), nil), nil
}

// Unseal is the inverse of Seal. It tries all keys, as one may be in rotation.
func Unseal(keys *link.Keys, sealed []byte) (secrets.Set, error) {
	for _, key := range keys.ByID {
		if aead, err := sealer(key); err == nil {
			if b, err := aead.Open(nil, nil, sealed, nil); err == nil {
				return secrets.Decode(b)
			}
		}
	}
	return nil, errors.New("no key in authkeys decrypts the secrets; make the file the same on all nodes")
}

func sealer(key link.Key) (cipher.AEAD, error) {
	if !key.Method.NeedsSecret() || len(key.Secret) == 0 {
		return nil, errors.New("authkeys uses crc, which has no key to encrypt secrets with; switch to aes-gcm first")
	}
	k, err := hkdf.Key(sha256.New, key.Secret, nil, "quorate secrets", 32)
	if err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(k)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}
