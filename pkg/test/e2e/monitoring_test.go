package e2e

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/quorate/quorate/pkg/test/lab"
)

const monitoredHaCf = `node n1 n2 n3
keepalive 200ms
deadtime 3
initdead 6
ucast eth2 10.0.1.1
ucast eth2 10.0.1.2
ucast eth2 10.0.1.3
metrics 0.0.0.0:9664
crm yes
`

const monitoredCluster = `name: shop
fence: disable
lvs:
  web: {address: "192.0.2.10:80", real: [10.0.0.11, 10.0.0.12], check: "http:/health", interval: 500ms, gateway: 10.0.0.254, prefer: n1}
alerts:
  am: {webhook: "env://HOOK", template: alertmanager, headers: {Authorization: "env://LOGIN"}}
`

// monitor is Prometheus and Alertmanager on the client of a lab.
type monitor struct {
	*guideLab
	alertmanager *lab.Process
}

// The password is "secret".
const (
	alertmanagerUsers = "basic_auth_users: {ops: '$2b$04$abcdefghijklmnopqrstuu2r9OfJnfCsdneAXAGHnS4UpFFP8WIrW'}\n"
	alertmanagerLogin = "Basic b3BzOnNlY3JldA=="
)

func (m *monitor) startAlertmanager() {
	m.t.Helper()
	m.write("client", "/var/lib/users.yml", alertmanagerUsers, 0o644)
	m.write("client", "/var/lib/alertmanager.yml", "global: {resolve_timeout: 1s}\nroute: {receiver: nobody}\nreceivers: [{name: nobody}]\n", 0o644)
	var err error
	m.alertmanager, err = m.nodes["client"].Start("prometheus-alertmanager", "--config.file=/var/lib/alertmanager.yml", "--web.config.file=/var/lib/users.yml",
		"--storage.path=/tmp/alerts", "--cluster.listen-address=")
	must(m.t, err)
	m.eventuallyPrints("client", "curl -su ops:secret 127.0.0.1:9093/-/ready", "OK")
}

// firing waits until an alert is about a subject or, without one, until all are resolved.
func (m *monitor) firing(subject string) {
	m.t.Helper()
	m.until(fmt.Sprintf("alerts about %q", subject), func() (bool, string) {
		r := m.sh("client", "curl -su ops:secret 127.0.0.1:9093/api/v2/alerts")
		var alerts []struct{ Labels, Annotations map[string]string }
		must(m.t, json.Unmarshal([]byte(r.out), &alerts))
		var got []string
		for _, a := range alerts {
			if a.Labels["cluster"] == "shop" && strings.HasPrefix(a.Annotations["summary"], "[shop] ") && a.Labels["alertname"] != "QuorateTest" {
				got = append(got, a.Labels["subject"])
			}
		}
		if subject == "" {
			return len(got) == 0, r.String()
		}
		return slices.Contains(got, subject), r.String()
	})
}

// query waits until Prometheus has a result.
func (m *monitor) query(expression string) {
	m.t.Helper()
	m.says("client", []string{"curl", "-s", "--data-urlencode", "query=" + expression, "127.0.0.1:9090/api/v1/query"}, `"result":[{`)
}

