package pengine

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
)

// Digests are the digests by which the engine finds out whether the parameters of an
// operation have changed since it was executed.
type Digests struct {
	// Operation and Interval name the operation of the node's history that is meant, or
	// "start" where there is none.
	Operation string
	Interval  time.Duration
	// Of holds "all", "nonprivate", and "nonreloadable" if the history tells which
	// parameters force a restart.
	Of map[string]Digested
}

// Digested is a set of parameters with its digest. They are in the order in which
// Pacemaker prints them.
type Digested struct {
	Digest string
	Params []Param
}

// Digests returns the digests of a primitive's parameters on a node, with some of them
// replaced. CRM_meta_interval, in milliseconds, and CRM_meta_timeout replace those of the
// operation.
func (r Resource) Digests(n Node, overrides []Param) Digests {
	s, x := r.s, r.r
	task, interval := tStart, int64(0)
	h := telling(s.historyOf(n.n, x.id)) // by its number, so that an anonymous instance mostly has none
	if h != nil {
		task, interval = h.Get("operation"), parseInt(h.Get("interval"))
	}
	over := map[string]string{}
	names := make([]string, 0, len(overrides))
	for _, p := range overrides {
		if _, again := over[p.Name]; !again {
			names = append(names, p.Name)
		}
		over[p.Name] = p.Value
	}
	const intervalName, timeoutName = "CRM_meta_interval", "CRM_meta_timeout"
	if v, ok := over[intervalName]; ok {
		digits := strings.IndexFunc(v+" ", func(c rune) bool { return c < '0' || c > '9' })
		interval, _ = strconv.ParseInt(v[:digits], 10, 64)
	}

	value := map[string]string{}
	for _, p := range s.digestParams(x, n.n, task, interval) {
		value[p.Name] = p.Value
	}
	var all []Param
	add := func(names []string) {
		for _, name := range AsListed(names) {
			v, ok := over[name]
			if !ok {
				v, ok = value[name]
			}
			told := slices.ContainsFunc(all, func(p Param) bool { return p.Name == name })
			if ok && !told && !digestSkip[name] && !strings.HasPrefix(name, "CRM_meta_") {
				all = append(all, Param{name, v})
			}
		}
	}
	add(names)
	add(s.parameterNames(x, n.n))
	add(slices.Sorted(maps.Keys(s.operation(x, task, interval).params)))
	public := slices.Clone(all)
	if interval > 0 {
		v, ok := over[timeoutName]
		if !ok {
			v = value[timeoutName]
		}
		all = append(all, Param{timeoutName, v})
	}
	some := func(keep func(name string) bool) Digested {
		list := slices.DeleteFunc(slices.Clone(public), func(p Param) bool { return !keep(p.Name) })
		return digested(list)
	}
	secure := h.Get("op-secure-params")
	if h == nil {
		secure = usuallyPrivate
	}
	d := Digests{Operation: task, Interval: time.Duration(interval) * time.Millisecond, Of: map[string]Digested{
		"all": digested(all),
	}}
	if _, ok := h.Lookup("op-restart-digest"); ok {
		list, listed := h.Lookup("op-force-restart")
		d.Of["nonreloadable"] = some(func(name string) bool { return !listed || strings.Contains(list, " "+name+" ") })
	}
	if i := slices.IndexFunc(public, func(p Param) bool { return p.Name == "addr" }); i >= 0 && s.hostAddressed(x) && over["addr"] == "" {
		public[i].Value = "#uname" // here the host is not filled in
	}
	d.Of["nonprivate"] = some(func(name string) bool { return !x.private(name, secure) })
	return d
}

// telling returns the operation of a history that tells most about the parameters, or
// nil. As crm_resource --digests shows, one further down takes the place of another if
// it is newer and worse in no respect.
func telling(history *cib.Element) (best *cib.Element) {
	rank := func(op *cib.Element) int {
		switch {
		case parseInt(op.Get("interval")) > 0:
			return 1
		case slices.Contains([]string{tStart, tPromote, tMigrateFrom, tMonitor}, op.Get("operation")):
			return 2
		}
		return 0
	}
	failure := func(op *cib.Element) bool { return strings.HasSuffix(op.ID(), "_last_failure_0") }
	for _, op := range history.All("lrm_rsc_op") {
		switch {
		case best == nil:
			best = op
		case rank(op) < rank(best), failure(op) && !failure(best), op.Get("op-restart-digest") == "" && best.Get("op-restart-digest") != "":
		case opBefore(readOp(best), readOp(op)) < 0:
			best = op
		}
	}
	return best
}

// usuallyPrivate are the parameters that count as private where no history tells what
// the agent says.
const usuallyPrivate = " passwd password user "

func digested(list []Param) Digested {
	sorted := slices.SortedFunc(slices.Values(list), func(a, b Param) int { return strings.Compare(a.Name, b.Name) })
	return Digested{paramDigest(sorted), list}
}

// parameterNames are the names of a resource's parameters in the order in which they
// are met.
func (s *scheduler) parameterNames(r *resource, n *node) (names []string) {
	have := s.parameters(r, n)
	for p := r; p != nil; p = p.parent {
		s.unpackSets(p.xml, "instance_attributes", "", s.parameterRules(r, n), func(name, _ string) {
			if _, ok := have[name]; ok && !slices.Contains(names, name) {
				names = append(names, name)
			}
		})
	}
	return names
}
