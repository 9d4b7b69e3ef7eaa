package readiness

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/pkg/finding"
)

// pathTests are the conditions of a unit that fail if their path is missing, without "Condition" or "Assert".
var pathTests = []string{"PathExists", "PathIsDirectory", "DirectoryNotEmpty", "FileNotEmpty", "FileIsExecutable"}

// startsFirst are the settings by which systemd starts something else before it tests the conditions.
var startsFirst = []string{"Requires", "RequiresMountsFor", "BindsTo", "Wants"}

// conditionKind returns "Condition", "Assert" or "". An empty value resets all settings of a kind.
func conditionKind(setting string) string {
	for _, kind := range []string{"Condition", "Assert"} {
		if strings.HasPrefix(setting, kind) {
			return kind
		}
	}
	return ""
}

func isNeed(setting string) bool {
	return conditionKind(setting) != "" || slices.Contains(startsFirst, setting)
}

// needConditions checks the files by which systemd decides not to start a unit.
func (c *check) needConditions(u unitSettings) {
	prepared := slices.ContainsFunc(startsFirst, func(setting string) bool {
		return slices.ContainsFunc(strings.Fields(strings.Join(u[setting], " ")), func(other string) bool { return !strings.HasPrefix(other, "network") })
	})
	for _, test := range pathTests {
		for _, setting := range []string{"Condition" + test, "Assert" + test} {
			for _, value := range u[setting] {
				path, negated := strings.CutPrefix(value, "!")
				switch {
				case prepared, !filepath.IsAbs(path), strings.Contains(path, "%"): // with a leading "|", another may hold
				case !negated:
					c.needPath("path of its unit's "+setting, path)
				case test == "PathExists" && !c.here && exists(path) && c.covering(path) == nil && !c.madeByStart(path):
					c.fault(finding.NotValid, "remove it, as on the other nodes", "%s exists, which %s of its unit forbids", path, setting)
				}
			}
		}
	}
}
