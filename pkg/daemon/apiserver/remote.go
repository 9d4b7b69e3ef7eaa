package apiserver

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strconv"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/auth/accounts"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/sys/crowd"
)

// remotePort is the attribute of the CIB's root element with the port for
// clients that come over the network; absent or 0: nobody comes.
const remotePort = "remote-tls-port"

// Bounds of what strangers can cost.
const (
	remoteConns         = 128
	remoteConnsPerPlace = 32
	remoteLogin         = 10 * time.Second // for the handshake and the login together
	remoteLine          = 4096
)

// remote lets clients in over the network, by TLS only. Its goroutine opens and
// closes the port as the configuration says.
type remote struct {
	stateDir  string
	log       *slog.Logger
	session   func(context.Context, net.Conn, Caller)
	want      chan int
	configDir string
	login     func(l client.Login, from string) (stamp string, err error)
}

func newRemote(s *Server, session func(context.Context, net.Conn, Caller)) *remote {
	return &remote{stateDir: s.cfg.StateDir, configDir: s.cfg.ConfigDir, log: s.cfg.Log.With("component", "cib"), session: session, want: make(chan int, 1), login: s.login}
}

// set asks for the port of a configuration.
func (r *remote) set(root *cib.Element) {
	if root == nil {
		return
	}
	port := 0
	if v, ok := root.Lookup(remotePort); ok {
		n, err := strconv.ParseUint(v, 10, 16)
		if err != nil {
			r.log.Error(fmt.Sprintf("%s=%q of the configuration is no port: a number up to 65535 is expected; nobody is let in over the network", remotePort, v))
		}
		port = int(n)
	}
	select {
	case <-r.want:
	default:
	}
	r.want <- port
}

// run serves until ctx ends.
func (r *remote) run(ctx context.Context) {
	var ln net.Listener
	open := 0
	for {
		select {
		case <-ctx.Done():
			if ln != nil {
				ln.Close()
			}
			return
		case port := <-r.want:
			if port == open {
				continue
			}
			if ln != nil {
				ln.Close()
				r.log.Info(fmt.Sprintf("port %d is closed: nobody is let in over it any more", open))
			}
			ln, open = nil, 0
			if port == 0 {
				continue
			}
			cert, print, err := accounts.Certificate(r.stateDir)
			if err == nil {
				ln, err = net.Listen("tcp", net.JoinHostPort("", strconv.Itoa(port)))
			}
			if err != nil {
				r.log.Error(fmt.Sprintf("%s=%d: %v; nobody is let in over the network", remotePort, port, err))
				continue
			}
			open = port
			r.log.Info(fmt.Sprintf("clients may come over port %d with TLS; the fingerprint of this node is %s", port, print))
			go r.serve(ctx, ln, &tls.Config{Certificates: []tls.Certificate{cert}, MinVersion: tls.VersionTLS13})
		}
	}
}

// serve accepts until the listener is closed, which ends its connections too.
func (r *remote) serve(ctx context.Context, ln net.Listener, conf *tls.Config) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	ln = crowd.New(remoteConns, remoteConnsPerPlace).Listener(ln)
	for {
		c, err := ln.Accept()
		switch {
		case errors.Is(err, net.ErrClosed):
			time.Sleep(reauthorizeEvery) // whoever has closed the port through it gets the answer
			return
		case err != nil:
			r.log.Error(fmt.Sprintf("port for clients: %v; trying again", err))
			time.Sleep(acceptRetry)
			continue
		}
		go r.connection(ctx, tls.Server(c, conf), c.RemoteAddr().String())
	}
}

// connection lets a client in that knows a password.
func (r *remote) connection(ctx context.Context, c net.Conn, from string) {
	defer c.Close()
	c.SetDeadline(time.Now().Add(remoteLogin))
	reader := bufio.NewReaderSize(c, remoteLine)
	line, err := reader.ReadSlice('\n')
	if err != nil {
		r.log.Debug(fmt.Sprintf("client at %s: %v", from, err))
		return
	}
	var login client.Login
	if json.Unmarshal(line, &login) != nil {
		login = client.Login{}
	}
	stamp, err := r.login(login, "client at "+from)
	answer := &client.Response{}
	if err != nil {
		answer = Refusal(err)
	}
	if json.NewEncoder(c).Encode(answer) != nil || answer.Code != 0 {
		return
	}
	c.SetDeadline(time.Time{})
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() { // requests are refused at once; this ends a connection that makes none
		defer cancel()
		for tick := time.Tick(2 * reauthorizeEvery); ctx.Err() == nil && accounts.Stamp(r.configDir, login.User) == stamp; {
			<-tick
		}
	}()
	r.session(ctx, &readConn{c, reader}, Caller{remote: true, User: login.User, login: login.User, stamp: stamp, Program: login.Program})
}

// readConn goes on reading where the login has ended.
type readConn struct {
	net.Conn
	r *bufio.Reader
}

func (c *readConn) Read(b []byte) (int, error) { return c.r.Read(b) }
