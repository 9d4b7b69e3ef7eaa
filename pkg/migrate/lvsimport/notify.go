package lvsimport

import (
	"cmp"
	"strconv"

	"github.com/quorate/quorate/pkg/alert/notify"
	"github.com/quorate/quorate/pkg/edit"
)

// notifyKeywords are keepalived's notify scripts and the meta attributes that they become.
var notifyKeywords = []struct{ keyword, meta, when string }{
	{"notify_master", notify.Prefix + string(notify.Gain), "on the node that gains it"},
	{"notify_backup", notify.Prefix + string(notify.Loss), "on a node that stands by"},
	{"notify_fault", notify.Prefix + string(notify.Fault), "on a node that is unfit"},
	{"notify_stop", notify.Prefix + string(notify.Stop), "on a node that shuts down"},
	{"notify", notify.Program, "with state and priority on each change"},
}

// Notifier is the notify scripts of one instance or sync group.
type Notifier struct {
	// Meta are the settings of package notify.
	Meta []edit.Pair
}

func (n Notifier) describe() (out []string) {
	for _, p := range n.Meta {
		for _, k := range notifyKeywords {
			if k.meta == p.Name {
				out = append(out, "runs "+k.when+": "+p.Value)
			}
		}
	}
	return out
}

// notifier reads the notify scripts of a block. kind and priority are arguments of the general one.
func (k *keepalived) notifier(block *statement, kind string, priority int) (n Notifier) {
	for _, setting := range notifyKeywords {
		var first *statement
		for _, s := range block.all(setting.keyword) {
			if first = cmp.Or(first, s); first != s {
				s.refuse("keepalived uses the first one, in line %d", first.line)
			}
		}
		if first == nil {
			continue
		}
		var account []string
		for _, name := range []string{first.arg(1), first.arg(2)} {
			if name != "" {
				account = append(account, name)
			}
		}
		c := k.script(first, account, false)
		if c == nil {
			continue
		}
		if setting.meta == notify.Program {
			if c.words = append(c.words, kind, block.arg(0)); priority > 0 {
				first.remark(Changed, "its last argument is this file's priority, %d, on every node and without weights", priority)
			}
		}
		n.Meta = append(n.Meta, edit.Pair{Name: setting.meta, Value: c.line()})
	}
	if n.Meta != nil {
		n.Meta = append(n.Meta, edit.Pair{Name: notify.Priority, Value: strconv.Itoa(priority)})
	}
	return n
}
