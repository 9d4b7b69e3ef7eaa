package apiserver

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/sys/cadence"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/procfs"
)

// listener accepts the connections of one socket. Each has a goroutine, on which handle runs.
type listener struct {
	ln  net.Listener
	log *slog.Logger
	// admits says who may ask; nil lets everybody in whom the socket's mode lets in.
	admits  func(*Caller) bool
	handle  func(context.Context, Caller, *client.Request, func(*client.Response) error) error
	clients clientCount
	// console: the callers are the console, whose requests carry tickets.
	console bool
	// idle replaces idleTimeout if it is not zero.
	idle time.Duration
	// refusing counts the connections that wait to be told of their refusal.
	refusing atomic.Int32
	// warned is when the log last told of one, in seconds.
	warned atomic.Int64
	// large is held while a large request of an unprivileged caller is in memory.
	large sync.Mutex
}

// How long a connection may take to ask, or to take an answer, before it is closed. Commands of
// root keep theirs while they wait for other things.
const (
	idleTimeout     = 30 * time.Second
	rootIdleTimeout = time.Hour
)

// maxRefusing bounds the connections that are kept open only to be refused.
const maxRefusing = 64

// listen makes the socket: for root and, where it exists, the group haclient;
// open to all, where the daemon itself has to tell who may come in.
func listen(runDir string, open bool) (net.Listener, error) {
	path := filepath.Join(runDir, client.SocketName)
	if c, err := net.Dial("unix", path); err == nil {
		c.Close()
		return nil, fmt.Errorf("%s: a daemon answers there already; stop it first, or give this one another --run-dir", path)
	}
	if err := os.Remove(path); err != nil && !os.IsNotExist(err) {
		return nil, err
	}
	// The file gets the mode of the socket. The umask is the whole process's, and its agents'.
	private := net.ListenConfig{Control: func(_, _ string, c syscall.RawConn) error {
		var failed error
		err := c.Control(func(fd uintptr) { failed = unix.Fchmod(int(fd), 0o600) })
		return cmp.Or(err, failed)
	}}
	ln, err := private.Listen(context.Background(), "unix", path)
	if err != nil {
		return nil, err
	}
	if open {
		if err := os.Chmod(path, 0o666); err != nil {
			ln.Close()
			return nil, err
		}
	} else if g, err := user.LookupGroup(AdminGroup); err == nil {
		if gid, err := strconv.Atoi(g.Gid); err == nil {
			if os.Chown(path, -1, gid) == nil {
				os.Chmod(path, 0o660)
			}
		}
	}
	return ln, nil
}

func (s *listener) accept(ctx context.Context, ln net.Listener) {
	context.AfterFunc(ctx, func() { ln.Close() })
	for {
		c, err := ln.Accept()
		if err != nil {
			if ctx.Err() != nil || errors.Is(err, net.ErrClosed) {
				return
			}
			// Out of descriptors, say: that passes.
			s.log.Error(fmt.Sprintf("socket for commands: %v; trying again", err))
			select {
			case <-time.After(acceptRetry):
			case <-ctx.Done():
			}
			continue
		}
		go s.connection(ctx, c.(*net.UnixConn))
	}
}

// refusalBound is how long the server waits for the question of a client that
// gets no answer but a refusal.
const refusalBound = time.Second

// acceptRetry is how long the server waits after a failed accept.
const acceptRetry = 100 * time.Millisecond

func (s *listener) connection(ctx context.Context, c *net.UnixConn) {
	defer c.Close()
	who := peer(c)
	who.console = s.console
	if s.admits != nil && !s.admits(&who) {
		why := fmt.Sprintf("%s is neither root nor in the group %s, and no apiauth line of ha.cf names it", who.User, AdminGroup)
		if s.console {
			why = who.User + " is not the account of the console"
		}
		if now := time.Now().Unix(); s.warned.Swap(now) != now {
			s.log.Warn(fmt.Sprintf("process %d (%s) may not talk to the cluster: %s", who.PID, who.Program, why))
		}
		s.refuse(c, exitcode.NoPerm, "permission denied: "+why)
		return
	}
	s.session(ctx, c, who)
}

// refuse answers after the question, or the client would find a closed door.
func (s *listener) refuse(c net.Conn, code int, text string) {
	defer s.refusing.Add(-1)
	c.SetDeadline(time.Now().Add(refusalBound))
	if s.refusing.Add(1) <= maxRefusing {
		bufio.NewReaderSize(c, 4096).ReadSlice('\n')
	}
	json.NewEncoder(c).Encode(&client.Response{Code: code, Error: text})
}