// TestMonitoring has Prometheus and Alertmanager watch a director that serves, is lost, and returns.
func TestMonitoring(t *testing.T) {
	needs(t, "/usr/bin/prometheus", "/usr/bin/prometheus-alertmanager")
	t.Parallel()
	m := &monitor{guideLab: newLVSLab(t)}
	for _, name := range m.servers {
		m.expectExit(name, 0, "uname -n >/var/www/html/index.html; touch /var/www/html/health; ip route replace default via 10.0.0.254")
	}
	for _, name := range m.names {
		m.write(name, "/etc/ha.d/ha.cf", monitoredHaCf, 0o600)
		m.write(name, "/etc/ha.d/authkeys", strings.Replace(authkeys, "sha1", "aes-gcm", 1), 0o600)
	}
	m.write("client", "/var/lib/prometheus.yml", `scrape_configs:
  - {job_name: quorate, scrape_interval: 1s, static_configs: [{targets: ["192.0.2.1:9664", "192.0.2.2:9664", "192.0.2.3:9664"], labels: {cluster: shop}}]}
`, 0o644)
	_, err := m.nodes["client"].Start("prometheus", "--config.file=/var/lib/prometheus.yml", "--storage.tsdb.path=/tmp/data")
	must(t, err)
	m.startAlertmanager()
	m.form()
	m.write("n2", "/var/lib/cluster.yaml", monitoredCluster, 0o644)
	m.expectExit("n2", 0, "HOOK=http://192.0.2.100:9093 LOGIN='"+alertmanagerLogin+"' quorate apply /var/lib/cluster.yaml")
	m.expectExit("n2", 0, "quorate alert test")
	const add = "quorate alert add am --webhook - --template alertmanager --header 'authorization: -' --header 'X-Node: {{.Node}}'"
	m.expectExit("n2", 65, "echo http://192.0.2.100:9093 | "+add, "the header Authorization: the secret is empty")
	m.expectExit("n2", 0, `printf 'http://192.0.2.100:9093/api/v2/alerts\n`+alertmanagerLogin+`\n' | `+add+" && quorate alert test --node n3")
	m.expectExit("n2", 1, "(cibadmin -Q; quorate export; quorate alert list) | grep -e b3BzOn -e :9093")

	m.owned(virtualAddress, "n1")
	m.answeredBy("web1", "web2")
	m.expectExit("web1", 0, "head -c 1000000 /dev/zero >/var/www/html/large")
	m.expectExit("client", 0, "for i in $(seq 20); do curl -sm5 -o /dev/null 192.0.2.10/large; done")
	m.query(`sum(quorate_virtual_service_connections_total{service="web"}) >= 22 and sum(quorate_virtual_service_in_bytes_total) < 1e6`)
	m.query(`sum(quorate_real_server_out_bytes_total{server="10.0.0.11:80"}) > 1e6 and sum(quorate_real_server_out_bytes_total{server="10.0.0.12:80"}) < 1e5`)
	m.query(`sum(quorate_failovers_total) == 0 and sum(quorate_real_server_failed_checks_total) == 0`)

	must(t, m.nodes["n1"].Crash())
	delete(m.daemons, "n1")
	m.query(`sum(quorate_failovers_total) == 1`)
	m.firing("n1")
	// Alertmanager keeps alerts only in memory.
	must(t, m.alertmanager.Signal(syscall.SIGKILL))
	m.eventuallyPrints("client", "ss -ltn | grep -c :9093", "0")
	m.startAlertmanager()
	m.ok("web2", "rm", "/var/www/html/health")
	m.query(`count(quorate_real_server_failed_checks_total{server="10.0.0.12:80"} > 0) == 2`)
	m.ok("web2", "touch", "/var/www/html/health")
	m.firing("n1")
	m.dashboard()

	must(t, m.nodes["n1"].Boot())
	m.start("n1")
	m.firing("")
	// What n1 had counted is gone, and must not be counted again.
	m.query(`sum(increase(quorate_virtual_service_out_bytes_total[10m])) < 1.5 * sum(max_over_time(quorate_virtual_service_out_bytes_total[10m])) and sum(quorate_failovers_total) == 1`)
}

// dashboard runs the queries of the Grafana dashboard. Those about PostgreSQL find nothing in this cluster.
func (m *monitor) dashboard() {
	m.t.Helper()
	var d struct {
		Templating struct {
			List []struct{ Type, Query string }
		}
		Panels []struct{ Targets []struct{ Expr string } }
	}
	must(m.t, json.Unmarshal([]byte(testdata(m.t, "../../../../docs/examples/grafana-dashboard.json")), &d))
	var queries []string
	for _, v := range d.Templating.List {
		if i := strings.LastIndex(v.Query, ", "); v.Type == "query" { // label_values(SERIES, LABEL)
			queries = append(queries, fmt.Sprintf(`count by (%s) (%s) unless on (%[1]s) vector(1)`, v.Query[i+2:len(v.Query)-1], v.Query[len("label_values("):i]))
		}
	}
	for _, p := range d.Panels {
		for _, target := range p.Targets {
			queries = append(queries, target.Expr)
		}
	}
	if len(queries) < 20 {
		m.t.Fatalf("the dashboard has only %q", queries)
	}
	for _, q := range queries {
		if strings.Contains(q, "quorate_postgres_") {
			q += " or vector(0)"
		}
		m.query(strings.NewReplacer("$job", "quorate", "$cluster", ".*", "$service", "web", "$__rate_interval", "1m", "$__range", "1h").Replace(q))
	}
}
