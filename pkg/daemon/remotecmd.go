package daemon

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/quorate/quorate/pkg/auth/accounts"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/sys/bounded"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/paths"
)

// NewRemoteCommand returns "quorate remote".
func NewRemoteCommand(env *cli.Env) *cobra.Command {
	conf, state := paths.Config, paths.State
	c := &cobra.Command{
		Use:   "remote passwd NAME | remove NAME | fingerprint",
		Short: "who may use the CIB over the network",
		Long: `remote prepares a node for commands that come over the network.

  passwd NAME    gives a user a password, read from standard input
  remove NAME    takes the user away
  fingerprint    prints the fingerprint of this node's certificate

The port is opened by the attribute remote-tls-port of the CIB:
cibadmin --modify -X '<cib remote-tls-port="5561"/>'; without it nobody comes.
Elsewhere the commands work with CIB_server, CIB_port, CIB_user, CIB_passwd and
CIB_fingerprint in the environment.`,
		Args: cobra.RangeArgs(1, 2),
		RunE: func(_ *cobra.Command, args []string) error {
			switch {
			case args[0] == "fingerprint" && len(args) == 1:
				_, print, err := accounts.Certificate(state)
				if err != nil {
					return exitcode.Errorf(exitcode.IOErr, "%w", err)
				}
				fmt.Fprintln(env.Stdout, print)
				return nil
			case args[0] == "remove" && len(args) == 2:
				return usable(accounts.Set(conf, args[1], ""))
			case args[0] == "passwd" && len(args) == 2:
				password, err := readPassword(env)
				if err != nil {
					return err
				}
				return usable(accounts.Set(conf, args[1], password))
			}
			return exitcode.Errorf(exitcode.Usage, "remote: passwd NAME, remove NAME or fingerprint is expected")
		},
	}
	c.Flags().StringVar(&conf, "config-dir", conf, "directory of ha.cf and "+accounts.File)
	c.Flags().StringVar(&state, "state-dir", state, "directory of the certificate")
	return c
}

func usable(err error) error {
	if err != nil {
		return exitcode.Errorf(exitcode.CantCreate, "remote: %w", err)
	}
	return nil
}

// maxPassword is in bytes.
const maxPassword = 64 << 10

// readPassword reads a line, without showing it on a terminal.
func readPassword(env *cli.Env) (string, error) {
	var line string
	if f, ok := env.Stdin.(*os.File); ok && term.IsTerminal(int(f.Fd())) {
		fmt.Fprint(env.Stderr, "Password: ")
		b, err := term.ReadPassword(int(f.Fd()))
		fmt.Fprintln(env.Stderr)
		if err != nil {
			return "", exitcode.Errorf(exitcode.NoInput, "remote: %w", err)
		}
		line = string(b)
	} else if s, err := bufio.NewReader(bounded.Reader(env.Stdin, "the password", maxPassword)).ReadString('\n'); err != nil && err != io.EOF {
		return "", exitcode.Errorf(exitcode.NoInput, "remote: %w", err)
	} else {
		line = strings.TrimRight(s, "\r\n")
	}
	if line == "" {
		return "", exitcode.Errorf(exitcode.Usage, "remote: the password is empty; nothing is changed")
	}
	return line, nil
}
