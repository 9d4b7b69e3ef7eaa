package daemon

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
	"uuid"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/config/hacf"
	"github.com/quorate/quorate/pkg/config/haresources"
	"github.com/quorate/quorate/pkg/daemon/apiserver"
	"github.com/quorate/quorate/pkg/fencing"
	"github.com/quorate/quorate/pkg/node/nodecore"
	v1 "github.com/quorate/quorate/pkg/node/v1"
	"github.com/quorate/quorate/pkg/sys/bounded"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// v1Mode joins the machine of haresources to the daemon: with "crm no" only.
// Owner goroutine only, but for what says otherwise.
type v1Mode struct {
	d       *Daemon
	m       *v1.Machine
	plan    *v1.Plan
	shared  *atomic.Pointer[v1.Plan] // the same, for other goroutines
	harc    *harc
	imposed string    // the version that the plan was last put in place of
	at      time.Time // and when
}

// loadPlan reads haresources, which has been checked with ha.cf; nil with "crm yes".
func loadPlan(conf *hacf.Config, dir string) (*v1.Plan, error) {
	if conf.CRM.Enabled() {
		return nil, nil
	}
	path := filepath.Join(dir, "haresources")
	f, err := bounded.Open(path)
	if err != nil {
		return nil, hacf.OpenError("resources", path, haresources.Sample, err)
	}
	defer f.Close()
	groups, _, err := haresources.Parse(f, path)
	if err != nil {
		return nil, err
	}
	devices, err := v1Devices(conf)
	if err != nil {
		return nil, err
	}
	return v1.NewPlan(groups, conf, devices), nil
}

// v1Devices reads what the lines stonith and stonith_host of ha.cf mean. Values that are
// left over belong to the last parameter, which is a list of hosts as a rule.
func v1Devices(conf *hacf.Config) (out []v1.Device, err error) {
	for _, s := range conf.Stonith {
		bad := func(err error) error {
			return fmt.Errorf("%s:%d: the fence device cannot be used: %w", conf.File, s.Line, err)
		}
		values := s.Params
		if s.ConfigFile != "" {
			if values, err = stonithFile(s.ConfigFile); err != nil {
				return nil, bad(err)
			}
		}
		names, err := fencing.PluginParameters(context.Background(), s.Type)
		if err != nil {
			return nil, bad(err)
		}
		if len(values) < len(names) {
			return nil, bad(fmt.Errorf("%s takes %s, but only %d of these are given", s.Type, strings.Join(names, ", "), len(values)))
		}
		d := v1.Device{Type: s.Type, Host: strings.Trim(s.Host, "*")}
		for i, n := range names {
			v := values[i]
			if i == len(names)-1 {
				v = strings.Join(values[i:], " ")
			}
			d.Params = append(d.Params, [2]string{n, v})
		}
		out = append(out, d)
	}
	return out, nil
}

// stonithFile reads the parameters of a device: the words of the first line that is no
// comment.
func stonithFile(path string) ([]string, error) {
	b, err := bounded.ReadFile(path, bounded.Config)
	if err != nil {
		return nil, err
	}
	for line := range strings.Lines(string(b)) {
		if w := strings.Fields(line); len(w) > 0 && !strings.HasPrefix(w[0], "#") {
			return w, nil
		}
	}
	return nil, fmt.Errorf("%s holds no parameters", path)
}

// v1Script returns the file that a word of haresources means on this node:
// resource.d comes before init.d. Any goroutine may ask.
func v1Script(dir string) func(name string) string {
	return func(name string) string {
		own := filepath.Join(dir, "resource.d", name)
		for _, file := range []string{own, filepath.Join("/etc/init.d", name)} {
			if fi, err := os.Stat(file); err == nil && fi.Mode().IsRegular() && fi.Mode()&0o111 != 0 {
				return file
			}
		}
		return own
	}
}

// newV1 returns nil with "crm yes".
func newV1(d *Daemon, shared *atomic.Pointer[v1.Plan], attributes []string) *v1Mode {
	plan := shared.Load()
	if plan == nil {
		return nil
	}
	conf := d.info.conf
	ipfail := false
	for _, c := range conf.Children {
		ipfail = ipfail || c.Builtin == "ipfail"
	}
	x := &v1Mode{d: d, plan: plan, shared: shared, harc: newHarc(d.opts.ConfigDir, append(v1Env(conf, d.opts), "HA_RUNDIR="+d.opts.RunDir), d.log)}
	x.m = v1.New(time.Now(), v1.Config{Self: d.opts.Self, Plan: plan, Keepalive: conf.Keepalive, Deadtime: conf.Deadtime, Initdead: conf.Initdead,
		Deadping: conf.Deadping, Nodes: conf.Nodes, Ipfail: ipfail, Inherited: d.inherited != 0, Script: v1Script(d.opts.ConfigDir), Accounts: accountNumbers(), Attributes: attributes, PID: os.Getpid()})
	return x
}

