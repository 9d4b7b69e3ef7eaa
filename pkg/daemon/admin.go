package daemon

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/client/adminapi"
	"github.com/quorate/quorate/pkg/config/hacf"
	"github.com/quorate/quorate/pkg/daemon/apiserver"
	"github.com/quorate/quorate/pkg/sys/atomicfile"
	"github.com/quorate/quorate/pkg/sys/bounded"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// verbAdmin is both a verb of clients and a question between daemons.
const verbAdmin = adminapi.Verb

// adminFiles serialises changes of ha.cf and of the secrets. They are made outside
// the owner goroutine, which must not wait for a disk.
var adminFiles sync.Mutex

// serveAdmin serves adminapi.Verb, on the connection's goroutine.
func (d *Daemon) serveAdmin(ctx context.Context, who apiserver.Caller, req *client.Request) *client.Response {
	var r adminapi.Request
	if json.Unmarshal(req.Edit, &r) != nil {
		return &client.Response{Code: exitcode.Usage, Error: "the request cannot be read"}
	}
	switch r.Action {
	case adminapi.Recover:
		return adminAnswer(nil, d.recoverMajority(who, &r))
	case adminapi.History:
		return adminAnswer(d.copyHistory())
	case adminapi.SetSecrets:
		return adminAnswer(nil, d.setSecrets(ctx, who, r.Secrets))
	}
	return d.askAdmin(ctx, req.Node, &r)
}

// askAdmin sends a request to a member and waits. Not for the owner goroutine.
func (d *Daemon) askAdmin(ctx context.Context, node string, r *adminapi.Request) (answer *client.Response) {
	body, err := json.Marshal(r)
	if err == nil {
		err = d.waitFor(ctx, func(a *client.Response) error { answer = a; return nil },
			func(done func(*client.Response)) {
				d.ask(&client.Request{Node: node}, adminapi.Verb, string(body), done)
			})
	}
	if err != nil {
		return apiserver.Refusal(err)
	}
	return answer
}

// adminAsked answers askAdmin; reply is called on the owner goroutine.
func (d *Daemon) adminAsked(from, body string, reply func(*client.Response)) {
	var r adminapi.Request
	if json.Unmarshal([]byte(body), &r) != nil {
		r.Action = ""
	}
	later := func(a *client.Response) { d.call(func() { reply(a) }) }
	switch r.Action {
	case adminapi.Inspect:
		go func() { later(adminAnswer(d.describeNode(), nil)) }()
	case adminapi.Restart:
		d.serveRestart(func(code int, text string) { go later(&client.Response{Code: code, Error: text}) })
	case adminapi.Describe:
		go func() {
			later(adminAnswer(&adminapi.Reply{Host: adminapi.ThisHost(d.opts.Self, string(d.reloader.hacf))}, nil))
		}()
	case adminapi.EditHACF, adminapi.SetTimers:
		go func() { later(adminAnswer(d.editHACF(from, &r))) }()
	case adminapi.TestAlert:
		go func() { later(adminAnswer(nil, d.observer.alerts.test(r.Alert))) }()
	case adminapi.SurveyPostgres, adminapi.TakePostgres:
		go func() { later(adminAnswer(d.askPostgres(r))) }()
	case adminapi.MergeSecrets:
		go func() { later(adminAnswer(nil, d.mergeSecrets(r.Sealed))) }()
	default:
		reply(&client.Response{Code: exitcode.Usage, Error: fmt.Sprintf("%s does not know the action %q: it has another version", d.opts.Self, r.Action)})
	}
}

func (d *Daemon) describeNode() *adminapi.Reply {
	view, _ := d.cluster.View()
	lease, _ := d.cluster.Lease()
	r := &adminapi.Reply{Addresses: adminapi.Addresses(d.info.conf), Deadtime: d.info.conf.Deadtime,
		Version: cib.VersionOf(d.replica.Root()), Started: d.info.started, Ready: view.Quorum && lease.Valid}
	r.ConfigDir, _ = filepath.Abs(d.opts.ConfigDir)
	r.StateDir, _ = filepath.Abs(d.opts.StateDir)
	if node, ok := d.cluster.(*ccm.Node); ok {
		r.Stamp = node.Stamp()
	}
	return r
}

func adminAnswer(r *adminapi.Reply, err error) *client.Response {
	var data []byte
	if err == nil && r != nil {
		data, err = json.Marshal(r)
	}
	if err != nil {
		return apiserver.Refusal(err)
	}
	return &client.Response{Data: data}
}

