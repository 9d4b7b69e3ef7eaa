package edit

import (
	"strings"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/auth/secrets"
	"github.com/quorate/quorate/pkg/lvs"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// Parameter is a place in the configuration whose value may be kept among the secrets: a parameter of a
// primitive, or the password of a virtual service, which is a meta attribute of the director.
type Parameter struct{ Resource, Name string }

func (p Parameter) String() string { return p.Name + " of " + p.Resource }

// Check refuses what can be no secret in any configuration. It does not quote a malformed name, which may hold the value.
func (p Parameter) Check() error {
	switch {
	case p.Resource == "" || p.Name == "" || strings.ContainsAny(p.Resource+p.Name, " \t\r\n/=:"):
		return exitcode.Errorf(exitcode.Usage, "give the resource and the parameter's name as separate arguments, and the value on standard input")
	case strings.HasPrefix(p.Name, "pcmk_"):
		return exitcode.Errorf(exitcode.Usage, "the cluster itself reads %s, so it cannot be secret", p.Name)
	}
	return nil
}

// OfService reports whether it is a setting of a virtual service.
func (p Parameter) OfService() bool {
	return p.Resource == lvs.DirectorID && strings.HasPrefix(p.Name, "lvs.")
}

func (p Parameter) service(setup *lvs.Setup) (service *lvs.Service, setting string, err error) {
	name, setting, ok := lvs.SecretSetting(p.Name)
	if !ok {
		return nil, "", exitcode.Errorf(exitcode.Usage, "the secrets of %s are lvs.SERVICE.password and lvs.SERVICE.radius-password", p.Resource)
	}
	if service = setup.Find(name); service == nil {
		return nil, "", NotFound("virtual service", name, nil)
	}
	return service, setting, nil
}

// pairs returns the primitive, and the pairs in all of its sets that have the name.
func (p Parameter) pairs(root *cib.Element) (primitive *cib.Element, pairs []*cib.Element, err error) {
	switch primitive, err = Find(root, p.Resource); {
	case err != nil:
		return nil, nil, err
	case primitive.Name != "primitive":
		return nil, nil, exitcode.Errorf(exitcode.NoSuchObject, "%s is a %s; name the primitive in it that has the parameter", p.Resource, primitive.Name)
	case agents.IsAddress(primitive.Get("class"), primitive.Get("provider"), primitive.Get("type")):
		return nil, nil, exitcode.Errorf(exitcode.Usage, "the cluster itself reads the parameters of an address, so they cannot be secret")
	}
	for _, set := range primitive.All("instance_attributes") {
		for _, nv := range set.All("nvpair") {
			if nv.Get("name") == p.Name {
				pairs = append(pairs, nv)
			}
		}
	}
	return primitive, pairs, nil
}

// Value returns what the configuration has, "" for nothing. The error is [ErrUnknown] if its owner does not exist.
func (p Parameter) Value(root *cib.Element) (value string, err error) {
	if p.OfService() {
		setup, _ := lvs.Read(root) // a wrong definition has a password too
		service, setting, err := p.service(&setup)
		if err != nil {
			return "", err
		}
		return service.Get(setting), nil
	}
	_, pairs, err := p.pairs(root)
	for _, nv := range pairs {
		if value != "" && value != nv.Get("value") {
			return "", exitcode.Errorf(exitcode.Multiple, "%s has several values for %s, and a secret has only one", p.Resource, p.Name)
		}
		value = nv.Get("value")
	}
	return value, err
}

// Set is the change that gives it a value in the configuration; "" removes it.
func (p Parameter) Set(root *cib.Element, value string) (*Change, error) {
	c := &Change{Title: "Set " + p.String(), Live: root, Want: root, Subject: p.Resource, Guarded: true}
	switch value {
	case "":
		c.Title = "Remove " + p.String()
	case secrets.Placeholder:
		c.Title = "Take " + p.String() + " from the secrets"
	}
	if p.OfService() {
		setup, _ := lvs.Read(root) // Write validates it
		service, setting, err := p.service(&setup)
		if err != nil {
			return nil, err
		}
		service.Settings[setting] = value
		if c.Want, err = lvs.Write(root, setup); err != nil {
			return nil, &exitcode.Exit{Code: exitcode.DataErr, Err: err}
		}
		return c, nil
	}
	primitive, pairs, err := p.pairs(root)
	if err != nil {
		return nil, err
	}
	if len(pairs) == 0 {
		c.replace(primitive, c.withPairs(primitive, "instance_attributes", Pair{p.Name, value}))
	}
	for _, nv := range pairs {
		if value == "" {
			c.replace(nv, nil)
		} else {
			c.replace(nv, nv.WithAttr("value", value))
		}
	}
	return c, nil
}

// SecretParameters returns those that the configuration takes from the secrets.
func SecretParameters(root *cib.Element) (list []Parameter) {
	for _, r := range Resources(root) {
		for _, set := range r.Children {
			for _, nv := range set.All("nvpair") {
				if nv.Get("value") == secrets.Placeholder {
					list = append(list, Parameter{r.ID(), nv.Get("name")})
				}
			}
		}
	}
	return list
}
