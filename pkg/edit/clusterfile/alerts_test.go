package clusterfile

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/alert"
)

func TestWebhookWithHeadersAndName(t *testing.T) {
	const file = `name: shop
fence: disable
alerts:
  sms:
    webhook: env://HOOK
    headers: {authorization: "env://TOKEN", X-Team: ops}
    body: |
      {"to": "ops",
       "message": "{{.Subject}}"}
  page: {webhook: "env://HOOK", headers: {X-Sort-Key: "plain://a"}, body: '{"dedup_key": "{{.ID}}"}'}
  chat: {webhook: "env://HOOK", template: slack}
`
	t.Setenv("HOOK", "https://example.org/hook")
	t.Setenv("TOKEN", "Bearer s3cret")
	c := newCluster(t)
	r, err := c.build(file)
	if err != nil {
		t.Fatal(err)
	}
	c.apply(file)
	sms := alert.Targets(c.root)[2]
	last := r.Secrets[len(r.Secrets)-1]
	if value, err := last.Value("."); err != nil || value != "Bearer s3cret" || last.Entry != sms.HeaderEntry("Authorization", "") || sms.Header()["X-Team"] != "ops" {
		t.Errorf("%+v of %+v: %v", last, sms, err)
	}
	if name := alert.ClusterName(c.root, "linux-ha"); name != "shop" {
		t.Errorf("the cluster is called %s", name)
	}
	exported := string(roundTrip(t, c.root, c.catalog))
	for _, want := range []string{"name: shop\n", "template: slack", "Authorization: lrm://"} {
		if !strings.Contains(exported, want) {
			t.Errorf("%q is missing from:\n%s", want, exported)
		}
	}
	// The nodes know each other by the name in ha.cf, and fence_scsi makes its keys from it.
	f, _ := Parse("f", []byte(file))
	if lines := f.Membership().HACF(leftOpen); meaning(lines...).Cluster != "linux-ha" {
		t.Errorf("ha.cf: %q", lines)
	}

	for text, want := range map[string]string{
		"alerts:\n  a:\n    webhook: env://HOOK\n    headers:\n      X-Api-Key: s3cret\n": "f:5: error: the header X-Api-Key of the alert a looks like a secret",
		"alerts:\n  a: {webhook: 'env://HOOK', body: '{{.Txt}}'}\n":                       "f:2: error: a: template: body:1:2",
		"alerts:\n  a: {mail: a@b, template: slack}\n":                                    "keys that go with webhook",
		"name: a\noptions: {cluster-name: b}\n":                                           "set the same option",
	} {
		if _, err := c.build(text); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%s: %v, want %s", text, err, want)
		}
	}
}
