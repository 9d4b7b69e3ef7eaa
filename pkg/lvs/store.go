package lvs

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/lvs/ipvs"
)

// The definitions are meta attributes of the director resource, one set for each service.
// Unlike parameters they can change without a restart: the daemon follows the CIB itself.
const (
	// CloneID and DirectorID name the resource that runs the director daemon.
	CloneID    = pengine.DirectorClone
	DirectorID = "lvs-director"
	// Source is the configuration name that makes ldirectord read the CIB.
	Source = "@cluster"
	// prefix begins every attribute name and every id that [Write] maintains.
	prefix = "lvs."
)

// SyncOff as [Setup.Sync] turns connection sync off.
const SyncOff = "off"

// Setup is all virtual services of a cluster.
type Setup struct {
	Services []Service
	// Sync is the interface for connection sync; "" is that of the cluster's first link.
	Sync string
	// SyncID tells clusters on one network apart. [Write] chooses one if it is 0.
	SyncID int
}

// Find returns the service of that name, or nil.
func (s *Setup) Find(name string) *Service {
	if i := slices.IndexFunc(s.Services, func(v Service) bool { return v.Name == name }); i >= 0 {
		return &s.Services[i]
	}
	return nil
}

// Revision identifies the content of the definitions.
func (s Setup) Revision() string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %d", s.Services, s.Sync, s.SyncID))
	return fmt.Sprintf("%x", sum[:6])
}

// Validate returns all that is wrong with the definitions.
func (s Setup) Validate() error {
	var errs []error
	names, keys := map[string]bool{}, map[string]string{}
	for _, d := range s.Services {
		v, err := d.Compile()
		ports := v.Spread(v.Service)
		switch i := slices.IndexFunc(ports, func(k ipvs.Service) bool { return keys[k.Key()] != "" }); {
		case err != nil:
			errs = append(errs, err)
		case names[d.Name]:
			errs = append(errs, fmt.Errorf("virtual service %s exists already; change it with: quorate lvs set %[1]s", d.Name))
		case i >= 0:
			address := d.Get("address")
			if v.Further != nil {
				address = ports[i].Addr.String()
			}
			errs = append(errs, fmt.Errorf("virtual service %s: %s is the address of %s already", d.Name, address, keys[ports[i].Key()]))
		default:
			names[d.Name] = true
			for _, k := range ports {
				keys[k.Key()] = d.Name
			}
		}
	}
	if s.SyncID < 0 || s.SyncID > 255 {
		errs = append(errs, fmt.Errorf("sync id %d is not a number from 1 to 255", s.SyncID))
	}
	return errors.Join(append(errs, s.checkAnycast())...)
}

// Director returns the resource that holds the definitions, or nil.
func Director(root *cib.Element) *cib.Element {
	return child(child(root.Path("configuration", "resources"), CloneID), DirectorID)
}

// Read returns the definitions in a CIB, valid or not, and the result of [Setup.Validate].
func Read(root *cib.Element) (Setup, error) {
	out := Stored(root)
	return out, out.Validate()
}

// Stored is [Read] without the validation, which takes most of the time.
func Stored(root *cib.Element) (out Setup) {
	for _, set := range Director(root).All("meta_attributes") {
		for _, p := range set.All("nvpair") {
			if name, ok := strings.CutPrefix(p.Get("name"), prefix); ok {
				out.take(name, p.Get("value"))
			}
		}
	}
	return out
}

func (s *Setup) take(name, value string) {
	switch name {
	case "sync":
		s.Sync = value
		return
	case "sync-id":
		s.SyncID, _ = strconv.Atoi(value)
		return
	}
	name, key, _ := strings.Cut(name, ".")
	var v *Service
	if n := len(s.Services); n > 0 && s.Services[n-1].Name == name { // the pairs of a service follow each other
		v = &s.Services[n-1]
	} else if v = s.Find(name); v == nil {
		s.Services = append(s.Services, Service{Name: name, Settings: map[string]string{}})
		v = &s.Services[len(s.Services)-1]
	}
	switch {
	case strings.HasPrefix(key, "real."):
		v.Reals = append(v.Reals, value)
	case strings.HasPrefix(key, "check."):
		v.Checks = append(v.Checks, value)
	default:
		v.Settings[key] = value
	}
}

// Write returns root with exactly these definitions and the resources and constraints
// that they need. What the administrator has added to those resources stays.
func Write(root *cib.Element, s Setup) (*cib.Element, error) {
	if err := s.Validate(); err != nil {
		return nil, err
	}
	e := NewEditor(root)
	clone := child(e.Resources, CloneID)
	if clone != nil && Director(root) == nil {
		return nil, fmt.Errorf("the name %s is taken by another resource; rename that one", CloneID)
	}
	if len(s.Services) == 0 {
		e.Resources = e.Resources.WithReplaced(clone, nil)
	} else {
		if clone == nil {
			clone = cib.New("clone", "id", CloneID).WithChild(Primitive(DirectorID, "ldirectord", "5s", "45s", "configfile", Source))
		}
		e.Resources = put(e.Resources, put(WithoutFencing(clone), s.storeIn(child(clone, DirectorID))))
	}
	e.placeAddresses(s.Services)
	for _, a := range s.Anycast() {
		if top := e.Holder(a); top != nil {
			return nil, fmt.Errorf("%s cannot be an anycast address while the resource %s has it; remove that first", a, top.ID())
		}
	}
	return e.Root(), nil
}

// UsualSyncID is the number that [Write] chooses. There must be a service.
func (s Setup) UsualSyncID() int {
	return 1 + int(sha256.Sum256([]byte(s.Services[0].Get("address")))[0])%255
}

// storeIn replaces the definitions in the director resource.
func (s Setup) storeIn(director *cib.Element) *cib.Element {
	for _, set := range director.All("meta_attributes") {
		// Tools put target-role and the like into whichever set they find first.
		rest := without(set, func(p *cib.Element) bool { return strings.HasPrefix(p.Get("name"), prefix) })
		if len(rest.Children) == 0 {
			rest = nil
		}
		director = director.WithReplaced(set, rest)
	}
	store := func(id string, pairs [][2]string) {
		var list []*cib.Element
		for _, p := range pairs {
			if p[1] != "" {
				list = append(list, cib.New("nvpair", "id", prefix+p[0], "name", prefix+p[0], "value", p[1]))
			}
		}
		if old := child(director, id); old != nil {
			list, director = append(list, old.Children...), director.WithReplaced(old, nil)
		}
		director = director.WithChild(cib.New("meta_attributes", "id", id).WithChildren(list...))
	}
	if s.SyncID == 0 {
		s.SyncID = s.UsualSyncID()
	}
	store("lvs-settings", [][2]string{{"sync", s.Sync}, {"sync-id", strconv.Itoa(s.SyncID)}})
	for _, v := range s.Services {
		var pairs [][2]string
		for _, name := range slices.Sorted(maps.Keys(v.Settings)) {
			pairs = append(pairs, [2]string{v.Name + "." + name, v.Settings[name]})
		}
		for i, c := range v.Checks {
			pairs = append(pairs, [2]string{fmt.Sprintf("%s.check.%d", v.Name, i+1), c})
		}
		for _, text := range v.Reals {
			r, _ := ParseReal(text) // validated
			at := v.Endpoint(r)
			pairs = append(pairs, [2]string{fmt.Sprintf("%s.real.%s-%d", v.Name, cib.AsID(at.Addr().String()), at.Port()), r.String()})
		}
		store("lvs-service-"+v.Name, pairs)
	}
	return director
}
