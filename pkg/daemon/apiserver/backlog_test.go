package apiserver

import (
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/client"
)

// changing is a node of which only the document matters.
type changing struct {
	Node
	mu   sync.Mutex
	root *cib.Element
	news chan struct{}
	done chan struct{}
}

func (n *changing) Done() <-chan struct{} { return n.done }

func (n *changing) Document() (*cib.Element, <-chan struct{}) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.root, n.news
}

// A client that reads slowly has no backlog here that cluster-ipc-limit could bound
// (Pacemaker Explained, "Cluster-Wide Configuration"): it is not dropped, and after a
// thousand changes it gets the newest document, not all of them.
func TestSlowClientHasNoBacklog(t *testing.T) {
	d := &changing{news: make(chan struct{}), done: make(chan struct{})}
	s := &Server{node: d, admission: &admission{uids: map[uint32]bool{0: true}}}
	change := func(epoch int) {
		d.mu.Lock()
		defer d.mu.Unlock()
		close(d.news)
		d.root, d.news = cib.New("cib", "epoch", strconv.Itoa(epoch)), make(chan struct{})
	}
	change(1)
	sending, read, ended := make(chan struct{}), make(chan string), make(chan error, 1)
	go func() {
		ended <- s.follow(t.Context(), Caller{known: true}, &client.Request{Verb: client.VerbWatch}, func(r *client.Response) error {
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
