package daemon

import (
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"uuid"

	"github.com/quorate/quorate/pkg/sys/atomicfile"
	"github.com/quorate/quorate/pkg/sys/bounded"
)

// Options are the command line of the daemon.
type Options struct {
	// Self is the node's name, lower case; default: the host name.
	Self string
	// ConfigDir holds ha.cf, authkeys and haresources.
	ConfigDir string
	// StateDir holds what must survive: crm/cib.xml, cluster.db, hb_uuid.
	StateDir string
	// RunDir holds the socket and volatile state of resources.
	RunDir string
	// OCFRoot is the tree of OCF agents.
	OCFRoot string
	// NoWatchdog does without the watchdog of ha.cf, here and now.
	NoWatchdog bool
	// Debug logs more.
	Debug bool

	// outlets are where the log goes beside standard error; nil: nowhere.
	outlets *outlets
	// namedByHost: Self is the host name at the start.
	namedByHost bool
}

// DefaultOCFRoot is where OCF agents are installed.
const DefaultOCFRoot = "/usr/lib/ocf"

// nodeID reads the id of this node from hb_uuid, or makes one. Heartbeat kept a UUID there,
// which stays. A new id is a number, in the last 8 of the 16 bytes: crmsh makes XML ids of it
// that are valid whatever it begins with, and finds a node by nothing else. It is below 2^53,
// for XPath compares numbers as floats.
func nodeID(stateDir string) (string, error) {
	path := filepath.Join(stateDir, "hb_uuid")
	b, err := bounded.ReadFile(path, bounded.Config)
	if os.IsNotExist(err) {
		b = make([]byte, 16)
		rand.Read(b[9:])
		b[9] = b[9]&0x1f | 0x10 // never short, never 0
		err = atomicfile.Durable(path, b, 0o600)
	}
	if err != nil {
		return "", err
	}
	if len(b) != len(uuid.UUID{}) {
		return "", fmt.Errorf("%s: must be exactly 16 bytes, is %d; remove it and the node gets a new id", path, len(b))
	}
	if n := binary.BigEndian.Uint64(b[8:]); n != 0 && binary.BigEndian.Uint64(b) == 0 {
		return strconv.FormatUint(n, 10), nil
	}
	return uuid.UUID(b).String(), nil
}
