package readiness

import (
	"regexp"
	"slices"
	"strings"
	"sync"
)

var (
	// settingName leaves out most of what is data, such as a key or a hash in a list.
	settingName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^!?[A-Za-z_]{2}[A-Za-z_.-]*(\d{1,3}[A-Za-z_.-]*)?$`) })
	// dataSection matches the start of a block of nginx whose lines begin with values.
	dataSection = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(map|geo|types|split_clients|charset_map)\b.*\{$`) })
)

// settingLines adds the lines of a file to those of their settings. It returns no word that may be a value,
// as the first of a continued line is. Without a family, the file is one of variables or a unit.
func settingLines(into map[string]string, text, family string) {
	var name string
	var continued, quoted, data bool
	for raw := range strings.Lines(text) {
		line := uncommented(raw)
		if line == "" {
			continue
		}
		if indented := raw[0] == ' ' || raw[0] == '\t'; !continued && !quoted && !data && !(family == "postfix" && indented) {
			end := " =:;{"
			if family == "" {
				end = "="
			}
			word := strings.TrimPrefix(line, "export ")
			i := strings.IndexAny(word, end)
			if name = word; i >= 0 {
				name = word[:i]
			}
			if family == "smbd" {
				name, _, _ = strings.Cut(line, "=")
				name = strings.ReplaceAll(strings.TrimSpace(name), " ", "_")
			}
			// Only these have settings without a value.
			if len(name) > 64 || !settingName().MatchString(name) || i < 0 && family != "mysql" && family != "dnsmasq" {
				name = ""
			} else if family == "mysql" {
				name = strings.ReplaceAll(name, "-", "_")
			}
		}
		if name != "" {
			into[name] += line + "\n"
		}
		braces := slices.Contains([]string{"nginx", "named", "dhcpd"}, family)
		continued = strings.HasSuffix(line, `\`) || braces && !strings.ContainsAny(line[len(line)-1:], ";{}")
		quoted = quoted != (strings.Count(line, `"`)%2 == 1 || family == "" && strings.Count(line, "'")%2 == 1)
		data = data && line != "}" || family == "nginx" && dataSection().MatchString(line)
	}
}

// digestSettings lets a comparison tell which settings differ. It notes none if they are too many.
func (c *check) digestSettings(lines map[string]string) {
	settings := map[string][]string{}
	for name, text := range lines {
		if digests := c.digests(text); digests != nil {
			settings[name] = digests
		}
	}
	if len(settings) <= maxSettings {
		c.Setup.Settings = settings
	}
}
