package readiness

import (
	"cmp"
	"context"
	"io/fs"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/pkg/finding"
)

// endMark is an invalid port that follows Redis's configuration. The server ends at the first
// directive that it rejects, and quotes it. If that is this one, it has accepted all others.
const endMark = "end-of-quorate-check"

func (c *check) redis(ctx context.Context, s *service) (ports []netip.AddrPort) {
	if s.program != "" && !c.needProgram(s.program) {
		return nil
	}
	as := c.unitUser
	if c.real.Class != "systemd" {
		as = c.needUser(c.param("user", "redis"))
	}
	file := c.needPath("configuration file", s.config)
	if c.needAccess(s.config, file, as, mayRead); file == nil || !c.ok() || c.waits("the configuration", c.includedFrom(s.config)) {
		return nil
	}
	c.needNamedFiles(s.config, as)
	settings := map[string][]string{}
	var users []string // a rewrite adds the default one, and changes how the rights are written
	readConfig(s.config, func(words []string) {
		settings[strings.ToLower(words[0])] = words[1:]
		if strings.EqualFold(words[0], "user") && len(words) > 1 && words[1] != "default" {
			users = append(users, words[1])
		}
	})
	slices.Sort(users)
	get := func(name string) string { return strings.Join(settings[name], " ") }
	if source := cmp.Or(get("replicaof"), get("slaveof")); source != "" && !strings.EqualFold(source, "no one") && c.op.Params["CRM_meta_clone_max"] == "" {
		c.doubts = append(c.doubts, finding.Obstacle{Resource: c.id, Cause: finding.ReadOnlyDefault, Remedy: "remove that line",
			Text: "its configuration has replicaof, so it would start as a replica and refuse writes"})
	}
	c.access = strings.Join([]string{cmp.Or(get("port"), "6379"), cmp.Or(get("tls-port"), "0"), cmp.Or(get("protected-mode"), "yes"), get("requirepass"), strings.Join(users, " ")}, "\n")
	data, log := get("dir"), get("logfile")
	if st := c.needPath("data directory", data); st != nil {
		if _, set := settings["save"]; !set || get("save") != "" || get("appendonly") == "yes" {
			known := len(c.Obstacles)
			if c.needAccess(data, st, as, mayUse); len(c.Obstacles) > known && get("stop-writes-on-bgsave-error") != "no" {
				c.Obstacles[known].Starts = true // it refuses writes only after the first snapshot has failed
			}
			c.needDataSpace(data)
			c.needUnprotected(data)
		}
		// A dump is replaced by renaming; only the journal is written in place.
		dump, journal := cmp.Or(get("dbfilename"), "dump.rdb"), cmp.Or(get("appendfilename"), "appendonly.aof")
		c.needData(data, 2, as, func(name string) fs.FileMode {
			switch top, _, _ := strings.Cut(name, "/"); {
			case get("appendonly") == "yes" && (name == journal || top == cmp.Or(get("appenddirname"), "appendonlydir")):
				return mayRead | mayWrite
			case get("appendonly") != "yes" && name == dump:
				return mayRead
			}
			return 0
		})
	}
	c.needWritable("log", log, as)
	if c.real.Class != "ocf" { // the agent passes its own
		c.needWritable("socket", get("unixsocket"), as)
		c.needRunDirectory("socket", get("unixsocket"), as)
	}
	if c.logs = append(c.logs, log); c.ok() && s.program != "" && (log == "" || filepath.IsAbs(log)) {
		c.testRedis(ctx, s, as)
	}
	bind := settings["bind"]
	if len(bind) == 0 {
		bind = []string{"*"}
	}
	c.binds = c.bindsOf(bind, cmp.Or(get("port"), "6379"), get("tls-port"))
	for _, address := range bind {
		if optional, ok := strings.CutPrefix(address, "-"); ok && optional != "127.0.0.1" || address == "::1" { // which older versions do without
			continue
		} else if address = optional; strings.Contains(address, ":") {
			address = "[" + address + "]"
		}
		for _, port := range []string{cmp.Or(get("port"), "6379"), get("tls-port")} {
			if at, ok := parseListen(address + ":" + port); ok {
				ports = append(ports, at)
			}
		}
	}
	return ports
}

func (c *check) testRedis(ctx context.Context, s *service, as account) {
	output, ok := c.test(ctx, as.Credential, s.program, s.config, "--port", endMark)
	if ok || strings.Contains(output, endMark) || c.excusedConfig(s.config, output) {
		return
	}
	// Of the rejected line only the first word is shown, because a password may follow.
	reason := c.explain(output)
	if _, quoted, found := strings.Cut(output, ">>> '"); found {
		line, why, _ := strings.Cut(quoted, "\n")
		directive, _, _ := strings.Cut(strings.Join(strings.Fields(strings.TrimSuffix(line, "'")), " "), " ")
		reason = directive + " in " + s.config + ": " + why
	}
	c.fault(finding.ConfigTest, "correct it, as on the other nodes", "its configuration test fails: %s", reason)
}
