package adminapi

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/ccm/link"
	"github.com/quorate/quorate/pkg/auth/secrets"
	"github.com/quorate/quorate/pkg/config/hacf"
)

const twoNetworks = `# two networks
node Alice,bob # rack 1
weight bob 50
ucast eth1 10.1.0.2
udpport 700
ucast eth2 10.2.0.2
crm yes`

var changedVoters = agree.Voters{"alice": {Weight: 100}, "carol": {Weight: 99}, "w": {Weight: 100, Arbiter: true}}

func TestRewrite(t *testing.T) {
	const want = `# two networks
node	Alice # rack 1
node	carol
weight	carol 99
arbiter	w
ucast eth1 10.1.0.2
ucast	eth1 10.1.0.3
udpport 700
ucast eth2 10.2.0.2
ucast	eth2 10.2.0.3
crm yes
`
	for _, text := range []string{twoNetworks, want, "\ufeff" + strings.ReplaceAll(twoNetworks, "\n", "\r\n")} {
		got, err := Rewrite(text, changedVoters, []string{"10.2.0.3", "10.1.0.3", "10.1.0.2"})
		if err != nil || strings.ReplaceAll(got, "\r", "") != want {
			t.Errorf("%v\n%s", err, got)
		}
	}
	if got, err := Rewrite("node a\nbcast eth0\n", nil, []string{"10.1.0.3"}); err != nil || got != "node a\nbcast eth0\n" {
		t.Errorf("without ucast: %v\n%s", err, got)
	}
	if _, err := Rewrite(twoNetworks, agree.Voters{"two\nlines": {}}, nil); err == nil {
		t.Error("a name of two lines was written")
	}
}

func FuzzRewrite(f *testing.F) {
	f.Add(twoNetworks)
	f.Fuzz(func(t *testing.T, text string) {
		if _, _, err := hacf.Parse(strings.NewReader(text), "before"); err != nil {
			return
		}
		after, err := Rewrite(text, changedVoters, []string{"10.1.0.3"})
		conf, _, _ := hacf.Parse(strings.NewReader(after), "after")
		if err != nil || !slices.Equal(slices.Sorted(slices.Values(conf.Nodes)), []string{"alice", "carol"}) || conf.Weights["carol"] != 99 {
			t.Errorf("%v\n%s", err, after)
		}
	})
}

func TestSeal(t *testing.T) {
	old, next := link.Key{Method: link.SHA1, Secret: []byte("old")}, link.Key{Method: link.AESGCM, Secret: []byte("next")}
	set := secrets.Set{{Resource: "db", Name: "pw", Value: "hunter22", Version: 1}}
	sealed, err := Seal(&link.Keys{Sign: 1, ByID: map[int]link.Key{1: old}}, set)
	if err != nil || bytes.Contains(sealed, []byte("hunter22")) {
		t.Fatalf("%q %v", sealed, err)
	}
	if got, err := Unseal(&link.Keys{Sign: 2, ByID: map[int]link.Key{1: old, 2: next}}, sealed); err != nil || !slices.Equal(got, set) {
		t.Errorf("during a rotation: %v %v", got, err)
	}
	if _, err := Unseal(&link.Keys{Sign: 1, ByID: map[int]link.Key{1: next}}, sealed); err == nil {
		t.Error("another key opened it")
	}
	if _, err := Seal(&link.Keys{Sign: 1, ByID: map[int]link.Key{1: {Method: link.CRC}}}, set); err == nil {
		t.Error("sealed without a key")
	}
}