// session answers a caller until the connection ends.
func (s *listener) session(ctx context.Context, c net.Conn, who Caller) {
	leave, err := s.clients.enter(who)
	if err != nil {
		s.refuse(c, exitcode.TempFail, err.Error())
		return
	}
	defer leave()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stop := context.AfterFunc(ctx, func() { c.Close() })
	defer stop()
	idle, large := cmp.Or(s.idle, idleTimeout), &s.large
	if who.privileged() {
		idle, large = rootIdleTimeout, new(sync.Mutex)
	}
	enc := json.NewEncoder(c)
	enc.SetEscapeHTML(false)
	reply := func(r *client.Response) error {
		c.SetWriteDeadline(time.Now().Add(idle))
		return enc.Encode(r)
	}
	r := bufio.NewReaderSize(c, lineBuffer)
	next := func() error {
		c.SetReadDeadline(time.Now().Add(idle))
		turn := false
		defer func() {
			if turn {
				large.Unlock()
			}
		}()
		line, err := readRequest(r, func() error {
			if turn = large.TryLock(); !turn {
				return errBusy
			}
			return nil
		})
		switch {
		case errors.Is(err, errLongRequest), errors.Is(err, errLargeRequest):
			reply(&client.Response{Code: exitcode.DataErr, Error: err.Error()})
		case errors.Is(err, errNoJSON):
			reply(&client.Response{Code: exitcode.Usage, Error: err.Error()})
		case errors.Is(err, errBusy):
			reply(&client.Response{Code: exitcode.TempFail, Error: err.Error()})
		}
		if err != nil {
			return err
		}
		req, err := client.ReadRequest(line)
		if err != nil {
			reply(&client.Response{Code: exitcode.Usage, Error: "this is no request: " + err.Error()})
			return err
		}
		if req.Verb != client.VerbWatch && req.Verb != client.VerbSubscribe {
			return s.handle(ctx, who, req, reply)
		}
		if turn {
			large.Unlock()
			turn = false
		}
		// Nothing more is asked on this connection: its end ends the watch.
		c.SetReadDeadline(time.Time{})
		go func() {
			io.Copy(io.Discard, c)
			cancel()
		}()
		return cmp.Or(s.handle(ctx, who, req, reply), io.EOF)
	}
	for err == nil {
		err = next()
	}
	if !errors.Is(err, io.EOF) && ctx.Err() == nil {
		s.log.Debug(fmt.Sprintf("client %s (pid %d): %v", who.User, who.PID, err))
	}
}

// peer asks the kernel who connected.
func peer(c *net.UnixConn) Caller {
	who := Caller{User: "unknown"}
	raw, err := c.SyscallConn()
	if err != nil {
		return who
	}
	raw.Control(func(fd uintptr) {
		cred, err := unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED)
		if err != nil {
			return
		}
		who.known, who.uid, who.gid = true, cred.Uid, cred.Gid
		who.PID = int(cred.Pid)
		who.User = strconv.Itoa(int(cred.Uid))
		if u, err := user.LookupId(who.User); err == nil {
			who.User = u.Username
		}
		if program := procfs.Name(int(cred.Pid)); program != "" {
			who.Program = program
		}
	})
	return who
}

// socketCheck is how often the daemon looks whether its sockets are still there.
const socketCheck = 2 * time.Second

// serveAt serves, and makes the socket in a directory again whenever somebody has removed it.
// The server may lack a listener at first.
func (s *listener) serveAt(ctx context.Context, dir string, open bool) {
	ln, failed := s.ln, false
	if ln != nil {
		go s.accept(ctx, ln)
	}
	for ctx.Err() == nil {
		if _, err := os.Lstat(filepath.Join(dir, client.SocketName)); err != nil || ln == nil {
			if old, ok := ln.(*net.UnixListener); ok {
				old.SetUnlinkOnClose(false)
				old.Close()
			}
			if ln, err = nil, os.MkdirAll(dir, 0o755); err == nil {
				_ = os.Chmod(dir, 0o755) // whatever the umask; if it fails, clients say so
				ln, err = listen(dir, open)
			}
			if err == nil {
				go s.accept(ctx, ln)
			} else if !failed {
				s.log.Error(fmt.Sprintf("clients cannot reach this daemon: %v", err))
			}
			failed = err != nil
		}
		select {
		case <-cadence.Next(socketCheck):
		case <-ctx.Done():
		}
	}
}
