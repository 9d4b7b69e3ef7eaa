package clusterfile

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/edit"
	"github.com/quorate/quorate/pkg/postgres/definition"
)

func databaseShape() *shape {
	s := &shape{needs: "address"}
	for _, w := range definition.Words {
		k := key{w.Name, strings.ReplaceAll(w.Help, "`", ""), aText}
		if w.List {
			k.shape = someText
		}
		s.keys = append(s.keys, k)
	}
	s.keys = append(s.keys, key{"set", "the settings of all servers", pairs})
	return s
}

// databases adds the PostgreSQL databases, with their addresses and constraints.
func (b *builder) databases(root *cib.Element) *cib.Element {
	for _, f := range b.top.get("postgres").all() {
		faults := len(b.list)
		s := b.database(f)
		if len(b.list) > faults {
			continue
		}
		var err error
		old, missing := definition.Read(b.live, s.Name)
		switch {
		case !errors.Is(missing, definition.ErrUndefined):
			s.Version = cmp.Or(s.Version, old.Version)
		case s.Version == 0 && b.installed != nil:
			s.Version, err = b.installed(b.live, s)
		default:
			s.Version = cmp.Or(s.Version, definition.OldestVersion) // a check without a cluster holds for any version
		}
		want := root
		if err == nil {
			want, err = definition.Write(root, s)
		}
		if err != nil {
			b.fail(f.line, f.name, err)
			continue
		}
		for _, id := range definition.ResourceIDs(s.Name) {
			b.lines[id] = f.line
		}
		root = want
	}
	return root
}

// database reads one entry. Each mistake is reported at the line whose word brings it.
func (b *builder) database(f field) definition.Spec {
	s := definition.Spec{Name: f.name}
	if err := definition.CheckName(f.name); err != nil {
		b.add(f.line, "", "%v", err)
	}
	for _, w := range definition.Words {
		v, next := f.get(w.Name), s
		if v == nil {
			continue
		}
		values := v.strings()
		if w.List {
			values = v.names()
		}
		if err := cmp.Or(next.Set(w.Name, values), next.WithDefaults().Validate()); err != nil {
			b.add(v.line, "", "%s of %s: %v", w.Name, f.name, err)
		} else {
			s = next
		}
	}
	s.Settings = map[string]string{}
	for _, x := range f.get("set").all() {
		name := strings.ToLower(x.name)
		if _, twice := s.Settings[name]; twice {
			b.add(x.line, "keep one", "%s of %s is set twice", name, f.name)
		} else if err := definition.CheckSetting(name, x.text, s.WithDefaults().Durability); err != nil {
			b.add(x.line, "", "%v", err)
		}
		s.Settings[name], b.lines[f.name+" "+definition.SettingAttribute(name)] = x.text, x.line
	}
	return s
}

// databaseObjects returns the resources that the short forms of the databases generate, by id.
func databaseObjects(root *cib.Element) map[string]*cib.Element {
	usual := cib.Empty("")
	for _, name := range definition.Names(root) {
		if s, err := definition.Read(root, name); err == nil {
			if next, err := definition.Write(usual, s); err == nil {
				usual = next
			}
		}
	}
	objects := map[string]*cib.Element{}
	for _, e := range edit.Resources(usual) {
		objects[e.ID()] = e
	}
	return objects
}

// generatedByDatabase returns the entries for what an administrator has changed in an outermost resource of a database.
func (x *exporter) generatedByDatabase(top *cib.Element, w *written) (list []field) {
	for _, e := range append([]*cib.Element{top}, top.All("primitive")...) {
		usual := x.databases[e.ID()]
		if usual == nil {
			continue
		}
		if definition.IsServer(e) {
			s, _ := definition.Read(x.root, e.ID()) // it is among the valid ones
			w.databases.set(s.Name, databaseValue(s))
		}
		differing := func(tag string) []edit.Pair { return changedPairs(edit.Pairs(usual, tag), edit.Pairs(e, tag)) }
		var ops []edit.Pair
		for _, p := range changedPairs(edit.Operations(usual), edit.Operations(e)) {
			op, setting, _ := strings.Cut(p.Name, ".")
			op, _, _ = strings.Cut(op, "(")
			ops = append(ops, edit.Pair{Name: op + "." + setting, Value: p.Value})
		}
		v := block().set("params", pairsValue(differing("instance_attributes"))).set("op", pairsValue(slices.Compact(ops)))
		w.entries[e.ID()] = x.withMeta(v, differing("meta_attributes"))
		list = append(list, field{name: e.ID(), value: v})
	}
	return list
}

// changedPairs returns the settings that turn one list into another; an empty value removes one.
func changedPairs(from, to []edit.Pair) []edit.Pair {
	changed := slices.DeleteFunc(slices.Clone(to), func(p edit.Pair) bool { return slices.Contains(from, p) })
	for _, p := range from {
		if !slices.ContainsFunc(to, func(q edit.Pair) bool { return q.Name == p.Name }) {
			changed = append(changed, edit.Pair{Name: p.Name})
		}
	}
	return changed
}

func databaseValue(s definition.Spec) *value {
	v, settings := block(), block()
	for _, w := range definition.Words {
		v.set(w.Name, texts(s.Get(w.Name)...))
	}
	for _, name := range slices.Sorted(maps.Keys(s.Settings)) {
		settings.set(name, text(s.Settings[name]))
	}
	return v.set("set", settings)
}
