// Package supervisor is the process that operates one PostgreSQL server for the agent ocf:quorate:postgres.
// It observes the server and the cluster, asks [postgres.Core] what to do, does it, and publishes the result.
// It may end at any time: the server goes on, and the next monitor starts another supervisor.
package supervisor

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"net"
	"os"
	"os/signal"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/postgres"
	"github.com/quorate/quorate/pkg/postgres/control"
	"github.com/quorate/quorate/pkg/postgres/definition"
	"github.com/quorate/quorate/pkg/postgres/server"
	"github.com/quorate/quorate/pkg/sys/pidfile"
)

// Run supervises the database that the environment of an agent describes. runDir has the daemon's socket.
func Run(runDir string) error {
	params := map[string]string{}
	for _, variable := range os.Environ() {
		if name, value, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "OCF_RESKEY_") {
			params[strings.TrimPrefix(name, "OCF_RESKEY_")] = value
		}
	}
	spec, err := definition.FromParams(os.Getenv("OCF_RESOURCE_INSTANCE"), params)
	if err != nil {
		return err
	}
	instance, err := server.Locate(spec)
	if err == nil {
		err = instance.FindPrograms()
	}
	if err != nil {
		return err
	}
	dir := control.At(os.Getenv("HA_RSCTMP"), spec.Name)
	lock, err := pidfile.Keep(dir.PIDFile())
	if err != nil {
		return err
	}
	defer lock.Release()
	role, err := dir.Role()
	if err != nil {
		return err
	}
	_ = os.Remove(dir.Socket()) // Listen says if it is in the way
	listener, err := net.Listen("unix", dir.Socket())
	if err != nil {
		return err
	}
	defer listener.Close()
	if err := lock.Ready(); err != nil {
		return err
	}

	ctx, cancel := signal.NotifyContext(context.Background(), unix.SIGTERM, unix.SIGINT)
	defer cancel()
	self := params["CRM_meta_on_node"]
	s := &supervisor{
		self: self, password: params[definition.PasswordParam], role: role,
		server: server.New(instance), core: postgres.New(self, rand.Text()[:10]),
		daemon: &daemon{runDir: runDir, name: spec.Name, self: self},
		events: make(chan func(), 16), troubles: map[task]*trouble{}, running: map[task]context.CancelFunc{},
	}
	s.order.set(role)
	go s.serve(listener)
	go s.daemon.subscribe(ctx)
	go s.daemon.publish(ctx)
	s.run(ctx)
	return nil
}

// serve answers the agent, without waiting for the loop.
func (s *supervisor) serve(listener net.Listener) {
	for {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		go func() {
			defer conn.Close()
			var request control.Request
			if json.NewDecoder(conn).Decode(&request) != nil {
				return
			}
			// Only a later turn of the loop answers, which shows that it is alive.
			var answer control.Answer
			_, changed := s.answer.get()
			s.order.set(request.Role)
			gone := make(chan struct{})
			go func() {
				_, _ = conn.Read(make([]byte, 1)) // the agent sends nothing more
				close(gone)
			}()
			for {
				select {
				case <-gone:
					return
				case <-changed:
				}
				if answer, changed = s.answer.get(); json.NewEncoder(conn).Encode(answer) != nil {
					return
				}
			}
		}()
	}
}
