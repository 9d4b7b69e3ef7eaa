package lvsimport

import "slices"

// serverDown reports the scripts that keepalived runs when real servers fail. A common one stops keepalived,
// so that the address leaves a node whose own database, its only real server, is down.
func (k *keepalived) serverDown(virtual *statement) {
	servers := virtual.all("real_server")
	scripts := virtual.all("quorum_down")
	for _, r := range servers {
		scripts = append(scripts, r.all("notify_down")...)
	}
	for _, s := range scripts {
		s.rest()
		words, err := scriptWords(s.written)
		if len(servers) == 1 || err == nil && slices.ContainsFunc(scriptLines(words), scriptLine.controlsKeepalived) {
			s.remark(Unsafe, "it is not run, and the address will not move when a real server fails. If the server is on the node itself, replace the virtual_server "+
				"by a vrrp_script that tests it, and name that in the track_script of the instance; otherwise remove this line")
		} else {
			s.remark(Dropped, "it is not run, and the address will not move when a real server fails; quorate alert add --program runs a program on changes of health")
		}
	}
}
