package e2e

import (
	"flag"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/sys/halog"
	"github.com/quorate/quorate/pkg/test/lab"
)

var steadyTime = flag.Duration("steady", 30*time.Minute, "how long TestFalseTakeovers watches")

// TestFalseTakeovers runs keepalived and Quorate side by side beside two busy loops, without any fault, and
// prints how often the address did not stay as it was. With default timers Quorate also has a service and fencing.
func TestFalseTakeovers(t *testing.T) {
	needPeers(t)
	var products []product
	for _, set := range []timers{defaultTimers, shortTimers, shortestTimers} {
		products = append(products, keepalivedWith(set), quorateWith(set))
	}
	var out tables
	out.begin(fmt.Sprintf("%v beside two busy loops", *steadyTime), "Product", "false takeovers", "two owners", "stops of the service", "nodes fenced", "longest pause of the observer")
	load := sync.OnceFunc(func() {
		for range 2 {
			loop := exec.CommandContext(t.Context(), "sh", "-c", "while :; do :; done")
			if err := loop.Start(); err != nil {
				t.Error(err)
			}
			t.Cleanup(func() { _ = loop.Wait() }) // it reports the kill
		}
	})
	rows := make([][]string, len(products))
	sideBySide(t, products, func(i int, s *site) {
		p := products[i]
		sampler := s.lab.NewSampler(s.address, min(p.set.advert/4, 25*time.Millisecond))
		defer sampler.Stop()
		var stops, fenced string
		report := func() {}
		if p.ours && p.set == defaultTimers {
			count := s.runService()
			report = func() {
				n, requests := count()
				if stops, fenced = strconv.Itoa(n), strconv.Itoa(len(requests)); n+len(requests)+disturbances(sampler.History()) > 0 {
					s.t.Errorf("%d stops of the service; fencing: %q; owners of the address: %v", n, requests, sampler.History())
				}
			}
		}
		load()
		begin := time.Now()
		time.Sleep(*steadyTime)
		takeovers, double := disturbances(sampler.History()), sampler.Double(begin, time.Now())
		_, pause := sampler.Quality()
		report()
		rows[i] = []string{strconv.Itoa(takeovers), double.Round(time.Millisecond).String(), stops, fenced, pause.Round(time.Millisecond).String()}
		if p.ours && double > 0 {
			s.t.Errorf("two nodes had the address for %v", double)
		}
	})
	for i, p := range products {
		out.row(p.name, rows[i]...)
	}
	fmt.Print(out.String())
}

// runService adds a fence device and a service. The function that it returns tells how often the service was stopped, and who was fenced.
func (s *site) runService() (count func() (stops int, fenced []string)) {
	fenced := s.power()
	s.ok("n1", "cibadmin", "-C", "-o", "resources", "-X", `<primitive id="power" class="stonith" type="`+switchAgent+`">`+
		nvSet("instance_attributes", "power-p", "switch="+switchDir+" pcmk_host_list=n1,n2,n3")+`</primitive>`)
	s.ok("n1", "crm_attribute", "-n", "stonith-enabled", "-v", "true")
	s.ok("n1", "quorate", "resource", "add", "app", "Dummy")
	performed := func(op string) (n int) {
		for _, name := range s.names {
			n += strings.Count(s.diskFile(name, "/var/lib/heartbeat/"+halog.DetailName), "Performing op=app_"+op+"_0 ")
		}
		return n
	}
	return func() (int, []string) {
		requests := fenced()
		if performed("start") == 0 {
			s.t.Error("the logs do not show the operations of the service")
		}
		return performed("stop"), requests
	}
}

// disturbances counts how often a sole owner lost the address or got a rival.
func disturbances(history []lab.Change) (n int) {
	for i := 1; i < len(history); i++ {
		if len(history[i-1].Owners) == 1 {
			n++
		}
	}
	return n
}
