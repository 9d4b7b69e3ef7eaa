package importfile

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/auth/mask"
	"github.com/quorate/quorate/pkg/config/agentmeta"
	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/edit/clusterfile"
)

const (
	// inCIB is what an export writes for a secret.
	inCIB = "cib://"
	// secretsDir is outside /etc/ha.d and away from the cluster file, which are both passed on.
	secretsDir = "/etc/quorate-secrets/"
)

// probe is a reference that identifies the ith secret of a file.
func probe(i int) string { return fmt.Sprint("env://IMPORTED_", i) }

var anyProbe = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(clusterfile.IsSecret + `env://IMPORTED_\d+`) })

// referToFiles replaces cib:// by a reference to a file wherever apply reads one, and says what to fill in.
func referToFiles(ctx context.Context, text string, live *cib.Element, catalog *agentmeta.Catalog) (_ string, notes []string) {
	parts := strings.Split(text, inCIB)
	secrets := secretsOf(ctx, join(parts, func(i int) string { return clusterfile.IsSecret + probe(i) }), catalog)
	line := 1
	text = join(parts, func(i int) string {
		line += strings.Count(parts[i], "\n")
		at := slices.IndexFunc(secrets, func(s clusterfile.Secret) bool { return s.Reference == probe(i) })
		switch {
		case at < 0 || sharesEntry(secrets, secrets[at]):
			remedy := "replace it by the original value"
			if live != nil {
				remedy += ", unless the cluster has that already"
			}
			notes = append(notes, fmt.Sprintf("line %d: %s stands for what may be or contain a secret, and cannot come from a file: %s", line, inCIB, remedy))
			return inCIB
		case has(live, secrets[at]):
			return inCIB
		}
		s := secrets[at]
		path := secretsDir + url.QueryEscape(s.Entry.Resource+"."+s.Entry.Name)
		notes = append(notes, fmt.Sprintf("line %d: write the %s into %s (mode 600), on the node where you run quorate apply", line, s.What, path))
		if !mask.Secret(s.Entry.Name) {
			return clusterfile.IsSecret + "file://" + path
		}
		return "file://" + path
	})
	return text, notes
}

func join(parts []string, between func(i int) string) string {
	var b strings.Builder
	for i, part := range parts {
		if b.WriteString(part); i < len(parts)-1 {
			b.WriteString(between(i))
		}
	}
	return b.String()
}

// secretsOf asks the builder which references it would read, so that its rules are not repeated here.
// It gives no answer while it refuses one, so those are taken out again.
func secretsOf(ctx context.Context, text string, catalog *agentmeta.Catalog) []clusterfile.Secret {
	f, err := clusterfile.Parse("import", []byte(text))
	if err != nil {
		return nil
	}
	built, err := f.Build(ctx, nil, catalog)
	var refused diag.Errors
	if errors.As(err, &refused) {
		lines := strings.Split(text, "\n")
		for _, d := range refused {
			if d.Line > 0 && d.Line <= len(lines) {
				lines[d.Line-1] = anyProbe().ReplaceAllString(lines[d.Line-1], inCIB)
			}
		}
		if fewer := strings.Join(lines, "\n"); fewer != text {
			return secretsOf(ctx, fewer, catalog)
		}
	}
	if built == nil {
		return nil
	}
	return built.Secrets
}

// sharesEntry reports whether a resource has several values of that name, of which the store could hold one.
func sharesEntry(all []clusterfile.Secret, s clusterfile.Secret) bool {
	return slices.ContainsFunc(all, func(o clusterfile.Secret) bool { return o.Entry == s.Entry && o.Reference != s.Reference })
}

// has reports whether a document has a value for the secret.
func has(root *cib.Element, s clusterfile.Secret) bool {
	return root != nil && !root.First("configuration").Walk(func(e *cib.Element) bool {
		return e.ID() != s.Entry.Resource || e.Walk(func(nv *cib.Element) bool { return nv.Get("name") != s.Entry.Name })
	})
}
