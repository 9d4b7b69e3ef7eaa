package mask

import (
	"strings"
	"testing"
)

func TestText(t *testing.T) {
	for text, want := range map[string]string{
		"login=a passwd=hunter22 port=1":          "login=a passwd=**** port=1",
		"options=user=a,password=x":               "options=user=a,password=****",
		`password=it's"odd next`:                  "password=**** next",
		`{"api_key": "a \" b", "n": 1}`:           `{"api_key": "****", "n": 1}`,
		"token='cut off\nnext":                    "token='****\nnext",
		"run --rm --api-key abc -v":               "run --rm --api-key **** -v",
		"--user joe --password abc":               "--user joe --password ****",
		"--password\n  abc":                       "--password\n  ****",
		`<nvpair name="community" value="a b"/>`:  `<nvpair name="community" value="****"/>`,
		`<nvpair value="a" name="pwd"/>`:          `<nvpair value="****" name="pwd"/>`,
		"postgres://joe:a@b@db/x":                 "postgres://joe:****@db/x",
		"http:/health?token=abc expect=OK":        "http:/health?token=**** expect=OK",
		"password=lrm://":                         "password=lrm://",
		`transition-key="1:2" authkeys: no file`:  `transition-key="1:2" authkeys: no file`,
		"lvs.tokens.address=192.0.2.1:80":         "lvs.tokens.address=192.0.2.1:80",
		"lvs.tokens.password=x":                   "lvs.tokens.password=****",
		"fail-count-keyserver=3 bypass_password=": "fail-count-keyserver=3 bypass_password=",
		"bypass=1 bypass_password=x":              "bypass=1 bypass_password=****",
	} {
		if got := (Masker{}).Text(text); got != want {
			t.Errorf("%q becomes %q, not %q", text, got, want)
		}
	}
}

func TestEchoes(t *testing.T) {
	params := map[string]string{"user": "joe", "pwd": "abc", "token": "abcdef", "options": "ro,password=xyz", "secret": `a"b`, "key": ""}
	if got := Echoes(`joe abc abcdef xyz "a\"b"`, params); got != `joe ... ... ... "..."` {
		t.Error(got)
	}
}

func FuzzText(f *testing.F) {
	f.Add(`a://b:c@d name="pw" value="x" --key 'y`, "z")
	f.Add("pw=", "\xff\"")
	f.Fuzz(func(t *testing.T, before, after string) {
		const value = "hunter22"
		if strings.Contains(before+"\n"+after, value) {
			t.Skip()
		}
		if got := (Masker{}).Text(before + "\npassword=" + value + " " + after); strings.Contains(got, value) {
			t.Errorf("the password is in %q", got)
		}
	})
}
