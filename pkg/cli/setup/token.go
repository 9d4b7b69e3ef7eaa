package setup

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/pkg/config/authkeys"
	"github.com/quorate/quorate/pkg/config/hacf"
)

// ErrToken indicates a token that neither init nor node add printed.
var ErrToken = errors.New("this is not a whole token from quorate init or quorate node add")

// tokenPrefix begins the token for join.
const tokenPrefix = "quorate1-"

// copiedFiles are the files that a token for a later node can hold.
var copiedFiles = []string{"ha.cf", "authkeys", "haresources"}

// token is a plan as it travels. An encrypting key has its own field, so that a
// release that would write it as a signing key refuses the token.
type token struct {
	Nodes         []Node            `json:"nodes,omitempty"`
	Interface     string            `json:"if,omitempty"`
	SigningKey    string            `json:"key,omitempty"`
	EncryptingKey string            `json:"aes,omitempty"`
	Arbiter       string            `json:"arbiter,omitempty"`
	Cluster       string            `json:"cluster,omitempty"`
	BriefLog      bool              `json:"brief,omitempty"`
	Quick         time.Duration     `json:"quick,omitempty"`
	Files         map[string][]byte `json:"files,omitempty"`
}

// Token is the text from which join makes the same plan. It holds the key.
func (p *Plan) Token() string {
	t := token{Nodes: p.Nodes, Interface: p.Interface, EncryptingKey: p.Secret, Arbiter: p.arbiter, Cluster: p.cluster, Files: p.copied, BriefLog: !p.longLog && p.copied == nil, Quick: p.quick}
	if p.signOnly {
		t.SigningKey, t.EncryptingKey = p.Secret, ""
	}
	b, err := json.Marshal(t)
	if err != nil {
		panic(err) // strings only
	}
	return tokenPrefix + base64.RawURLEncoding.EncodeToString(b)
}

// ParseToken reads what [Plan.Token] returned. The token may be wrapped over several
// lines, or stand in the output of the command that printed it.
func ParseToken(text string) (*Plan, error) {
	_, rest, _ := strings.Cut(text, "quorate join ")
	if rest == "" {
		rest = text
	}
	rest, ok := strings.CutPrefix(strings.TrimSpace(rest), tokenPrefix)
	if !ok {
		return nil, ErrToken
	}
	// The decoder stops at the end of the JSON value, whatever follows.
	encoded := strings.Join(strings.Fields(rest), "")
	b := make([]byte, len(encoded))
	n, _ := base64.RawURLEncoding.Decode(b, []byte(encoded))
	var t token
	if json.NewDecoder(bytes.NewReader(b[:n])).Decode(&t) != nil {
		return nil, ErrToken
	}
	p := &Plan{Nodes: t.Nodes, Interface: t.Interface, Secret: t.EncryptingKey, arbiter: t.Arbiter, cluster: t.Cluster, longLog: !t.BriefLog, quick: t.Quick}
	if t.SigningKey != "" {
		p.Secret, p.signOnly = t.SigningKey, true
	}
	err := p.check()
	if t.Files != nil {
		p, err = copiedPlan(t.Files)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrToken, err)
	}
	return p, nil
}

// copiedPlan is the plan of a later node: the files of a member.
func copiedPlan(files map[string][]byte) (*Plan, error) {
	conf, _, err := hacf.Parse(bytes.NewReader(files["ha.cf"]), "ha.cf")
	if err != nil {
		return nil, err
	}
	if _, _, err := authkeys.Parse(bytes.NewReader(files["authkeys"]), "authkeys"); err != nil {
		return nil, err
	}
	p := &Plan{copied: files}
	for _, name := range slices.Concat(conf.Nodes, conf.Arbiters) {
		p.Nodes = append(p.Nodes, Node{Name: name})
	}
	return p, nil
}
