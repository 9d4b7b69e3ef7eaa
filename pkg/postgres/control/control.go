// Package control is how the agent ocf:quorate:postgres finds and asks the supervisor of a database.
//
// The agent stores the role in a file, where a later supervisor finds it too. Then it connects, sends one [Request],
// and reads an [Answer] at each change, as lines of JSON.
package control

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"net"
	"os"
	"path/filepath"

	"github.com/quorate/quorate/pkg/sys/atomicfile"
)

// Command is the hidden subcommand that runs a supervisor. It has the agent's environment.
const Command = "postgres-supervisor"

// Dir is the directory of one supervisor, which only root can enter. It exists from a start until the stop.
type Dir string

// At returns the directory of a database, below that of the agents' files.
func At(runDir, name string) Dir { return Dir(filepath.Join(runDir, "postgres-"+name)) }

// Socket is where the supervisor listens.
func (d Dir) Socket() string { return filepath.Join(string(d), "socket") }

// PIDFile is locked by the supervisor.
func (d Dir) PIDFile() string { return filepath.Join(string(d), "pid") }

// OutputFile has what the supervisor prints if it fails.
func (d Dir) OutputFile() string { return filepath.Join(string(d), "output") }

// Role is what the cluster has ordered.
type Role string

const (
	Stopped    Role = ""
	Unpromoted Role = "unpromoted"
	Promoted   Role = "promoted"
)

// Role returns the stored role.
func (d Dir) Role() (Role, error) {
	text, err := os.ReadFile(filepath.Join(string(d), "role"))
	if errors.Is(err, fs.ErrNotExist) {
		return Stopped, nil
	}
	return Role(text), err
}

// SetRole stores the role.
func (d Dir) SetRole(r Role) error {
	if err := os.MkdirAll(string(d), 0o700); err != nil {
		return err
	}
	return atomicfile.Write(filepath.Join(string(d), "role"), []byte(r))
}

// Request tells the supervisor its role. With Stopped it withdraws its attributes and ends, and leaves the server to the agent.
type Request struct {
	Role Role `json:"role"`
}

// Answer is how far the supervisor has got with a role.
type Answer struct {
	Role Role `json:"role"`
	// Primary means that the server accepts writes now. Writable also covers one that is about to, or
	// whose last writes are still on their way to the standbys.
	Primary  bool `json:"primary"`
	Writable bool `json:"writable"`
	// Busy means that the supervisor is doing work that its end would undo.
	Busy bool `json:"busy"`
	// Failure is why the server has to give up the promoted role.
	Failure string `json:"failure,omitempty"`
}

// Ask sends a role, and returns the first answer for it that is enough.
func (d Dir) Ask(ctx context.Context, role Role, enough func(Answer) bool) (Answer, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "unix", d.Socket())
	if err != nil {
		return Answer{}, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	if err := json.NewEncoder(conn).Encode(Request{role}); err != nil {
		return Answer{}, err
	}
	for answers := json.NewDecoder(conn); ; {
		var a Answer
		if err := answers.Decode(&a); err != nil || a.Role == role && enough(a) {
			return a, err
		}
	}
}
