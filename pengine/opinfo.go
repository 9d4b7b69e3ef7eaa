package pengine

import (
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/cib"
)

// defaultTimeout of an operation in milliseconds.
const defaultTimeout = 20000

// opInfo is the configuration of one operation of a resource, evaluated once.
type opInfo struct {
	xml        *cib.Element
	meta       map[string]string
	onFail     onFail
	failRole   role
	startDelay int64
	params     map[string]string
	key        string  // of the actions of a primitive
	base       []Param // of the actions of a primitive in the graph
	log        []*Message
}

// tell adds to the log what is said of the configuration of an operation: Pacemaker
// says it each time when it makes an action of it or looks up what a failure does.
func (s *scheduler) tell(o *opInfo) *opInfo {
	s.messages = append(s.messages, o.log...)
	return o
}

// findOp returns the op element for a task and interval, disabled ones too
// when asked.
func (s *scheduler) findOp(r *resource, task string, interval int64, disabled bool) *cib.Element {
	find := func(task string) *cib.Element {
		for _, i := range r.opsNamed(task, interval) {
			op := r.opsXML[i]
			if e, ok := parseBool(op.Get("enabled")); ok && !e && !disabled {
				continue
			}
			return op
		}
		return nil
	}
	if op := find(task); op != nil {
		return op
	}
	if interval == 0 && (task == tMigrateTo || task == tMigrateFrom) {
		return find("migrate")
	}
	return nil
}

// operation evaluates the configuration of an operation.
func (s *scheduler) operation(r *resource, task string, interval int64) *opInfo {
	k := opKey{task, interval}
	if o := r.ops[k]; o != nil {
		return o
	}
	o := s.evaluateOp(r, task, task, interval, s.findOp(r, task, interval, true))
	if r.ops == nil {
		r.ops = map[opKey]*opInfo{}
	}
	r.ops[k] = o
	return o
}

// recorded evaluates the configuration of an operation in a history. What defines it
// is found by the key of the record, with the id of the resource or that of its
// history; a key of another kind has no definition.
func (s *scheduler) recorded(r *resource, h *opEntry) *opInfo {
	if k := h.key(); k == opKeyString(r.id, h.task, h.interval) || k == opKeyString(r.historyID(), h.task, h.interval) {
		return s.tell(s.operation(r, h.task, h.interval))
	}
	return s.tell(s.evaluateOp(r, h.task, h.task, h.interval, nil))
}

// evaluateOp evaluates the configuration of an operation for a task, which the
// rules see by the name of what is going to be executed; xml is its definition, nil
// without.
func (s *scheduler) evaluateOp(r *resource, task, executed string, interval int64, xml *cib.Element) *opInfo {
	o := &opInfo{meta: map[string]string{}, xml: xml}
	m := o.meta
	d := &ruleData{now: s.now, changes: &s.nextChange, hasRsc: true, class: r.class, provider: r.provider,
		typ: r.typ, hasOp: true, opName: executed, opInterval: interval}
	probe := task == tMonitor && interval == 0
	if s.opDefaults != nil {
		s.unpackSets(s.opDefaults, "meta_attributes", "", d, putInto(m))
	}
	if probe {
		if t := s.shortestMonitor(r); t != nil {
			if v, ok := t.Lookup("timeout"); ok {
				m["timeout"] = v
			}
		}
	}
	if o.xml != nil {
		own := map[string]string{}
		s.unpackSetsOrder(o.xml, "meta_attributes", "", d, false, putInto(own))
		for k, v := range own {
			m[k] = v
		}
		for _, a := range o.xml.Attrs {
			m[a.Name] = a.Value
		}
		o.params = map[string]string{}
		s.unpackSets(o.xml, "instance_attributes", "", d, putInto(o.params))
	}
	delete(m, "id")
	if interval > 0 {
		m["interval"] = strconv.FormatInt(interval, 10)
	} else {
		delete(m, "interval")
	}
	if r.class == "stonith" && (task == tStart || probe) {
		if v, ok := s.parameters(r, nil)["pcmk_monitor_timeout"]; ok {
			m["timeout"] = v
		}
	}
	timeout := int64(-1)
	if v, ok := m["timeout"]; ok {
		timeout = parseDelay(v)
	}
	if timeout < 0 {
		timeout = defaultTimeout
	}
	m["timeout"] = strconv.FormatInt(timeout, 10)
	said := len(s.messages)
	s.readOnFail(r, o, task, interval)
	if v, ok := m["start-delay"]; ok {
		o.startDelay = max(0, parseDelay(v))
		m["start-delay"] = strconv.FormatInt(o.startDelay, 10)
	} else if v, ok := m["interval-origin"]; ok && interval > 0 {
		o.startDelay = s.originDelay(xml.ID(), v, interval)
		m["start-delay"] = strconv.FormatInt(o.startDelay, 10)
	}
	if len(s.messages) > said {
		o.log = slices.Clone(s.messages[said:])
		s.messages = s.messages[:said]
	}
	return o
}

