package definition

import (
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/pkg/postgres"
)

// Word is a part of a definition, as a flag and as a key of the cluster file.
type Word struct {
	Name, Help string
	// List takes several values. Fixed is chosen when the database is added.
	List, Fixed bool
}

// Words are all parts of a definition but its settings.
var Words = []Word{
	{Name: "address", Help: "the floating `IP` of the primary"},
	{Name: "read-address", Help: "a floating `IP` that follows a current standby, or else the primary"},
	{Name: "allow", List: true, Help: "the `NETWORKS` whose clients may log in with passwords, or none (default: the subnet of the address)"},
	{Name: "durability", Help: "the `MODE`: sync waits for a standby while there is one, strict always, async never (default: sync)"},
	{Name: "node", List: true, Help: "the `NODES` that have a server (default: all, also those added later)"},
	{Name: "port", Fixed: true, Help: "the `PORT` of all servers (default: 5432)"},
	{Name: "data", Fixed: true, Help: "the data `DIRECTORY` (default: /var/lib/postgresql/VERSION/NAME)"},
	{Name: "version", Fixed: true, Help: "PostgreSQL's `MAJOR` version (default: the newest that is installed)"},
	{Name: "bindir", Fixed: true, Help: "the `DIRECTORY` of PostgreSQL's programs, if it is not that of a package"},
	{Name: "user", Fixed: true, Help: "the `ACCOUNT` that runs the servers (default: postgres)"},
}

// Set gives a word its values. None, or an empty one, means the default.
func (s *Spec) Set(word string, values []string) (err error) {
	values = slices.DeleteFunc(slices.Clone(values), func(v string) bool { return v == "" })
	text := strings.Join(values, ",")
	address := func() (a Address) {
		if text != "" {
			a, err = ParseAddress(text)
		}
		return a
	}
	number := func(example string) int {
		n, bad := strconv.Atoi(text)
		if text != "" && (bad != nil || n <= 0) {
			err = fmt.Errorf("%q is not a whole number such as %s", text, example)
		}
		return n
	}
	directory := func() string {
		if text == "" {
			return ""
		}
		return path.Clean(text)
	}
	switch word {
	case "address":
		s.Address = address()
	case "read-address":
		s.ReadAddress = address()
	case "allow":
		s.Allow = nil
		for _, v := range values {
			network, err := ParseNetwork(strings.TrimSpace(v))
			if err != nil {
				return err
			}
			s.Allow = append(s.Allow, network)
		}
	case "durability":
		s.Durability = postgres.Durability(text)
	case "node":
		s.Nodes = nil
		for _, v := range values {
			s.Nodes = append(s.Nodes, strings.ToLower(strings.TrimSpace(v)))
		}
		slices.Sort(s.Nodes)
		s.Nodes = slices.Compact(s.Nodes)
	case "port":
		s.Port = number("5432")
	case "data":
		s.Data = directory()
	case "version":
		s.Version = number("17")
	case "bindir":
		s.Bindir = directory()
	case "user":
		s.User = text
	}
	return err
}

// Get returns the values of a word; none where it has its default.
func (s Spec) Get(word string) (values []string) {
	texts := func(s Spec) map[string]string {
		return map[string]string{"address": s.Address.String(), "read-address": s.ReadAddress.String(), "durability": string(s.Durability),
			"port": strconv.Itoa(s.Port), "data": s.Data, "bindir": s.Bindir, "user": s.User}
	}
	switch text := texts(s)[word]; {
	case word == "node":
		return s.Nodes
	case word == "version":
		return []string{strconv.Itoa(s.Version)}
	case word == "allow":
		return s.Networks()
	case text != texts(Spec{Name: s.Name, Version: s.Version}.WithDefaults())[word]:
		return []string{text}
	}
	return nil
}

// Within reports whether another definition has all that this one names.
func (s Spec) Within(other Spec) bool {
	for name, value := range s.Settings {
		if other.Settings[name] != value {
			return false
		}
	}
	blank, filled := Spec{Name: s.Name}, other
	return !slices.ContainsFunc(Words, func(w Word) bool {
		named := s.Get(w.Name)
		return !slices.Equal(named, blank.Get(w.Name)) && (filled.Set(w.Name, named) != nil || !slices.Equal(filled.WithDefaults().Get(w.Name), other.Get(w.Name)))
	})
}

// SettingAttribute returns the meta attribute that holds a shared setting.
func SettingAttribute(name string) string { return metaSetting + name }
