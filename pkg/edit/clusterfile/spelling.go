package clusterfile

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/quorate/quorate/cib"
)

// Most YAML libraries follow version 1.1, to which yes, 010 and 1:30 are not texts. They write them back as true, 8 and 90.
var (
	yamlTruth   = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(?i:yes|no|on|off|true|false)$`) })
	yamlInteger = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[-+]?(0b[01_]+|0x[0-9a-fA-F_]+|[0-9][0-9_]*)$`) })
	yamlFloat   = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^[-+]?([0-9][0-9_]*\.[0-9_]*|\.[0-9][0-9_]*)([eE][-+][0-9]+)?$`)
	})
	yamlBase60 = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[1-9][0-9_]*(:[0-5]?[0-9])+$`) })
	// yamlOther has what else some library does not take for a text, such as dates.
	yamlOther = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^([-+]?[0-9:_]*(:[0-9_]+\.[0-9_]*)?|[0-9]{4}-[0-9]{1,2}-[0-9]{1,2}([Tt ].*)?|[yYnN=]|<<)$`)
	})
)

// respelled returns how a YAML library writes back a value that it has read without quotes.
func respelled(s string) string {
	number := strings.ReplaceAll(s, "_", "")
	switch {
	case yamlTruth().MatchString(s):
		return strconv.FormatBool(truth(text(s)))
	case yamlInteger().MatchString(s):
		if n, err := strconv.ParseInt(number, 0, 64); err == nil {
			return strconv.FormatInt(n, 10)
		}
	case yamlFloat().MatchString(s):
		f, _ := strconv.ParseFloat(number, 64) // what is too large is infinite
		if s = strconv.FormatFloat(f, 'f', -1, 64); !strings.Contains(s, ".") {
			s += ".0"
		}
	case yamlBase60().MatchString(s):
		sum := 0
		for part := range strings.SplitSeq(number, ":") {
			n, _ := strconv.Atoi(part) // only digits
			sum = 60*sum + n
		}
		return strconv.Itoa(sum)
	}
	return s
}

// takeOff are the keys that know the word off, which a YAML library turns into false.
var takeOff = []string{"sync", "stonith-action", "fencing-action", "pcmk_reboot_action", "pcmk_off_action"}

// keepSpelling keeps the cluster's values where the file has what a YAML library makes of them.
// A parameter that went from yes to true would restart its resource. A value in quotes is meant as it is.
func (b *builder) keepSpelling(want *cib.Element) *cib.Element {
	live, wanted, quoted := versionOf(b.live), versionOf(want), map[[2]string]bool{}
	b.top.walk(func(v *value) {
		for _, f := range v.fields {
			if f.quoted {
				quoted[[2]string{f.name, f.text}] = true
			}
		}
	})
	return mapValues(want, func(at slot, value string) string {
		if value != "true" && value != "false" && strings.IndexAny(value, "+-0123456789") != 0 { // no library makes that of another text
			return value
		}
		name := at.attribute
		if at.tag == "nvpair" {
			name = at.name
		}
		if old, has := live.counterpart(at, wanted); has && old != value && respelled(old) == value && !quoted[[2]string{name, value}] {
			return old
		}
		return value
	})
}

// normalize removes what a YAML library may change in a file without changing its meaning.
func normalize(v *value) {
	slices.SortFunc(v.fields, func(a, b field) int { return strings.Compare(a.name, b.name) })
	for _, f := range v.fields {
		if f.text == "false" && !f.quoted && slices.Contains(takeOff, f.name) {
			f.text = "off"
		}
	}
}
