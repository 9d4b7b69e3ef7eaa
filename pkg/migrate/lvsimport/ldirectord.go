package lvsimport

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/lvs"
	"github.com/quorate/quorate/pkg/lvs/ldirectord"
	"github.com/quorate/quorate/pkg/probe"
)

// ldirectordCarried are the keys whose effect a virtual service keeps.
var ldirectordCarried = strings.Fields(`virtual virtual6 real real6 fallback fallback6 checktimeout negotiatetimeout checkinterval
	checkcount failurecount quiescent checktype service checkport checkcommand request receive httpmethod virtualhost login passwd
	database secret scheduler persistent netmask protocol ops servicename`)

// Ldirectord imports an ldirectord.cf. The file defines no addresses, so a service floats
// only if root has a resource for its address.
func Ldirectord(file string, lookup ldirectord.Lookup, root *cib.Element) (*Plan, error) {
	text, err := readText(file)
	if err != nil {
		return nil, err
	}
	// Unlike a director, the cluster can keep only passwords and comments that are text.
	lines, refusal := diag.ReadLines(file, text, diag.BeforeComment)
	if refusal != nil {
		return nil, diag.Refusal(refusal)
	}
	cfg, remarks := ldirectord.Parse(file, text, lookup)
	if err := diag.Refusal(remarks); err != nil {
		return nil, err
	}
	p := &Plan{Origin: filepath.Base(file)}
	for _, r := range remarks {
		p.Notes = append(p.Notes, Note{file, r.Line, Changed, "warning", r.Text})
	}
	for i, line := range lines {
		key, _, ok := strings.Cut(line, "=")
		if key = strings.ToLower(strings.TrimSpace(key)); ok && !strings.HasPrefix(key, "#") && !slices.Contains(ldirectordCarried, key) {
			fate, reason := explain(key)
			p.Notes = append(p.Notes, Note{file, i + 1, fate, key, reason})
		}
	}
	for _, v := range cfg.Virtuals {
		p.addVirtual(file, v, root)
	}
	slices.SortStableFunc(p.Notes, func(a, b Note) int { return cmp.Compare(a.Line, b.Line) })
	return p, nil
}

func (p *Plan) addVirtual(file string, v ldirectord.Virtual, root *cib.Element) {
	set := virtualSettings(v)
	if v.Service.Mark == 0 && lvs.NewEditor(root).Holder(v.Service.Addr.Addr()) == nil {
		set["floating"] = "no"
		p.Notes = append(p.Notes, Note{file, v.Line, Changed, "virtual", notFloating})
	}
	if v.Mode == ldirectord.Off {
		delete(set, "fallback")
		p.Notes = append(p.Notes, Note{file, v.Line, Changed, "virtual", "checktype = off becomes drained servers without checks or fallback"})
	}
	var reals []lvs.Real
	for _, r := range v.Reals {
		if _, err := lvs.ParseServer(r.Host); err != nil {
			p.Notes = append(p.Notes, Note{file, r.Line, Changed, "real", fmt.Sprintf("%s is stored as %s", r.Host, r.Addr.Addr())})
		}
		reals = append(reals, lvs.Real{Destination: r.Destination, Drained: v.Mode == ldirectord.Off, Checks: []string{checkText(r)}})
	}
	if err := p.addService(cmp.Or(v.Name, set["address"]), set, reals); err != nil {
		p.Notes = append(p.Notes, Note{file, v.Line, Dropped, "virtual", "the whole section: " + err.Error()})
	}
}

func virtualSettings(v ldirectord.Virtual) map[string]string {
	k := v.Service
	set := map[string]string{
		"address": k.Addr.String(), "protocol": strings.ToLower(string(k.Protocol)), "scheduler": k.Scheduler,
		"persistent": positive(int(k.Persistent.Seconds())), "persistent-prefix": positive(k.Group),
		"interval": v.Interval.String(), "failures": strconv.Itoa(v.Failures), "on-failure": onFailure(v.Quiescent),
	}
	if k.Mark != 0 {
		set["address"] = markAddress(fmt.Sprint(k.Mark), k.V6)
	}
	if k.OnePacket {
		set["one-packet"] = "yes"
	}
	if v.Fallback != nil {
		set["fallback"] = lvs.Real{Destination: v.Fallback.Destination}.String()
	}
	if len(v.Reals) > 0 {
		c := v.Reals[0].Check
		set["method"], set["password"], set["radius-password"] = lvs.MethodName(v.Reals[0].Forward), c.Password, c.Secret
		if c.Timeout > 0 {
			set["check-timeout"] = c.Timeout.String()
		}
	}
	return set
}

func checkText(r ldirectord.Real) string {
	c := r.Check
	text := string(c.Kind)
	switch request := cmp.Or(c.Command, c.Request); {
	case c.Kind == "":
		return "none"
	case c.Kind == probe.Connect && c.UDP:
		text = "ping"
	case c.Kind == probe.Connect:
		text = "tcp"
	case request != "":
		text += ":" + lvs.Quote(request)
	}
	if c.Addr.Addr() != r.Addr.Addr() {
		text += lvs.Option("address", c.Addr.Addr().String())
	}
	if c.Addr.Port() != r.Addr.Port() {
		text += lvs.Option("port", positive(int(c.Addr.Port())))
	}
	if c.Ldirectord {
		text += lvs.Option("redirects", "ldirectord")
	}
	return text + lvs.Option("expect", c.Receive) + lvs.Option("host", c.Host) + lvs.Option("method", c.Method) + lvs.Option("login", c.Login) +
		lvs.Option("database", c.Database) + lvs.Option("every", positive(c.Every)) + lvs.Option("tries", positive(c.Tries))
}

func positive(n int) string {
	if n <= 0 {
		return ""
	}
	return strconv.Itoa(n)
}

func onFailure(quiesce bool) string {
	if quiesce {
		return "quiesce"
	}
	return "remove"
}

func markAddress(mark string, v6 bool) string {
	if v6 {
		return "fwmark6:" + mark
	}
	return "fwmark:" + mark
}
