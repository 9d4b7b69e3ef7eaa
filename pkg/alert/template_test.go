package alert

import (
	"encoding/json"
	"io"
	"maps"
	"mime"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/auth/secrets"
	"github.com/quorate/quorate/pkg/finding"
)

const unruly = `größe "x", \ {{.ID}} <!channel> &a=b *c* [d](e)`

func outage() Message {
	return compose(Message{ID: "m", Kind: AboutHealth, Cluster: "shop", State: finding.Down, Time: time.Now().Add(-Settle),
		Resolved: finding.List{{Level: finding.Degraded, Code: "node-offline", Subject: "n2", Text: "n2 is offline"}}},
		"DOWN: "+unruly, finding.List{{Level: finding.Down, Code: "stopped", Subject: "vip", Text: unruly, Remedy: "quorate why vip"}})
}

func hook(t *testing.T, template, body string, headers ...string) Target {
	t.Helper()
	target := Target{Name: "w", Kind: Webhook, Template: template, Body: body}
	for pair := range slices.Chunk(headers, 2) {
		if _, err := target.AddHeader(pair[0], pair[1]); err != nil {
			t.Fatal(err)
		}
	}
	return target
}

// posted returns what a server gets, or nil.
func posted(t *testing.T, j Job) (got *http.Request, body []byte) {
	t.Helper()
	s := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ = io.ReadAll(r.Body)
		got = r
	}))
	j.Secret = s.URL
	err := j.Run(t.Context())
	if s.Close(); err != nil {
		t.Fatal(err)
	}
	return got, body
}

func decoded[T any](t *testing.T, target Target, m Message) (v T) {
	t.Helper()
	r, body := posted(t, Job{Target: target, Message: m})
	if err := json.Unmarshal(body, &v); err != nil || r.Header.Get("Content-Type") != "application/json" {
		t.Fatalf("%v: %s", err, body)
	}
	return v
}

func TestDefaultBodyKeepsItsFields(t *testing.T) {
	got := slices.Sorted(maps.Keys(decoded[map[string]json.RawMessage](t, hook(t, "", ""), outage())))
	if want := strings.Fields("cluster findings id kind node resolved state subject text time"); !slices.Equal(got, want) {
		t.Errorf("the fields are %v", got)
	}
}

func TestAlertmanagerBody(t *testing.T) {
	m, target := outage(), hook(t, "alertmanager", "")
	got := decoded[[]struct {
		Labels, Annotations map[string]string
		EndsAt              time.Time
	}](t, target, m)
	if len(got) != 2 || got[0].Labels["severity"] != "critical" || got[0].Annotations["summary"] != "[shop] "+unruly || time.Until(got[0].EndsAt) < lifetime/2 ||
		got[1].Labels["subject"] != "n2" || got[1].EndsAt.After(time.Now()) {
		t.Errorf("%+v", got)
	}
	if r, body := posted(t, Job{Target: target, Message: awkward()}); r != nil {
		t.Errorf("an event, which has no end, is posted: %s", body)
	}
}

func TestSlackBody(t *testing.T) {
	got := decoded[struct {
		Text   string
		Mrkdwn *bool
	}](t, hook(t, "slack", ""), outage())
	if !strings.HasPrefix(got.Text, `[shop] DOWN: größe "x", \ {{.ID}} &lt;!channel&gt; &amp;a=b`) || got.Mrkdwn == nil || *got.Mrkdwn {
		t.Errorf("%+v", got)
	}
}

func TestTeamsBody(t *testing.T) {
	type element struct {
		Type, Text    string
		Body, Inlines []element
	}
	m := outage()
	got := decoded[struct {
		Type        string
		Attachments []struct {
			ContentType string
			Content     element
		}
	}](t, hook(t, "teams", ""), m)
	card := got.Attachments[0]
	var lines []string
	for _, block := range card.Content.Body {
		if block.Type == "RichTextBlock" && block.Inlines[0].Type == "TextRun" {
			lines = append(lines, block.Inlines[0].Text)
		}
	}
	if got.Type != "message" || card.ContentType != "application/vnd.microsoft.card.adaptive" || card.Content.Type != "AdaptiveCard" || strings.Join(lines, "\n") != m.Text {
		t.Errorf("%+v", got)
	}
}

