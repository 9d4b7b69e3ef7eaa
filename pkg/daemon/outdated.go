package daemon

import (
	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// checkVersions has the membership layer refuse daemons of version 0.2.0. Their heartbeats do not
// tell, and a version string may be any commit, so each gets a question that came with 0.3.0.
func (d *Daemon) checkVersions(v ccm.View) {
	for _, m := range v.Members {
		if m.Name == d.opts.Self || d.versionAsked[m.Name] == m.Incarnation {
			continue
		}
		d.versionAsked[m.Name] = m.Incarnation
		d.ask(&client.Request{Node: m.Name}, askKeys, "", func(answer *client.Response) {
			switch answer.Code {
			case exitcode.OK:
			case exitcode.Usage:
				d.electorate.RefuseOutdated(m)
			case exitcode.Timeout:
				delete(d.versionAsked, m.Name)
				d.checkVersions(d.view)
			default: // the next view asks again
				delete(d.versionAsked, m.Name)
			}
		})
	}
}
