package agents

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/probe"
)

// steadyCheck passes once its own instance has run, and other instances have been ok, for a time.
const steadyCheck = "steady"

var trackCheckParams = []metaParam{
	{name: "check", typ: "string", shortdesc: "Check to make in place of the script: process, systemd, steady, shell, or a kind of quorate lvs add"},
	{name: "request", typ: "string", shortdesc: "What the check asks for: a path, a query, a command, or the name of a process or unit"},
	{name: "expect", typ: "string", shortdesc: "Regular expression that the answer has to match"},
	{name: "address", typ: "string", def: "127.0.0.1", shortdesc: "Address to check"},
	{name: "port", typ: "integer", shortdesc: "Port to check"},
	{name: "host", typ: "string", shortdesc: "Host header of HTTP"},
	{name: "status", typ: "string", shortdesc: "HTTP status codes that pass, such as 200-299,401"},
	{name: "digest", typ: "string", shortdesc: "MD5 sum of the page"},
	{name: "method", typ: "string", shortdesc: "GET or HEAD"},
	{name: "login", typ: "string", shortdesc: "User to log in as"},
	{name: "database", typ: "string", shortdesc: "Database to ask"},
	{name: "tries", typ: "integer", shortdesc: "Pings that may stay unanswered"},
	{name: "steady_for", typ: "time", def: "30s", shortdesc: "Time after which the check steady passes"},
	{name: "steady_of", typ: "string", shortdesc: "Attributes of other Track resources that have to be ok for that time"},
	{name: "steady_carrier", typ: "string", shortdesc: "Address resources whose interfaces have to have carrier for that time"},
}

// trackedCheck returns the test that the parameter check asks for.
func trackedCheck(c *request) (func(context.Context) error, error) {
	address, err := netip.ParseAddr(c.str("address"))
	if err != nil || c.num("port") > 65535 {
		return nil, badSpec("address=%q and port=%q are not an IP address and a port", c.str("address"), c.str("port"))
	}
	spec := probe.Spec{
		Kind: probe.Kind(c.str("check")), Addr: netip.AddrPortFrom(address, uint16(c.num("port"))), Timeout: c.seconds("script_timeout"),
		Request: c.str("request"), Receive: c.str("expect"), Host: c.str("host"), Status: c.str("status"), Digest: c.str("digest"),
		Method: c.str("method"), Login: c.str("login"), Database: c.str("database"), Tries: c.num("tries"),
	}
	switch kind := spec.Kind; kind {
	case steadyCheck:
		return func(context.Context) error { return steady(c) }, nil
	case "tcp":
		spec.Kind = probe.Connect
	case "process", "systemd", "shell", probe.External:
		if spec.Request == "" {
			return nil, badSpec("check=%s needs the parameter request", kind)
		}
		if kind == "process" {
			return func(context.Context) error { return probe.Process(spec.Request) }, nil
		}
		if kind == "systemd" {
			return func(ctx context.Context) error { return unitActive(ctx, c, spec.Request, spec.Timeout) }, nil
		}
		port := cmp.Or(c.str("port"), "0")
		spec.Kind, spec.Shell, spec.Command, spec.Request = probe.External, kind == "shell", spec.Request, ""
		spec.Args = [4]string{address.String(), port, address.String(), port}
	}
	run, err := probe.New(spec)
	if err != nil {
		return nil, badSpec("%v", err)
	}
	return func(ctx context.Context) error { return run(ctx).Err }, nil
}

// unitActive returns nil if a unit of systemd is active or reloading.
func unitActive(ctx context.Context, c *request, unit string, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	state, err := c.command(ctx, "systemctl", "is-active", "--", unit)
	if state = strings.TrimSpace(state); err != nil && state != "" {
		return fmt.Errorf("the unit %s is %s", unit, state)
	}
	return err
}

// sinceFile tells since when an attribute has been ok without a break. For the check steady,
// it tells since when that has run.
func sinceFile(c *request, attribute string) string {
	return stateFile(&Env{Instance: attribute, RunDir: c.RunDir}, "TrackSince")
}

// sinceBoot is a clock that nobody sets, and that all processes share.
func sinceBoot() time.Duration {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_BOOTTIME, &t) // Linux always has it
	return time.Duration(t.Nano())
}

func noteSince(c *request, good bool) error {
	file := sinceFile(c, c.str("name"))
	if !good {
		return dropState(file)
	}
	if _, noted, _ := readState(file); noted {
		return nil
	}
	return writeState(file, strconv.FormatInt(int64(sinceBoot()), 10))
}

func steady(c *request) error {
	for _, name := range append(strings.Fields(c.str("steady_of")), c.str("name")) {
		text, _, _ := readState(sinceFile(c, name)) // unreadable is not steady
		if since, err := strconv.ParseInt(text, 10, 64); err != nil || sinceBoot()-time.Duration(since) < c.seconds("steady_for") {
			return fmt.Errorf("%s has not been steady for %s yet", name, c.seconds("steady_for"))
		}
	}
	return steadyCarrier(c)
}
