package cib

import (
	"maps"
	"slices"
	"strings"
)

// beforeThree reports whether a document has a schema of Pacemaker 1. Pacemaker 2
// upgrades such a document in memory before it decides anything.
func beforeThree(root *Element) bool {
	with := root.Get("validate-with")
	return strings.HasPrefix(with, "pacemaker-1.") || strings.HasPrefix(with, "pacemaker-2.")
}

// IsEarlierOption reports whether name is a cluster option that schema 3.0 renamed or
// moved, and that still counts in this document because its schema is older.
func IsEarlierOption(root *Element, name string) bool {
	_, moved := movedOptions[name]
	return (moved || renamedOptions[name] != "") && beforeThree(root)
}

// Defaults returns the section rsc_defaults or op_defaults, or nil. Cluster options that
// stood for its values before schema 3.0, such as default-action-timeout, are added with
// the lowest precedence.
func Defaults(root *Element, section string, options map[string]string) *Element {
	defaults := root.Path("configuration", section)
	if !beforeThree(root) {
		return defaults
	}
	for _, name := range slices.Sorted(maps.Keys(options)) {
		if to := movedOptions[name]; to[0] == section {
			if defaults == nil {
				defaults = New(section)
			}
			pair := New("nvpair", "id", name, "name", to[1], "value", options[name])
			defaults = defaults.WithChild(New("meta_attributes", "id", name+"-set", "score", "-INFINITY").WithChild(pair))
		}
	}
	return defaults
}
