package lvs

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/cib"
)

func TestAddressesThatAreKeptTogetherAgreeOnQuorum(t *testing.T) {
	web, mail := service("web", "192.0.2.10:80", "gateway", "10.0.0.254"), service("mail", "192.0.2.11:25", "gateway", "10.0.0.254")
	apart, joined := service("dns", "192.0.2.12:53", "real", "10.9.0.1"), service("dns", "192.0.2.12:53", "gateway", "10.0.0.254")
	root := cib.Empty("")
	for _, step := range []struct {
		services              []Service // the choice is for the last
		choice, serving, said string
	}{
		{[]Service{apart, web}, "always", "", "one of serve, stop"},
		{[]Service{service("own", "192.0.2.13:80", "floating", "no")}, "serve", "", "no floating address"},
		{[]Service{apart, web}, "serve", "web web-gateway", ""},
		{[]Service{apart, service("web", "192.0.2.10:80", "gateway", "10.0.0.253")}, "", "web web-gateway", "also applies to web-gateway:"},
		{[]Service{apart, service("web", "192.0.2.20:80")}, "", "web", "also applies to web:"},
		{[]Service{apart, web}, "", "web web-gateway", "also applies to web, web-gateway:"},
		{[]Service{apart, web, mail}, "", "web web-gateway mail", "also applies to mail:"},
		{[]Service{web, mail, joined}, "", "web web-gateway mail", "to choose for both"},
		{[]Service{apart, web, mail}, "stop", "", "also applies to web:"},
	} {
		want, err := Write(root, Setup{Services: step.services})
		if err != nil {
			t.Fatal(err)
		}
		e := NewEditor(want)
		said, err := e.SetWithoutQuorum(root, step.services[len(step.services)-1], step.choice)
		if err != nil {
			said = []string{err.Error()}
		} else {
			root = e.Root()
		}
		var serving []string
		e = NewEditor(root)
		for _, r := range e.Resources.Children {
			if e.servesWithoutQuorum(r.ID()) {
				serving = append(serving, r.ID())
			}
		}
		if text := strings.Join(said, "\n"); strings.Join(serving, " ") != step.serving || !strings.Contains(text, step.said) || (text == "") != (step.said == "") {
			t.Errorf("%q: serving are %v and it says %q, want %q and %q", step.choice, serving, text, step.serving, step.said)
		}
	}
}
