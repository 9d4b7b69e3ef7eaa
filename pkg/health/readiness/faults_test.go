package readiness

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"io/fs"
	"maps"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/finding"
)

type faults map[string]struct {
	scene
	want, says string
}

func (all faults) run(t *testing.T) {
	for name, c := range all {
		t.Run(name, func(t *testing.T) { c.expect(t, c.want, c.says) })
	}
}

// withAgents adds agents of the provider heartbeat that find nothing wrong.
func withAgents(files map[string]string) map[string]string {
	out := map[string]string{}
	for _, name := range strings.Fields("nginx haproxy redis symlink other") {
		out["resource.d/heartbeat/"+name] = agent("exit 0", "exit 7")
	}
	maps.Copy(out, files)
	return out
}

func TestProgramsAndDevices(t *testing.T) {
	program := func(text string) scene {
		return scene{resources: primitive("p", "ocf:quorate:anything", "binfile=DIR/p", "cmdline_options=--config=DIR/p.conf"), files: map[string]string{"p": text, "p.conf": ""}}
	}
	disk := func(name, options string) scene {
		return scene{resources: primitive("fs", "ocf:quorate:Filesystem", "device=DIR/disk", "fstype=ext4", "directory=DIR/m", "options="+options), files: map[string]string{name: "text"}}
	}
	noConfig := scene{resources: program("").resources, files: map[string]string{"p": "#!/bin/sh"}}
	running := noConfig
	running.active = "p"
	faults{
		"healthy":             {program("#!/usr/bin/env sh\n"), "", ""},
		"no interpreter":      {program("#!/usr/bin/env no-such-python\n"), "p:program-missing", "no-such-python"},
		"carriage return":     {program("#!/bin/sh\r\n"), "p:program-missing", "carriage return (CRLF)"},
		"no configuration":    {noConfig, "p:content-missing", "p.conf"},
		"runs without it":     {running, "?p:content-missing", "p.conf"},
		"no script":           {scene{resources: primitive("p", "ocf:quorate:anything", "binfile=/bin/sh", "cmdline_options=DIR/run")}, "p:file-missing", "script"},
		"device is directory": {disk("disk/x", ""), "fs:cannot-mount", "is a directory"},
		"bind mount":          {disk("disk/x", "bind"), "", ""},
		"device is a file":    {disk("disk", ""), "fs:cannot-mount", "not a block device"},
		"link is a directory": {scene{resources: primitive("l", "ocf:heartbeat:symlink", "link=DIR/l", "target=/"), files: withAgents(map[string]string{"l/x": ""})}, "l:not-valid", "in the way"},
	}.run(t)
}

func TestBehindPredecessors(t *testing.T) {
	if _, err := findProgram("nginx"); err != nil {
		t.Skip("SKIPPED: nginx is not installed")
	}
	needSandbox(t)
	link, other := primitive("l", "ocf:heartbeat:symlink", "link=DIR/link", "target=DIR/etc"), primitive("o", "ocf:heartbeat:other")
	nginx := func(before, http string) scene {
		return scene{resources: group(before, primitive("www", "ocf:heartbeat:nginx", "configfile=DIR/etc/nginx.conf", "options=-e stderr")),
			files: withAgents(map[string]string{"etc/part": "", "etc/nginx.conf": "pid DIR/acted; events {}\nhttp {\n" + http + "\n}\n"})}
	}
	faults{
		"include through the link": {nginx(link, "include DIR/link/part;"), "?www:needs-predecessor", "before l"},
		"include elsewhere":        {nginx(link, "include DIR/gone;"), "www:file-missing", "gone"},
		"typo behind a link":       {nginx(link, "lisen 80;"), "www:config-test", "lisen"},
		"typo behind any agent":    {nginx(other, "lisen 80;"), "www:config-test", "lisen"},
		"file behind any agent":    {nginx(other, "include DIR/gone;"), "?www:needs-predecessor", "before o"},
	}.run(t)
}

func TestRedis(t *testing.T) {
	if _, err := findProgram("redis-server"); err != nil {
		t.Skip("SKIPPED: redis-server is not installed")
	}
	busy, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer busy.Close()
	_, port, _ := net.SplitHostPort(busy.Addr().String())
	redis := func(lines string) scene {
		return scene{resources: primitive("r", "ocf:heartbeat:redis", "config=DIR/redis.conf", "user=root"), files: withAgents(map[string]string{"redis.conf": "port 0\ndir DIR\n" + lines + "\n"})}
	}
	faults{
		"a replica":       {redis("replicaof 192.0.2.1 6379"), "r:read-only-default", "replicaof"},
		"healthy":         {redis("maxmemory 1gb"), "", ""},
		"typo":            {redis("requirepas hunter2"), "r:config-test", "requirepas in"},
		"no directory":    {redis("dir DIR/gone"), "r:file-missing", "data directory"},
		"no log dir":      {redis("logfile DIR/gone/log"), "r:file-missing", "directory of the log"},
		"port taken":      {redis("port " + port), "r:port-taken", port},
		"foreign address": {redis("bind 198.51.100.9\nport " + port), "r:no-network", "ip_nonlocal_bind"},
	}.run(t)
}

func TestDataFiles(t *testing.T) {
	stranger := account{"db", &syscall.Credential{Uid: 54321, Gid: 54321}}
	for name, needed := range map[string]bool{"ibdata1": true, "ibdata1.bak": false, "debian-10.11.flag": false, "shop/t.ibd": true, "backup/t.ibd": false,
		"global/pg_control": true, "base/5/1259_vm": true, "base/5/notes": false} {
		_, _, dir := scene{files: map[string]string{name: "", "shop/db.opt": ""}}.build(t)
		walk(dir, 3, func(path string, e fs.DirEntry) bool { return e.IsDir() && os.Chmod(path, 0o777) == nil })
		c := &check{round: &round{plan: &plan{}}, resource: &resource{}}
		c.needData(dir, 2, stranger, mysqlRights(dir))
		if c.needData(dir, 3, stranger, postgresRights); c.ok() == needed || needed && !strings.Contains(c.Obstacles[0].Text, name) {
			t.Errorf("%s: got %v", name, c.Obstacles)
		}
	}
}

func TestExpiredCertificate(t *testing.T) {
	public, key, _ := ed25519.GenerateKey(nil)
	cert := &x509.Certificate{NotAfter: time.Date(2020, 1, 2, 0, 0, 0, 0, time.UTC)}
	der, err := x509.CreateCertificate(rand.Reader, cert, cert, public, key)
	if err != nil {
		t.Fatal(err)
	}
	_, _, dir := scene{files: map[string]string{"conf": "ssl_certificate DIR/pem;", "pem": string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))}}.build(t)
	c := &check{round: &round{plan: &plan{}}, resource: &resource{}}
	if c.needNamedFiles(dir+"/conf", account{}); len(c.doubts) != 1 || !strings.Contains(c.doubts[0].Text, "expired on 2020-01-02") {
		t.Fatalf("got %v", c.doubts)
	}
	if !(&finding.Readiness{Unchecked: c.doubts}).Refutes(c.doubts[0]) {
		t.Error("a certificate with which the resource runs is an obstacle")
	}
}