// accountNumbers tells the numbers of hacluster and haclient on this node.
func accountNumbers() string {
	uid, gid := "none", "none"
	if u, err := user.Lookup(alertUser); err == nil {
		uid = u.Uid
	}
	if g, err := user.LookupGroup(apiserver.AdminGroup); err == nil {
		gid = g.Gid
	}
	return fmt.Sprintf("%s with number %s and %s with number %s", alertUser, uid, apiserver.AdminGroup, gid)
}

// v1Env is what scripts and handlers find in their environment.
func v1Env(conf *hacf.Config, o Options) []string {
	logd := "no"
	if conf.Log.Logd() {
		logd = "yes"
	}
	file := func(path string) string {
		if path == "" {
			return "/dev/null"
		}
		return path
	}
	env := []string{"HA_CURHOST=" + o.Self, "HA_NICEFAILBACK=yes", "HA_DIR=" + o.ConfigDir, "HA_RCDIR=" + filepath.Join(o.ConfigDir, "rc.d"),
		"HA_CONFDIR=" + filepath.Join(o.ConfigDir, "conf"), "HA_CF=" + filepath.Join(o.ConfigDir, "ha.cf"), "HA_RESOURCEDIR=" + filepath.Join(o.ConfigDir, "resource.d"),
		"HA_FUNCS=" + filepath.Join(o.ConfigDir, "shellfuncs"), "HA_BIN=/usr/lib/heartbeat", "HA_NOARCHBIN=/usr/share/heartbeat", "HA_VARLIB=" + o.StateDir,
		"HA_FIFO=" + filepath.Join(o.StateDir, "fifo"), "HA_DOCDIR=/usr/share/doc/quorate", "HA_DATEFMT=%Y/%m/%d_%T ", "HA_LOGFILE=" + file(conf.Log.File),
		"HA_DEBUGLOG=" + file(conf.Log.DebugFile), "HA_LOGFACILITY=" + conf.Log.Facility, "HA_LOGTAG=heartbeat", "HA_LOGD=" + logd}
	if conf.Log.Debug > 0 {
		env = append(env, fmt.Sprintf("HA_DEBUG=%d", conf.Log.Debug))
	}
	return append(env, environment(conf)...)
}

// running writes the line of a script that is about to be called. Any goroutine
// may call it.
func running(log *slog.Logger, plan *v1.Plan, script func(string) string, op *lrmcore.Op) {
	if plan == nil {
		return
	}
	if text := plan.Running(op, script); text != "" {
		log.Info(text, "component", "ResourceManager")
	}
}

// effects carries out what the machine wants.
func (x *v1Mode) effects(ctx context.Context) {
	if x == nil {
		return
	}
	for fx := x.m.Effects(); len(fx) > 0; fx = x.m.Effects() {
		for _, e := range fx {
			switch e := e.(type) {
			case v1.Log:
				attrs := []any{"component", e.Entity}
				if e.PID != 0 {
					attrs = append(attrs, processKey, e.PID)
				}
				x.d.log.Log(ctx, e.Level, e.Text, attrs...)
			case v1.SetAttribute:
				if e.Delete {
					x.d.machine.Attribute(time.Now(), e.Name, nil)
				} else {
					x.d.machine.Attribute(time.Now(), e.Name, &e.Value)
				}
			case v1.Send:
				x.d.outbox.Send(e.To, append([]byte{tagV1}, e.Payload()...))
			case v1.Handle:
				x.harc.call(e.Name, e.Fields)
			case v1.Forget:
				if x.d.view.Quorum {
					x.d.machine.Cleanup(time.Now(), e.Resource, "", "")
				}
			case v1.Reprobe:
				if x.d.view.Quorum {
					x.d.machine.Reprobe(time.Now(), e.Resource)
				}
			case v1.Die:
				x.d.die()
			}
		}
	}
}

// imposeRetry is how long the DC waits before it writes the plan again.
const imposeRetry = 2 * time.Second

// replan takes another haresources.
func (x *v1Mode) replan(p *v1.Plan) {
	x.plan = p
	x.shared.Store(p)
	x.m.SetPlan(time.Now(), p)
	x.impose()
	x.effects(context.Background())
}

