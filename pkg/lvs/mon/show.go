package mon

import (
	"bufio"
	"cmp"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/sys/bounded"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// client is a connection to a server.
type client struct {
	env          *cli.Env
	server, user string
	port         int
	c            net.Conn
	in           *bufio.Reader
}

// flags adds the options that clients share.
func (c *client) flags(cmd *cobra.Command, user string) {
	cmd.Flags().StringVarP(&c.server, "server", "s", cmp.Or(os.Getenv("MONHOST"), "localhost"), "host of the server (MONHOST)")
	cmd.Flags().IntVarP(&c.port, "port", "p", 2583, "its port")
	cmd.Flags().StringVarP(&c.user, "login", "l", "", user)
}

// clientTime bounds a question.
const clientTime = 10 * time.Second

func (c *client) dial() error {
	conn, err := net.DialTimeout("tcp", net.JoinHostPort(c.server, strconv.Itoa(c.port)), clientTime)
	if err != nil {
		return exitcode.Errorf(1, "mon on %s does not answer: %w", c.server, err)
	}
	c.c, c.in = conn, bufio.NewReader(conn)
	if c.user != "" {
		_, err = c.ask("login " + c.user + " -")
	}
	return err
}

// ask gives one command and returns the lines of its answer, the last one of them
// without its number; a refusal is an error.
func (c *client) ask(line string) ([]string, error) {
	_ = c.c.SetDeadline(time.Now().Add(clientTime))
	if _, err := fmt.Fprintln(c.c, line); err != nil {
		return nil, err
	}
	var out []string
	for in := bufio.NewReader(bounded.Reader(c.in, "the answer", bounded.Config)); ; {
		l, err := in.ReadString('\n')
		if err != nil {
			return out, fmt.Errorf("%s: the answer is cut off: %w", line, err)
		}
		l = strings.TrimSuffix(l, "\n")
		if len(l) > 4 && l[3] == ' ' && strings.Trim(l[:3], "0123456789") == "" {
			if l[0] != '2' {
				return out, exitcode.Errorf(1, "%s", l)
			}
			return append(out, l), nil
		}
		out = append(out, l)
	}
}

// NewClient returns the command moncmd.
func NewClient(env *cli.Env) *cobra.Command {
	c := &client{env: env}
	cmd := &cobra.Command{
		Use:   "moncmd [-s HOST] [-p PORT] [COMMAND…]",
		Short: "give a command to mon",
		Long: `moncmd gives a command to a running mon and prints the answer. Without one it
reads commands from standard input, one a line. Among them are: list opstatus,
list failures, list disabled, list alerthist, disable|enable host|watch|service,
ack GROUP SERVICE TEXT, test monitor GROUP SERVICE, reset, stop, start, term.`,
		RunE: func(_ *cobra.Command, args []string) error {
			if err := c.dial(); err != nil {
				return err
			}
			defer c.c.Close()
			if len(args) > 0 {
				return c.print(strings.Join(args, " "))
			}
			in := bufio.NewScanner(env.Stdin)
			for in.Scan() {
				if line := strings.TrimSpace(in.Text()); line != "" {
					if err := c.print(line); err != nil {
						fmt.Fprintln(env.Stdout, err)
					}
				}
			}
			return in.Err()
		},
	}
	cmd.Flags().SetInterspersed(false)
	c.flags(cmd, "user to log in as; the server has to trust this machine (authtype = trustlocal)")
	return cmd
}

func (c *client) print(line string) error {
	out, err := c.ask(line)
	for _, l := range out {
		fmt.Fprintln(c.env.Stdout, l)
	}
	return err
}

// NewShow returns the command monshow.
func NewShow(env *cli.Env) *cobra.Command {
	c := &client{env: env}
	full := false
	cmd := &cobra.Command{
		Use:   "monshow [--full] [-s HOST] [-p PORT]",
		Short: "show what mon knows of its services",
		Long:  "monshow prints the services that fail, with --full all of them, and what is disabled.",
		Args:  cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			if err := c.dial(); err != nil {
				return err
			}
			defer c.c.Close()
			return c.show(full)
		},
	}
	cmd.Flags().BoolVar(&full, "full", false, "show services that work, too")
	c.flags(cmd, "user to log in as")
	return cmd
}

func (c *client) show(full bool) error {
	state, err := c.ask("list state")
	if err != nil {
		return err
	}
	fmt.Fprintf(c.env.Stdout, "mon on %s: %s\n\n", c.server, state[0])
	lines, err := c.ask("list opstatus")
	if err != nil {
		return err
	}
	w := tabwriter.NewWriter(c.env.Stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "GROUP\tSERVICE\tSTATUS\tLAST CHECK\tNEXT\tALERTS\tSUMMARY")
	shown, all := 0, len(lines)-1
	for _, l := range lines[:all] {
		v := map[string]string{}
		for _, f := range strings.Fields(l) {
			k, x, _ := strings.Cut(f, "=")
			v[k] = unescape(x)
		}
		n, err := strconv.Atoi(v["opstatus"])
		if err != nil || n < 0 || n >= len(statusWords) {
			return exitcode.Errorf(1, "this is no state of a service: %s", l)
		}
		if !full && status(n).good() && status(n) != unknown {
			continue
		}
		shown++
		word, last := statusWords[n], "never"
		if v["ack"] != "0" && v["ack"] != "" {
			word += " (acknowledged: " + v["ackcomment"] + ")"
		}
		if at, err := strconv.ParseInt(v["last_check"], 10, 64); err == nil && at > 0 {
			last = time.Unix(at, 0).Format(time.DateTime)
		}
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%ss\t%s\t%s\n", v["group"], v["service"], word, last, v["timer"], v["alerts_sent"], v["last_summary"])
	}
	if shown > 0 {
		if err := w.Flush(); err != nil {
			return err
		}
	} else {
		fmt.Fprintf(c.env.Stdout, "None of %d services fails.\n", all)
	}
	disabled, err := c.ask("list disabled")
	if err == nil && len(disabled) > 1 {
		fmt.Fprintf(c.env.Stdout, "\nDisabled:\n  %s\n", strings.Join(disabled[:len(disabled)-1], "\n  "))
	}
	return err
}
