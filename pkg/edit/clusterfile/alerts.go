package clusterfile

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/alert"
)

// alerts returns the alerts that have a short form, and notes their secrets.
func (b *builder) alerts() (out []*cib.Element) {
	for _, f := range b.top.get("alerts").all() {
		t := alert.Target{Name: f.name, From: f.get("from").str(), Server: f.get("smtp").str(), User: f.get("smtp-user").str()}
		kinds := slices.DeleteFunc([]alert.Kind{alert.Mail, alert.Webhook, alert.Program}, func(k alert.Kind) bool { return f.get(string(k)) == nil })
		if len(kinds) != 1 {
			b.add(f.line, "give one of mail, webhook and program", "the alert %s has %d ways to tell", f.name, len(kinds))
			continue
		}
		t.Kind, t.To = kinds[0], strings.Join(f.get("mail").names(), ",")+f.get("program").str()
		reference := f.get("smtp-password")
		switch {
		case t.Kind != alert.Mail && len(f.fields) > 1:
			b.add(f.line, "leave them out", "the alert %s has keys that go with mail", f.name)
			continue
		case (reference != nil) != (t.User != ""):
			b.add(f.line, "give both or neither", "the alert %s has only one of smtp-user and smtp-password", f.name)
			continue
		case t.Kind == alert.Webhook:
			reference = f.get("webhook")
		}
		if err := t.Check("https://example.org"); err != nil { // the secret is checked when it is read
			b.fail(f.line, f.name, err)
			continue
		}
		s := Secret{Entry: t.Entry(alert.NoSecret), What: "the alert " + f.name, Line: f.line, Alert: &t}
		if reference != nil {
			s.Entry.Value, s.Reference, s.Line = "", reference.text, reference.line
			if !isReference(reference.text) {
				b.add(reference.line, referenceRemedy, "the secret of the alert %s must not be in this file", f.name)
			}
		}
		b.Secrets, b.lines[f.name] = append(b.Secrets, s), f.line
		out = append(out, t.Element())
	}
	return out
}

func alertValue(t alert.Target) *value {
	v := flow()
	switch t.Kind {
	case alert.Mail:
		v.set("mail", texts(strings.Split(t.To, ",")...)).setText("from", t.From).setText("smtp", t.Server).setText("smtp-user", t.User)
		if t.User != "" {
			v.setText("smtp-password", inStore)
		}
	case alert.Webhook:
		v.setText("webhook", inStore)
	default:
		v.setText("program", t.To)
	}
	return v
}
