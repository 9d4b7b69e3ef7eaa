package exclusion

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
)

// Fingerprint stands for the definition of a primitive: its agent and parameters. It is empty if they are unknown.
type Fingerprint string

// FingerprintOf takes the digest of the parameters that histories have.
func FingerprintOf(agent Agent, digest string) Fingerprint {
	if digest == "" {
		return ""
	}
	sum := sha256.Sum256([]byte(agent.Class + ":" + agent.Provider + ":" + agent.Type + ":" + digest))
	return Fingerprint(base64.RawURLEncoding.EncodeToString(sum[:9]))
}

// definition is what decides which service a primitive is.
type definition struct {
	Fingerprint Fingerprint `json:"fingerprint"`
	// Addresses are those that its parameters name. AnyAddress: it is an address, and they do not tell which.
	Addresses  []netip.Addr `json:"addresses,omitempty"`
	AnyAddress bool         `json:"any_address,omitempty"`
}

// definitions reads those of a configuration by id. The policy engine is too slow for that, because
// every change is read as it is replicated.
func definitions(root *cib.Element) map[string]definition {
	var byID map[string]*cib.Element
	resolve := func(id string) *cib.Element {
		if byID == nil {
			byID = map[string]*cib.Element{}
			root.Walk(func(e *cib.Element) bool { byID[e.ID()] = e; return true })
			delete(byID, "")
		}
		return byID[id]
	}
	all := map[string]definition{}
	var walk func(parent *cib.Element, outer []*cib.Element)
	walk = func(parent *cib.Element, outer []*cib.Element) {
		for _, e := range parent.Children {
			switch e.Name {
			case "group", "clone", "master":
				walk(e, append([]*cib.Element{e}, outer...))
			case "primitive":
				agent, sources := e, []*cib.Element{e}
				if id := e.Get("template"); id != "" && resolve(id) != nil {
					agent, sources = resolve(id), append(sources, resolve(id))
				}
				all[e.ID()] = define(Agent{agent.Get("class"), agent.Get("provider"), agent.Get("type")}, parameters(append(sources, outer...), resolve))
			}
		}
	}
	if resources := root.Path("configuration", "resources"); resources != nil {
		walk(resources, nil)
	}
	return all
}

// parameters returns those that some elements give a primitive, the first with the highest precedence. Where a rule or a
// score chooses among values, all of them and the rule are in the result. It then matches no history, but changes with each edit.
func parameters(sources []*cib.Element, resolve func(id string) *cib.Element) map[string]string {
	params := map[string]string{}
	deref := func(e *cib.Element) *cib.Element {
		if id := e.Get("id-ref"); id != "" {
			return cmp.Or(resolve(id), e)
		}
		return e
	}
	for _, source := range sources {
		sets := source.All("instance_attributes")
		for _, set := range sets {
			for _, e := range deref(set).Children {
				e = deref(e)
				name, value := e.Get("name"), e.Get("value")
				switch _, taken := params[name]; {
				case e.Name == "rule":
					params[" "+strconv.Itoa(len(params))] = string(cib.PrintCompact(e))
				case e.Name != "nvpair" || strings.EqualFold(value, "#default"):
				case !taken:
					params[name] = value
				case len(sets) > 1:
					params[" "+strconv.Itoa(len(params))] = set.Get("score") + " " + name + "=" + value
				}
			}
		}
	}
	return params
}

func define(agent Agent, params map[string]string) definition {
	d := definition{Fingerprint: FingerprintOf(agent, pengine.OpDigest(params, false))}
	isAddress := agents.IsAddress(agent.Class, agent.Provider, agent.Type)
	names := []string{"ip", "ipv6addr", "1"} // not the netmask, which different addresses share
	if !isAddress {
		names = slices.Sorted(maps.Keys(params))
	}
	for _, name := range names {
		text, _, _ := strings.Cut(params[name], "/")
		if addr, err := netip.ParseAddr(text); err == nil {
			d.Addresses = append(d.Addresses, addr.WithZone(""))
		}
	}
	d.AnyAddress = isAddress && len(d.Addresses) == 0
	return d
}