// impose makes the plan the cluster's configuration, on the DC, where it is not.
func (x *v1Mode) impose() {
	d := x.d
	if !d.view.Quorum || d.view.DC != d.opts.Self {
		return
	}
	root := d.replica.Root()
	if root == nil || x.plan.Holds(root) || !x.m.Agreed(v1.Marker(root)) {
		return
	}
	now := time.Now()
	version := cib.VersionOf(root).String()
	if version == x.imposed && now.Sub(x.at) < imposeRetry {
		return
	}
	x.imposed, x.at = version, now
	if v1.Marker(root) == "" && len(root.Path("configuration", "resources").All("primitive"))+len(root.Path("configuration", "resources").All("group"))+
		len(root.Path("configuration", "resources").All("clone")) > 0 {
		copyOf := filepath.Join(d.opts.StateDir, "crm", "cib-before-haresources.xml")
		if err := cib.WriteFile(copyOf, root); err != nil {
			d.log.Error(fmt.Sprintf("the configuration that the cluster had with \"crm yes\" cannot be kept in %s: %v; haresources does not take its place before it can", copyOf, err))
			return
		}
		d.log.Warn(fmt.Sprintf("crm is off: haresources takes the place of the configuration %s that the cluster had; that is kept in %s", version, copyOf))
	}
	d.log.Info(fmt.Sprintf("haresources with %d resource group(s) becomes the configuration of the cluster", len(x.plan.Lines)))
	d.node.OwnEdit(uuid.New().String(), "putting haresources in force", cib.Op{Verb: cib.VerbReplace, Client: "haresources", Why: "haresources is in force",
		XML: cib.WithVersion(nodecore.Bare(x.plan.Apply(root)), cib.VersionOf(root)), Expect: cib.VersionOf(root).Configuration()})
}

// What follows does nothing with "crm yes".

// attributes are what a program in this one's place is to set again.
func (x *v1Mode) attributes() []string {
	if x == nil {
		return nil
	}
	return x.m.Attributes()
}

func (x *v1Mode) next() time.Duration {
	if x == nil {
		return time.Hour
	}
	return x.m.NextTick()
}

func (x *v1Mode) leaving() {
	if x != nil {
		x.m.Leaving(time.Now())
	}
}

// configured is told of a new configuration. The copy for people is for CIBs that
// people make.
func (x *v1Mode) configured() {
	if x == nil {
		return
	}
	x.impose()
}

func (x *v1Mode) executing(op *lrmcore.Op) {
	if x != nil {
		x.m.Executing(time.Now(), op)
		x.effects(context.Background())
	}
}

func (x *v1Mode) began(op *lrmcore.Op, pid int) {
	if x != nil {
		x.m.Began(time.Now(), op, pid)
		x.effects(context.Background())
	}
}

func (x *v1Mode) stopFailed(resource string) {
	if x != nil {
		x.m.StopFailed(time.Now(), resource)
		x.effects(context.Background())
	}
}

// die ends this daemon at once, but for its log: the guard does the rest.
func (d *Daemon) die() {
	d.guard.State.Abandon()
	go func() {
		if o := d.opts.outlets; o != nil {
			o.flush(logBound)
		}
		_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
	}()
}

func (x *v1Mode) result(r *lrmcore.Result) {
	if x != nil {
		x.m.Result(time.Now(), r)
	}
}

func (x *v1Mode) view(v ccm.View) {
	if x != nil {
		x.m.Peers(time.Now(), x.d.cluster.Peers())
		x.m.View(time.Now(), v)
		x.impose()
		x.effects(context.Background())
	}
}

func (x *v1Mode) message(from string, payload []byte) {
	if x == nil {
		return // ha.cf there says another crm than the one here, which is told
	}
	if err := x.m.Message(time.Now(), from, payload); err != nil {
		x.d.log.Warn(err.Error())
	}
}

// tick lets time pass.
func (x *v1Mode) tick(now time.Time) {
	if x == nil {
		return
	}
	x.m.Peers(now, x.d.cluster.Peers())
	x.m.Tick(now)
	x.impose()
}

// serveV1 serves VerbStandby and VerbTakeover.
func (d *Daemon) serveV1(req *client.Request) *client.Response {
	scope := strings.ToLower(req.Resource)
	if scope == "" {
		scope = "all"
	}
	if d.v1 == nil {
		return &client.Response{Code: exitcode.Unavailable, Error: "crm is on"}
	}
	refused := ""
	if req.Verb == client.VerbStandby {
		if name := d.v1.unlisted(); name != "" {
			return &client.Response{Code: exitcode.Error, Error: "nothing was handed over: " + name + " runs here by another version of haresources than the one on this node; make the files equal, then reload"}
		}
		refused = d.v1.m.Standby(time.Now(), scope)
	} else {
		refused = d.v1.m.Takeover(time.Now(), scope)
	}
	if refused != "" {
		return &client.Response{Code: exitcode.Error, Error: refused}
	}
	return &client.Response{}
}

// unlisted returns a resource that runs here by the configuration in force, and that no line of
// this node's haresources has; or "".
func (v *v1Mode) unlisted() string {
	if v.plan.Holds(v.d.replica.Root()) {
		return ""
	}
	for _, l := range v.d.lrm.Held() {
		if l.Op.Class != "stonith" && !slices.ContainsFunc(v.plan.Lines, func(line v1.Line) bool { return slices.Contains(line.Members, l.Op.Resource) }) {
			return l.Op.Resource
		}
	}
	return ""
}

// errV1Edit refuses a change of the configuration with "crm no".
const errV1Edit = "crm is off: the configuration follows haresources and is not changed by itself; change that file on all nodes, then: service heartbeat reload"
