package lvsimport

import (
	"cmp"
	"net"
	"slices"
	"strings"

	"github.com/quorate/quorate/pkg/alert"
)

// mailAlert is the name of the alert that takes over keepalived's mail.
const mailAlert = "keepalived-mail"

// wantsMail notes whether a block asks for mail. kind is vrrp or checker.
func (k *keepalived) wantsMail(block *statement, kind string, byDefault bool) {
	levels := []*statement{block.one("smtp_alert"), k.global("smtp_alert_" + kind), k.global("smtp_alert")}
	for _, s := range levels {
		s.arg(0)
	}
	if s := cmp.Or(levels...); s.on() || s == nil && byDefault {
		k.mailWanted = true
	}
}

// mail makes one alert of the mail settings, if keepalived sends any.
func (k *keepalived) mail() {
	server, from := k.global("smtp_server"), k.global("notification_email_from")
	t := alert.Target{Name: mailAlert, Kind: alert.Mail, Server: net.JoinHostPort(server.arg(0), cmp.Or(server.arg(1), "25"))}
	from.arg(0)
	valid := func(address string) error {
		return alert.Target{Name: mailAlert, Kind: alert.Mail, To: address}.Check(alert.NoSecret)
	}
	var to []string
	for _, g := range k.defs {
		for _, line := range g.entries("notification_email") {
			for _, address := range append([]string{line.keyword}, line.rest()...) {
				if err := valid(address); err != nil && k.mailWanted && server != nil {
					line.remark(Dropped, "%v", err)
				} else if !slices.Contains(to, address) {
					to = append(to, address)
				}
			}
		}
	}
	list := k.global("notification_email")
	if !k.mailWanted || server == nil || len(to) == 0 {
		for _, s := range []*statement{list, from, server} {
			s.remark(Unneeded, "no mail is sent without smtp_alert, smtp_server and a recipient; quorate alert add sets it up")
		}
		return
	}
	if err := valid(from.arg(0)); err == nil {
		t.From = from.arg(0)
	} else {
		from.refuse("%v; quorate@NODE is used", err)
	}
	t.To = strings.Join(to, ",")
	if err := t.Check(alert.NoSecret); err != nil {
		server.refuse("%v", err)
		return
	}
	list.remark(Changed, "one mail tells of each event and each change of health in the whole cluster")
	k.Mail = &t
}
