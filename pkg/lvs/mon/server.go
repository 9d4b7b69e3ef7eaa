package mon

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"os"
	"strings"
	"time"

	"github.com/quorate/quorate/pkg/sys/crowd"
)

// How many clients may be connected, in all and from one address.
const (
	clients         = 128
	clientsPerPlace = 32
)

// accept serves clients until ctx ends.
func (d *Daemon) accept(ctx context.Context, l net.Listener, patience time.Duration) {
	l = crowd.New(clients, clientsPerPlace).Listener(l)
	context.AfterFunc(ctx, func() { l.Close() })
	for {
		c, err := l.Accept()
		if err != nil {
			return
		}
		go d.serve(ctx, c, patience)
	}
}

// serve answers the lines of one client. Who it is stays here; all else is asked of the
// owner of the machine, behind "USER " or "- ".
func (d *Daemon) serve(ctx context.Context, c net.Conn, patience time.Duration) {
	defer c.Close()
	defer context.AfterFunc(ctx, func() { c.Close() })()
	host, _, _ := net.SplitHostPort(c.RemoteAddr().String())
	user := "-"
	in := bufio.NewScanner(c)
	for {
		_ = c.SetDeadline(time.Now().Add(patience))
		if !in.Scan() {
			return
		}
		line := strings.TrimSpace(in.Text())
		if line == "quit" {
			fmt.Fprint(c, "220 quitting\n")
			return
		}
		q := question{line: user + " " + line, reply: make(chan string, 1)}
		if strings.HasPrefix(line, "login ") {
			q.line = "- login " + host + " " + strings.TrimPrefix(line, "login ")
		}
		select {
		case d.asked <- q:
		case <-ctx.Done():
			return
		}
		answer := <-q.reply
		if f := strings.Fields(line); len(f) > 1 && f[0] == "login" && strings.HasPrefix(answer, "220") {
			user = f[1]
		}
		_ = c.SetWriteDeadline(time.Now().Add(patience))
		if _, err := fmt.Fprint(c, answer); err != nil {
			return
		}
	}
}

// answer answers "USER COMMAND…".
func (d *Daemon) answer(ctx context.Context, line string) string {
	user, line, _ := strings.Cut(line, " ")
	if user == "-" {
		user = ""
	}
	f := append(strings.Fields(line), "", "", "")
	switch f[0] {
	case "protid":
		if f[1] == protocolVersion {
			return "220 protocol match\n"
		}
		return "520 protocol mismatch\n"
	case "login":
		if ip := net.ParseIP(f[1]); d.auth.trusted && ip != nil && ip.IsLoopback() && f[2] != "" {
			return "220 login accepted\n"
		}
		return "530 login unsuccessful\n"
	case "checkauth":
		if d.auth.may(user, f[1]) {
			return "220 command authorized\n"
		}
		return "520 command could not be executed\n"
	}
	if !d.auth.may(user, f[0]) {
		return "520 command could not be executed: " + f[0] + " is not allowed by " + d.cfg.AuthFile + "\n"
	}
	switch f[0] {
	case "reload":
		a, err := readAuth(d.cfg.AuthFile, d.cfg.AuthTypes)
		if err != nil {
			return "520 " + err.Error() + "\n"
		}
		d.auth = a
		return "220 reload completed\n"
	case "reset":
		// At once, so that the answer can say what is wrong with the file.
		if err := d.reset(ctx, false); err != nil {
			return "520 " + strings.ReplaceAll(err.Error(), "\n", "; ") + "\n"
		}
		if f[1] == "stopped" {
			d.m.Command("stop", time.Now())
		}
		host, _ := os.Hostname()
		return fmt.Sprintf("220 reset PID %d@%s\n", os.Getpid(), host)
	}
	if line == "list pids" {
		return fmt.Sprintf("server %d\n220 list pids completed\n", os.Getpid())
	}
	return d.m.Command(line, time.Now())
}
