package daemon

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/controller"
)

// A client that reads slowly has no backlog here that cluster-ipc-limit could bound
// (Pacemaker Explained, "Cluster-Wide Configuration"): it is not dropped, and after a
// thousand changes it gets the newest document, not all of them.
func TestSlowClientHasNoBacklog(t *testing.T) {
	d := &Daemon{calls: make(chan func()), done: make(chan struct{}), news: make(chan struct{}), machine: controller.New(controller.Config{Self: "n1", UUID: "u1"})}
	go func() {
		for {
			select {
			case f := <-d.calls:
				f()
			case <-d.done:
				return
			}
		}
	}()
	change := func(epoch int) {
		root, err := cib.Parse(fmt.Appendf(nil, `<cib admin_epoch="0" epoch="%d" num_updates="0"><configuration><crm_config><cluster_property_set id="o">`+
			`<nvpair id="o1" name="cluster-ipc-limit" value="500"/></cluster_property_set></crm_config></configuration></cib>`, epoch), "test")
		if err != nil {
			t.Fatal(err)
		}
		d.call(func() {
			d.machine.Configuration(time.Now(), root)
			d.changed()
		})
	}
	change(1)
	sending, read, ended := make(chan struct{}), make(chan string), make(chan error, 1)
	go func() {
		d.admission = &admission{uids: map[uint32]bool{0: true}}
		ended <- d.follow(t.Context(), caller{known: true}, &client.Request{Verb: client.VerbWatch}, func(r *client.Response) error {
			sending <- struct{}{}
			read <- r.XML
			return nil
		})
	}()
	<-sending
	for epoch := 2; epoch <= 1000; epoch++ {
		change(epoch)
	}
	for _, epoch := range []string{`epoch="1"`, `epoch="1000"`} {
		if epoch != `epoch="1"` {
			<-sending
		}
		if xml := <-read; !strings.Contains(xml, " "+epoch) {
			t.Fatalf("not %s: %.200s", epoch, xml)
		}
	}
	close(d.done)
	if err := <-ended; err != nil {
		t.Error(err)
	}
}
