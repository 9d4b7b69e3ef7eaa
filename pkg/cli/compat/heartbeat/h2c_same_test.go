package heartbeat

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/config/hacf"
	"github.com/quorate/quorate/pkg/config/haresources"
	"github.com/quorate/quorate/pkg/node/v1"
)

var resourceWords = strings.Fields(`10.0.0.1 10.0.0.2/24/eth0:1/10.0.0.255 IPaddr2::10.0.0.3/24/bond0.7 IPaddr2::fd77::3/64
	IPv6addr::fd77:0:0:0:0:0:0:50/64/eth0 IPv6addr::fd77::51 SendArp::10.0.0.1/eth0 IPsrcaddr::10.0.0.1
	Filesystem::/dev/drbd3::/srv Filesystem::/dev/sda::/a::xfs::noatime,ro LVM::vg LVM::vg::true Delay Delay::1::2
	drbddisk drbddisk::shop drbdupper::top ldirectord::shop.cf LVSSyncDaemonSwap::master::eth0 httpd apache apache::/etc/a.conf mon
	MailTo::root MailTo::root::Moved::twice portblock::tcp::80,443::block AudibleAlarm::n1::n2 ICP::0::/dev/sdb LinuxSCSI::0:0:1
	Raid1::/etc/raidtab::/dev/md0 ServeRAID::1::2 WAS WAS::9080 WAS::/etc/was.xml WinPopup Xinetd::tftp db2::inst ids ids::/opt::s::c
	oracle oracle::SID smb openvpn::office own::a::::b`)

// recorder stands for a built-in agent, which would change this machine.
type recorder struct{ name, trace string }

func (recorder) MetaData() string { return "" }

func (r recorder) Run(_ context.Context, _ string, env agents.Env) int {
	res := haresources.Resource{Script: r.name}
	for i := 1; env.Params[fmt.Sprint(i)] != ""; i++ {
		res.Args = append(res.Args, env.Params[fmt.Sprint(i)])
	}
	named, extra := res.OCFParams()
	for name, v := range env.Params {
		if name == "netmask" {
			name = "cidr_netmask"
		}
		if name[0] >= 'a' {
			named = append(named, haresources.Param{Name: name, Value: v})
		}
	}
	slices.SortFunc(named, func(a, b haresources.Param) int { return strings.Compare(a.Name, b.Name) })
	if res.Shipped() {
		extra = nil
	}
	if os.WriteFile(r.trace, fmt.Append(nil, "built-in ", r.name, named, extra), 0o600) != nil {
		return 1
	}
	return 0
}

// started has the policy engine place the resources of a document and an executor
// start them, and returns what each start ran, group by group, and where.
func started(t *testing.T, root *cib.Element, dir string) (out []string) {
	nodes, status := cib.New("nodes"), cib.New("status")
	for _, n := range []string{"n1", "n2"} {
		nodes = nodes.WithChild(cib.New("node", "id", n, "uname", n))
		status = status.WithChild(cib.New("node_state", "id", n, "uname", n, "in_ccm", "true", "crmd", "online", "join", "member", "expected", "member"))
	}
	conf := root.First("configuration")
	root = root.WithAttr("have-quorum", "1").WithChildren(conf.WithReplaced(conf.First("nodes"), nodes), status)
	res, err := pengine.Schedule(root, time.Now(), pengine.Options{})
	if problems := cib.Check(root); err != nil || problems != nil {
		t.Fatal(err, problems)
	}
	where := map[string]string{}
	for _, a := range res.Graph.Actions {
		where[a.Key] = a.Node
	}
	l := lrm.New(lrm.Config{OCFRoot: dir, LSBDir: dir + "/init.d", HeartbeatDir: dir + "/scripts", RunDir: t.TempDir(),
		Registry: func(class, provider, typ string) (agents.Agent, bool) {
			_, ok := agents.Lookup(class, provider, typ)
			return recorder{typ, dir + "/trace"}, ok
		}})
	defer l.Close()
	conf.Walk(func(e *cib.Element) bool {
		switch e.Name {
		case "group":
			out = append(out, fmt.Sprint("group of ", len(e.All("primitive"))))
		case "primitive":
			r := res.Find(e.ID())
			l.Execute(lrmcore.Op{Resource: e.ID(), Class: e.Get("class"), Provider: e.Get("provider"), Type: e.Get("type"), Name: "start", Params: r.Params(pengine.Node{})})
			if result := <-l.Results(); result.RC != lrmcore.OK {
				t.Fatalf("%s does not start: %+v", e, result)
			}
			trace, err := os.ReadFile(dir + "/trace")
			if err != nil {
				t.Fatal(err)
			}
			out = append(out, where[e.ID()+"_start_0"]+" "+strings.TrimSpace(string(trace)))
		}
		return true
	})
	return out
}

// randomNode writes a haresources file, and scripts so that all of it can run.
func randomNode(t *testing.T, rng *rand.Rand, dir string) (text string) {
	write := func(name, content string) {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(content), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	pick := func(s ...string) string { return s[rng.IntN(len(s))] }
	script := "#!/bin/sh\n[ \"$1\" = meta-data ] || echo $0 $# $* $(env | grep '^OCF_RESKEY_[a-z]' | sort) >" + dir + "/trace\n"
	for i, k := range rng.Perm(len(resourceWords))[:12] {
		if i == 0 || rng.IntN(4) == 0 {
			text += pick("\n", "\r\n", " # two words\n", "#glued\n", "\n#n1 old \\\n", " #name\n") + pick("n1", "N2")
		}
		text += pick(" ", "\t", " \\\n ", " \\ # why\n") + resourceWords[k]
		name, _, _ := strings.Cut(resourceWords[k], "::")
		_, builtin := agents.Lookup("heartbeat", "", name)
		shipped := haresources.Resource{Script: name}.Shipped()
		switch {
		case name[0] == '1':
		case !builtin && !shipped || rng.IntN(3) == 0:
			write(pick("init.d/", "scripts/")+name, script)
		case !builtin:
			write("resource.d/heartbeat/"+name, script)
		}
	}
	write("haresources", text)
	write("ha.cf", "node n1 n2\nbcast eth1\n")
	return text
}

// TestSameResources: a file that runs with "crm no" runs the same programs with
// the same arguments, in the same order on the same nodes, after its conversion.
func TestSameResources(t *testing.T) {
	for seed := range uint64(30) {
		dir := t.TempDir()
		text := randomNode(t, rand.New(rand.NewPCG(seed, 0)), dir)
		groups, _, err := haresources.Parse(strings.NewReader(text), "haresources")
		if err != nil {
			t.Fatal(err)
		}
		before := started(t, v1.NewPlan(groups, &hacf.Config{}, nil).Apply(cib.Empty("pacemaker-3.9")), dir)

		var out, said strings.Builder
		env := &cli.Env{Stdout: &out, Stderr: &said}
		cli.Run(env, NewHaresources2CIB(env), []string{"-c", dir + "/ha.cf", "--resource-dir", dir + "/scripts", "--init-dir", dir + "/init.d", dir + "/haresources"})
		root, err := cib.ParseText(out.String(), "output")
		if err != nil || strings.Contains(said.String(), "unknown") {
			t.Fatalf("seed %d: %v\n%s", seed, err, &said)
		}
		if after := started(t, root, dir); !slices.Equal(before, after) {
			t.Fatalf("seed %d:%s\nruns\n%s\nand converted\n%s", seed, text, strings.Join(before, "\n"), strings.Join(after, "\n"))
		}
	}
}
