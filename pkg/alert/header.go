package alert

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"unicode"

	"github.com/quorate/quorate/pkg/auth/mask"
	"github.com/quorate/quorate/pkg/auth/secrets"
)

const contentType = "Content-Type"

// Header returns the headers of a webhook by name. The value of a secret one is [secrets.Placeholder].
func (t Target) Header() map[string]string {
	out := map[string]string{}
	for line := range strings.Lines(t.Headers) {
		name, value, _ := strings.Cut(line, ":")
		out[name] = strings.TrimSpace(value)
	}
	return out
}

// AddHeader adds a header and returns its name as it is stored. Its errors do not quote the value.
func (t *Target) AddHeader(name, value string) (string, error) {
	all := t.Header()
	name, value = http.CanonicalHeaderKey(name), strings.TrimSpace(value)
	if _, twice := all[name]; twice {
		return "", fmt.Errorf("the header %s is given twice", name)
	}
	if err := checkHeader(name, value); err != nil {
		return "", err
	}
	all[name] = value
	var lines []string
	for _, name := range slices.Sorted(maps.Keys(all)) {
		lines = append(lines, name+": "+all[name])
	}
	t.Headers = strings.Join(lines, "\n")
	return name, nil
}

func checkHeader(name, value string) error {
	switch {
	case name == "" || strings.Trim(strings.ToLower(name), "abcdefghijklmnopqrstuvwxyz0123456789-_.") != "":
		return errors.New("a header is NAME: VALUE, and its name has only letters, digits, '-', '_' and '.'")
	case slices.Contains([]string{"Host", "Content-Length", "Transfer-Encoding"}, name):
		return fmt.Errorf("the header %s follows from the URL and the body; leave it out", name)
	case value == "" || strings.ContainsFunc(value, unicode.IsControl):
		return fmt.Errorf("the header %s needs one line of text as its value", name)
	}
	return nil
}

// LooksSecret reports whether a header must be kept out of the CIB. A template is no credential, whatever its name.
func LooksSecret(name, value string) bool {
	has := func(word string) bool { return strings.Contains(strings.ToLower(name), word) }
	return (mask.Secret(name) || has("auth") || has("cookie") || has("signature")) && !strings.Contains(value, "{{")
}

// SecretHeaders returns the names of the headers whose values are in the store.
func (t Target) SecretHeaders() (names []string) {
	for name, value := range t.Header() {
		if value == secrets.Placeholder {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// HeaderEntry is where the value of a secret header is stored; see [Target.Entry].
func (t Target) HeaderEntry(name, value string) secrets.Entry {
	e := t.Entry(value)
	e.Name += ":" + name
	return e
}