// originDelay returns the time in ms until the next multiple of an interval
// counted from an origin that the definition with this id has.
func (s *scheduler) originDelay(id, v string, interval int64) int64 {
	t, ok := parseDate(v, s.now)
	if !ok {
		s.errorf("interval-origin %q cannot be read and is ignored", v).
			as(logError, "parse_date", "'%s' is not a valid ISO 8601 date/time specification", v)
		s.logf(logError, "unpack_interval_origin", "Ignoring 'interval-origin' for operation '%s' because '%s' is not valid", id, v)
		return 0
	}
	sec := s.now.Unix() - t.Unix()
	isec := interval / 1000
	if isec <= 0 {
		return 0
	}
	delay := sec % isec
	if delay == 0 {
		return 0
	}
	if sec > 0 {
		return (isec - delay) * 1000
	}
	return -delay * 1000
}

// shortestMonitor returns the monitor with the shortest interval.
func (s *scheduler) shortestMonitor(r *resource) *cib.Element {
	var best *cib.Element
	var bestMS int64
	for _, op := range r.opsXML {
		if op.Get("name") != tMonitor {
			continue
		}
		if e, ok := parseBool(op.Get("enabled")); ok && !e {
			continue
		}
		ms := parseInterval(op)
		if ms > 0 && (best == nil || ms < bestMS) {
			best, bestMS = op, ms
		}
	}
	return best
}

func (s *scheduler) readOnFail(r *resource, o *opInfo, task string, interval int64) {
	v, ok := o.meta["on-fail"]
	if task == tDelete {
		v, ok = "ignore", true
	}
	if ok && task == tStop && (v == "standby" || v == "stop" || v == "demote") {
		s.errorf("resource %s: on-fail %s of its stop operation is not allowed: the default is used", r.id, v).
			as(logError, "unpack_operation_on_fail", "Resetting 'on-fail' for %s stop action to default value because '%s' is not allowed for stop", r.id, v)
		ok = false
	}
	if !ok && task == tDemote {
		for _, op := range r.opsXML {
			of := op.Get("on-fail")
			if e, known := parseBool(op.Get("enabled")); known && !e {
				continue
			}
			if op.Get("name") == tMonitor && parseRole(op.Get("role")) == rolePromoted && parseInterval(op) > 0 &&
				of != "" && of != "demote" {
				v, ok = of, true
				break
			}
		}
	} else if ok && v == "demote" {
		monitor := task == tMonitor && interval > 0 && parseRole(o.meta["role"]) == rolePromoted
		if task != tPromote && !monitor {
			s.errorf("resource %s: on-fail demote of its %s operation is not allowed: the default is used", r.id, task).
				as(logError, "unpack_operation_on_fail", "Resetting 'on-fail' for %s %s action to default value because 'demote' is not allowed for it", r.id, task)
			ok = false
		}
	}
	o.failRole = roleUnknown
	lost := r.remoteConnection() && task != tStart && (task != tMonitor || interval > 0)
	if lost && !r.is(rManaged) {
		ok = false // whatever is configured
	}
	if ok {
		switch strings.ToLower(v) {
		case "block":
			o.onFail = failBlock
			o.meta["on-fail"] = "block"
		case "fence":
			if s.cfg.fencing {
				o.onFail = failFence
			} else {
				s.errorf("resource %s: on-fail fence of its %s operation is not valid without fencing: stop is used", r.id, task).
					as(logError, "unpack_operation", "Resetting 'on-fail' for operation '%s' to 'stop' because 'fence' is not valid when fencing is disabled", opKeyString(r.id, task, interval))
				o.onFail, o.failRole = failStop, roleStopped
			}
		case "standby":
			o.onFail = failStandby
		case "ignore", "nothing":
			// The instance may still be promoted, or the guest on either node.
			if ok = !s.opts.LocalOnly || task != tDemote && task != tMigrateTo && task != tMigrateFrom; ok {
				o.onFail = failIgnore
			}
		case "migrate":
			o.onFail = failBan
		case "stop":
			o.onFail, o.failRole = failStop, roleStopped
		case "restart":
			o.onFail = failRecover
		case "restart-container":
			if ok = r.container != nil; ok {
				o.onFail = failRestartContainer
			}
		case "demote":
			o.onFail = failDemote
		default:
			s.errorf("resource %s: on-fail of its %s operation has the unknown value %q: the default is used", r.id, task, v)
			ok = false
		}
	}
	if !ok {
		switch {
		case r.container != nil:
			o.onFail = failRestartContainer
		case lost:
			// The node is out of reach.
			o.onFail = failResetRemote
			if !r.is(rManaged) {
				o.onFail = failStop
			}
			if !r.is(rManaged) || r.reconnect > 0 {
				o.failRole = roleStopped
			}
		case task != tStop:
			o.onFail = failRecover
		case s.cfg.fencing:
			o.onFail = failFence
		default:
			o.onFail = failBlock
		}
	}
	if v, ok := o.meta["role_after_failure"]; ok && o.failRole == roleUnknown {
		o.failRole = parseRole(v)
	}
	if o.failRole == roleUnknown {
		o.failRole = roleStarted
		if task == tPromote {
			o.failRole = roleUnpromoted
		}
	}
}
