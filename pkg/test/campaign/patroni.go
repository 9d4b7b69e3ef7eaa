package campaign

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os/exec"
	"strings"
	"time"

	"github.com/quorate/quorate/pkg/test/workload"
)

const (
	patroniFile = "/var/lib/patroni.yml"
	// patroniConfig leaves all timers at their defaults. Its arguments are a node's name and address, the members of etcd, and the bindir.
	patroniConfig = `scope: db
name: %[1]s
restapi: {listen: "%[2]s:8008", connect_address: "%[2]s:8008"}
etcd3: {hosts: "%[3]s"}
bootstrap:
  dcs: {synchronous_mode: true, postgresql: {use_pg_rewind: true}}
  initdb: [data-checksums, encoding: UTF8]
  pg_hba: [local all all peer, host all all 0.0.0.0/0 scram-sha-256, host replication all 0.0.0.0/0 scram-sha-256]
postgresql:
  listen: "*:5432"
  connect_address: "%[2]s:5432"
  use_unix_socket: true
  data_dir: ` + pgData + `
  bin_dir: %[4]s
  parameters: {unix_socket_directories: /run/postgresql}
  authentication: {superuser: {username: postgres, password: secret}, replication: {username: replicator, password: secret}}
`
)

// patroni is three nodes, each with a member of etcd and Patroni.
type patroni struct {
	*cluster
	api *http.Client
}

func newPatroni(ctx context.Context, k *cluster, bindir string) (contender, error) {
	for _, name := range []string{"patroni", "etcd"} {
		if _, err := exec.LookPath(name); err != nil {
			return nil, fmt.Errorf("%w: install the packages patroni, python3-etcd and etcd-server", err)
		}
	}
	p := patroni{k, &http.Client{Timeout: 2 * time.Second, Transport: &http.Transport{DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, address string) (net.Conn, error) {
			return k.outside.DialTCP(ctx, netip.MustParseAddrPort(address))
		}}}}
	var members []string
	for i := range k.names {
		members = append(members, beatIP(i).Addr().String()+":2379")
	}
	for i, name := range k.names {
		config := fmt.Sprintf(patroniConfig, name, beatIP(i).Addr(), strings.Join(members, ","), bindir)
		if err := errors.Join(k.Write(name, patroniFile, config, 0o644), p.start(ctx, name)); err != nil {
			return nil, err
		}
	}
	primary, err := awaitRoles(ctx, k, p.roles)
	if err == nil {
		_, err = k.sql(ctx, primary.primary, workload.LedgerSchema)
	}
	return p, err
}

func (p patroni) start(ctx context.Context, name string) error {
	var peers []string
	self := ""
	for i, n := range p.names {
		url := "http://" + beatIP(i).Addr().String()
		if peers = append(peers, n+"="+url+":2380"); n == name {
			self = url
		}
	}
	if err := p.command(ctx, name, "install", "-d", "-o", "postgres", "/var/lib/postgresql", "/run/postgresql"); err != nil {
		return err
	}
	_, err := p.Nodes[name].Start("etcd", "--name", name, "--data-dir", "/var/lib/etcd", "--initial-cluster", strings.Join(peers, ","),
		"--listen-peer-urls", self+":2380", "--initial-advertise-peer-urls", self+":2380", "--listen-client-urls", self+":2379", "--advertise-client-urls", self+":2379")
	if err == nil {
		_, err = p.Nodes[name].Start(asPostgres("patroni", patroniFile)...)
	}
	return err
}

// addresses are all that a client's connection string would list.
func (p patroni) addresses() (all []netip.Addr) {
	for i := range p.names {
		all = append(all, publicIP(i).Addr())
	}
	return all
}

func (p patroni) roles(context.Context) (r roles, err error) {
	answer, err := p.api.Get("http://" + beatIP(0).Addr().String() + ":8008/cluster")
	if err != nil {
		return r, err
	}
	defer answer.Body.Close()
	var cluster struct {
		Members []struct {
			Name, Role, State string
			Timeline          int
		}
	}
	if err := json.NewDecoder(answer.Body).Decode(&cluster); err != nil {
		return r, err
	}
	current := 0
	for _, m := range cluster.Members {
		if (m.State == "running" || m.State == "streaming") && m.Timeline == cluster.Members[0].Timeline {
			current++
		}
		switch m.Role {
		case "leader":
			r.primary = m.Name
		case "sync_standby":
			r.standby = m.Name
		}
	}
	if current != len(p.names) || r.primary == "" || r.standby == "" {
		return r, fmt.Errorf("the members are %+v", cluster.Members)
	}
	return r, nil
}

func (p patroni) boot(ctx context.Context, name string) error {
	if err := p.Nodes[name].Boot(); err != nil {
		return err
	}
	return p.start(ctx, name)
}

func (p patroni) switchover(r roles) []string {
	return []string{"patronictl", "-c", patroniFile, "switchover", "db", "--leader", r.primary, "--candidate", r.standby, "--force"}
}

func (p patroni) restart(r roles) []string {
	return []string{"patronictl", "-c", patroniFile, "restart", "db", r.primary, "--force"}
}