func (d *Daemon) recoverMajority(who apiserver.Caller, r *adminapi.Request) error {
	node, ok := d.cluster.(*ccm.Node)
	if !ok {
		return errors.ErrUnsupported
	}
	err := node.Recover(r.Gone, r.DryRun)
	switch {
	case errors.Is(err, agree.ErrTooSoon):
		return &exitcode.Exit{Code: exitcode.TempFail, Err: err}
	case err != nil:
		return &exitcode.Exit{Code: exitcode.Unsafe, Err: err}
	case !r.DryRun:
		d.log.Warn(fmt.Sprintf("%s (pid %d) recovered the cluster; declared gone: %v", who.User, who.PID, r.Gone), "component", "ccm")
		d.observer.events.note(fmt.Sprintf("%s on %s recovered the cluster; declared gone: %s", who.User, d.opts.Self, cmp.Or(strings.Join(r.Gone, ", "), "none")), false)
	}
	return nil
}

// maxHistoryCopy bounds what the daemon, whose memory is locked, reads for a backup.
const maxHistoryCopy = 32 << 20

func (d *Daemon) copyHistory() (*adminapi.Reply, error) {
	if d.memory.store == nil {
		return nil, d.memory.err
	}
	d.memory.recorder.Flush()
	if fi, err := os.Stat(filepath.Join(d.opts.StateDir, "crm", "history.db")); err == nil && fi.Size() > maxHistoryCopy {
		return nil, fmt.Errorf("history.db is larger than %d MB", maxHistoryCopy>>20)
	}
	var b bytes.Buffer
	_, err := d.memory.store.WriteTo(&b)
	return &adminapi.Reply{History: b.Bytes()}, err
}

// editHACF writes voters and addresses, or timers, into this node's ha.cf, unless the daemon
// would refuse the result. The text before is kept as ha.cf.previous.
func (d *Daemon) editHACF(from string, r *adminapi.Request) (*adminapi.Reply, error) {
	adminFiles.Lock()
	defer adminFiles.Unlock()
	path, err := filepath.EvalSymlinks(filepath.Join(d.opts.ConfigDir, "ha.cf"))
	if err != nil {
		return nil, err
	}
	unlock, err := atomicfile.Lock(path)
	if err != nil {
		return nil, err
	}
	defer unlock()
	fi, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	old, err := bounded.ReadFile(path, bounded.Config)
	if err != nil {
		return nil, err
	}
	what, text, err := d.editedHACF(string(old), r)
	if err != nil {
		return nil, err
	}
	draft := path + ".new"
	if err := os.WriteFile(draft, []byte(text), 0o600); err != nil {
		return nil, err
	}
	defer os.Remove(draft)
	conf, _, err := hacf.Load(draft, d.opts.Self, hacf.Options{Haresources: filepath.Join(d.opts.ConfigDir, "haresources")})
	if err != nil {
		return nil, exitcode.Errorf(exitcode.Config, "%s", strings.ReplaceAll(err.Error(), draft, path))
	}
	if _, err := adminapi.Timing(conf); err != nil {
		return nil, exitcode.Errorf(exitcode.Config, "%s: %w", path, err)
	}
	running := d.info.conf
	reply := &adminapi.Reply{Stale: !slices.Equal(adminapi.Addresses(conf), adminapi.Addresses(running)) || r.Voters != nil && conf.Digest() != running.Digest()}
	if r.DryRun || text == string(old) {
		return reply, nil
	}
	d.log.Info(fmt.Sprintf("updating the %s in %s, as root on %s asks", what, path, from))
	return reply, adminapi.Replace(path, old, text, fi.Mode().Perm())
}

// editedHACF returns what a request changes, and the text with that change.
func (d *Daemon) editedHACF(old string, r *adminapi.Request) (what, text string, err error) {
	if r.Action == adminapi.EditHACF {
		text, err = adminapi.Rewrite(old, r.Voters, r.Addresses)
		return "nodes and links", text, err
	}
	// The restart that follows would also load an edit that was in no plan.
	if text = adminapi.WithTimers(old, r.Timers); !adminapi.SameDirectives(text, adminapi.WithTimers(string(d.reloader.hacf), r.Timers)) {
		err = exitcode.Errorf(exitcode.Config, "ha.cf was edited after the daemon had read it; run quorate reload there, or undo the edit")
	}
	return "timers", text, err
}
