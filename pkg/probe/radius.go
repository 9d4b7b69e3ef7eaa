package probe

import (
	"context"
	"crypto/hmac"
	"crypto/md5"
	"crypto/rand"
	"encoding/binary"
	"fmt"
)

// Codes and attributes of RADIUS (RFC 2865, RFC 3579).
const (
	accessRequest, accessAccept, accessReject = 1, 2, 3

	radiusUserName, radiusPassword, radiusAuthenticator = 1, 2, 80
)

// askRadius wants the login to be accepted.
func askRadius(ctx context.Context, r *run) error {
	nonce := make([]byte, 16)
	rand.Read(nonce)
	id := nonce[0]
	b := append([]byte{accessRequest, id, 0, 0}, nonce...)
	b = append(b, radiusUserName, byte(2+len(r.Login)))
	b = append(b, r.Login...)
	hidden := hideRadius([]byte(r.Password), []byte(r.Secret), nonce)
	b = append(b, radiusPassword, byte(2+len(hidden)))
	b = append(b, hidden...)
	b = append(b, radiusAuthenticator, 18)
	b = append(b, make([]byte, 16)...)
	binary.BigEndian.PutUint16(b[2:], uint16(len(b)))
	mac := hmac.New(md5.New, []byte(r.Secret))
	mac.Write(b)
	copy(b[len(b)-16:], mac.Sum(nil))

	c, err := r.dial(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	if _, err := c.Write(b); err != nil {
		return err
	}
	buf := make([]byte, 4096)
	for {
		n, err := c.Read(buf)
		if err != nil {
			return err
		}
		a := buf[:n]
		if n < 20 || a[1] != id || int(binary.BigEndian.Uint16(a[2:])) != n {
			continue
		}
		sum := md5.New()
		sum.Write(a[:4])
		sum.Write(nonce)
		sum.Write(a[20:])
		sum.Write([]byte(r.Secret))
		if !hmac.Equal(sum.Sum(nil), a[4:20]) {
			return fmt.Errorf("%w: the answer is made with another secret", ErrAnswer)
		}
		switch a[0] {
		case accessAccept:
			return nil
		case accessReject:
			return fmt.Errorf("%w: user %q is rejected", ErrAnswer, r.Login)
		}
		return fmt.Errorf("%w: code %d", ErrAnswer, a[0])
	}
}

// hideRadius is the User-Password of RFC 2865, section 5.2.
func hideRadius(password, secret, nonce []byte) []byte {
	n := max(16, (len(password)+15)/16*16)
	out := make([]byte, n)
	copy(out, password)
	last := nonce
	for i := 0; i < n; i += 16 {
		key := md5.Sum(append(append([]byte(nil), secret...), last...))
		for j := range key {
			out[i+j] ^= key[j]
		}
		last = out[i : i+16]
	}
	return out
}
