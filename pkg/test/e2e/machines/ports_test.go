package machines

import (
	"strings"
	"testing"
)

// TestSeveralPorts runs a service with several ports on real IPVS.
func TestSeveralPorts(t *testing.T) {
	s := newThreeDirectors(t)
	for _, name := range []string{"web1", "web2"} {
		s.background(name, "busybox", "httpd", "-f", "-p", "8005", "-h", "/var/lib/www")
	}
	s.lvs("add web 192.0.2.10:80,7,8000-8010 --check http:/ --gateway 10.0.0.254"+bothServers, "web1", "web2")
	s.gets("client", "curl -sm 10 http://192.0.2.10:8005/", "web1", "web2")
	s.says("n3", "tcp 192.0.2.10:80,7,8000-8010 on n", "quorate", "lvs", "status")

	s.lvs("set web --address 192.0.2.10:80,8005 --persistent 5m")
	if table := s.ok("n1", "ipvsadm", "-S", "-n"); strings.Count(table, "-A ") != 2 {
		t.Errorf("the ports that have gone are left:\n%s", table)
	}
	s.ok("client", "sh", "-ec", `for n in 101 102 103 104 105 106; do
	ip address add 192.0.2.$n/24 dev eth0
	get() { curl -sm 30 --interface 192.0.2.$n http://192.0.2.10:$1/; }
	first=$(get 80); test "$first" = "$(get 8005)"
done`)
}
