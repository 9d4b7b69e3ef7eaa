package accounts

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"encoding/pem"
	"fmt"
	"math/big"
	"path/filepath"
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/sys/atomicfile"
)

// Certificate returns the certificate of this node and its fingerprint,
// SHA-256 of the certificate in hexadecimal; it is made when there is none.
func Certificate(stateDir string) (cert tls.Certificate, fingerprint string, err error) {
	path := filepath.Join(stateDir, "remote.pem")
	b, err := atomicfile.Once(path, 0o600, newCertificate)
	if err != nil {
		return cert, "", err
	}
	if cert, err = tls.X509KeyPair(b, b); err != nil {
		return cert, "", fmt.Errorf("%s: %w; remove the file, and a new one is made", path, err)
	}
	sum := sha256.Sum256(cert.Certificate[0])
	return cert, hex.EncodeToString(sum[:]), nil
}

func newCertificate() ([]byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	serial, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 120))
	if err != nil {
		return nil, err
	}
	now := time.Now()
	tmpl := &x509.Certificate{SerialNumber: serial, Subject: pkix.Name{CommonName: "quorate"}, NotBefore: now.AddDate(-1, 0, 0), NotAfter: now.AddDate(50, 0, 0)}
	der, err := x509.CreateCertificate(rand.Reader, tmpl, tmpl, &key.PublicKey, key)
	if err != nil {
		return nil, err
	}
	pk, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, err
	}
	return slices.Concat(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: pk})), nil
}
