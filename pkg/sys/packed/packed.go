// Package packed stores a report in a node attribute: as JSON, which is compressed if it is long.
package packed

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"io"
	"strings"
)

const (
	compressAbove = 2 << 10
	compressed    = "gzip:"
	maxReport     = 32 << 20
)

// Encode returns the value of the attribute. The report must be made of strings and numbers.
func Encode[T any](report T) string {
	text, _ := json.Marshal(report)
	if len(text) <= compressAbove {
		return string(text)
	}
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	_, _ = w.Write(text)
	_ = w.Close()
	return compressed + base64.StdEncoding.EncodeToString(b.Bytes())
}

// Decode is the inverse of [Encode].
func Decode[T any](value string) (report T, err error) {
	var in io.Reader = strings.NewReader(value)
	if rest, ok := strings.CutPrefix(value, compressed); ok {
		if in, err = gzip.NewReader(base64.NewDecoder(base64.StdEncoding, strings.NewReader(rest))); err != nil {
			return report, err
		}
	}
	err = json.NewDecoder(io.LimitReader(in, maxReport)).Decode(&report)
	return report, err
}
