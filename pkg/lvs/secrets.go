package lvs

import (
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/pkg/auth/mask"
	"github.com/quorate/quorate/pkg/auth/secrets"
)

// WithSecrets returns the service with this node's secrets in place of the placeholders of
// cibsecret. A secret that is missing keeps its placeholder and is named by the error.
// The result is for making checks; it must not be written to the CIB.
func (s Service) WithSecrets() (Service, error) {
	attribute, params := prefix+s.Name+".", map[string]string{}
	for name, value := range s.Settings {
		if canBeSecret(name) {
			params[attribute+name] = value
		}
	}
	params, err := secrets.Resolve(DirectorID, params)
	s.Settings = maps.Clone(s.Settings)
	for name := range s.Settings {
		if value, ok := params[attribute+name]; ok {
			s.Settings[name] = value
		}
	}
	return s, err
}

// SecretSetting splits the name of a secret of [DirectorID], such as lvs.web.password. It
// reports false if the name is not that of a setting that can be secret.
func SecretSetting(name string) (service, setting string, ok bool) {
	name, ok = strings.CutPrefix(name, prefix)
	service, setting, _ = strings.Cut(name, ".")
	return service, setting, ok && canBeSecret(setting)
}

func canBeSecret(setting string) bool {
	return mask.Secret(setting) && slices.ContainsFunc(Settings, func(d Setting) bool { return d.Name == setting })
}