func TestNtfyRequest(t *testing.T) {
	m := outage()
	m.Text += strings.Repeat("ö", 4096)
	r, body := posted(t, Job{Target: hook(t, "ntfy", ""), Message: m})
	title, _ := new(mime.WordDecoder).DecodeHeader(r.Header.Get("Title"))
	if title != m.Subject || r.Header.Get("Priority") != "urgent" || len(body) > 4096 || !utf8.Valid(body) || !strings.HasPrefix(string(body), m.Subject) {
		t.Errorf("%v\n%s", r.Header, body)
	}
}

func TestOwnBodyAndHeaders(t *testing.T) {
	m := outage()
	target := hook(t, "", "{{define \"t\"}}{{.Text}}{{end}}\r\n\t"+`{"a": "{{.Text}}", "b": {{json .Text}}, "c": "{{with $x := .}}{{template "t" $x}}{{end}}"}`,
		"authorization", secrets.Placeholder, "x-text", "{{.Text}}")
	written := cib.New("alerts").WithChild(target.Element()).String()
	if root, err := cib.Parse([]byte(written), "cib"); err != nil {
		t.Fatal(err)
	} else if got, _ := TargetOf(root.First("alert")); got != target {
		t.Fatalf("read back: %+v", got)
	}
	set := secrets.Set{}.With(target.Entry("url"), time.Now())
	_, err := target.Job(set)
	wantError(t, err, "no record")
	j, err := target.Job(set.With(target.HeaderEntry("Authorization", "Bearer {{s3cret"), time.Now()))
	if err != nil {
		t.Fatal(err)
	}
	j.Message = m
	r, body := posted(t, j)
	var got map[string]string
	text, _ := new(mime.WordDecoder).DecodeHeader(r.Header.Get("X-Text"))
	if err := json.Unmarshal(body, &got); err != nil || !maps.Equal(got, map[string]string{"a": m.Text, "b": m.Text, "c": m.Text}) ||
		r.Header.Get("Authorization") != "Bearer {{s3cret" || text != strings.ReplaceAll(m.Text, "\n", " ") {
		t.Errorf("%v\n%v\n%s", err, r.Header, body)
	}
	_, body = posted(t, Job{Target: hook(t, "", "to=ops&text={{.Text}}", "content-type", "application/x-www-form-urlencoded"), Message: m})
	if form, err := url.ParseQuery(string(body)); err != nil || len(form) != 2 || form.Get("text") != m.Text {
		t.Errorf("the form: %s", body)
	}
}

func TestBadTemplates(t *testing.T) {
	for want, target := range map[string]Target{
		"choose one of alertmanager":    hook(t, "slak", ""),
		"body:2: unclosed action":       hook(t, "", "{\n{{.Text"),
		"evaluate field Txt":            hook(t, "", `{"a": "{{.Txt}}"}`),
		"evaluate field Name":           hook(t, "", `"{{range .Resolved}}{{.Name}}{{end}}"`),
		"index out of range":            hook(t, "", `"{{(index .Findings 0).Text}}"`),
		"put values in quotes":          hook(t, "", `{"a": {{.Text}}}`),
		"makes no JSON":                 hook(t, "", `[{{range .Findings}}"{{.Text}}"{{end}}]`),
		"could not be tested":           hook(t, "", `{{if .State}}{}{{end}}`),
		"header X-A:1":                  hook(t, "", "", "X-A", "{{.Txt}}"),
		`cannot be of the type "a/xml"`: hook(t, "", "<a/>", "Content-Type", "a/xml"),
	} {
		wantError(t, target.Check("https://example.org/s3cret"), want)
	}
	for _, bad := range [][2]string{{"A b", "s3cret"}, {"Bearer s3cret", ""}, {"A", "s3cret\nB: c"}, {"A", ""}, {"host", "s3cret"}, {"x-there", "s3cret"}} {
		_, err := new(hook(t, "", "", "X-There", "1")).AddHeader(bad[0], bad[1])
		wantError(t, err, "header")
	}
}

func FuzzReadyTemplates(f *testing.F) {
	f.Add(unruly + "\x00\r\n\xff\u2028")
	f.Fuzz(func(t *testing.T, text string) {
		found := finding.List{{Code: text, Subject: text, Text: text, Remedy: text}}
		for _, name := range Templates() {
			m := Message{Kind: AboutHealth, Cluster: text, Subject: text, Text: "[" + text, Findings: found, Resolved: found}
			if _, body, err := (Target{Template: name}).request(m); len(text) < 1000 && (err != nil || body == "") {
				t.Errorf("%s: %v", name, err)
			}
		}
	})
}
