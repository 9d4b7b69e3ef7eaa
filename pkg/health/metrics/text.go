package metrics

import (
	"slices"
	"strconv"
	"strings"
)

// families takes metrics. The series of one must be emitted before the next is declared.
type families interface {
	family(name, help string, labels ...string) func(float64, ...string)
}

// bytesPerResource is about what the series of one resource take.
const bytesPerResource = 800

var labelEscaper = strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`)

// text is gauges in Prometheus's text format. Each resource has a dozen series, and the
// library's registry takes ten times as long to check, sort and encode them.
type text []byte

func (t *text) family(name, help string, labels ...string) func(float64, ...string) {
	name = "quorate_" + name
	head, sorted := "# HELP "+name+" "+help+"\n# TYPE "+name+" gauge\n", slices.Sorted(slices.Values(labels))
	return func(value float64, values ...string) {
		b := append(append(append(*t, head...), name...), '{')
		for i, label := range sorted {
			if i > 0 {
				b = append(b, ',')
			}
			b = append(append(b, label...), `="`...)
			b = append(append(b, labelEscaper.Replace(values[slices.Index(labels, label)])...), '"')
		}
		*t, head = append(strconv.AppendFloat(append(b, "} "...), value, 'g', -1, 64), '\n'), ""
	}
}
