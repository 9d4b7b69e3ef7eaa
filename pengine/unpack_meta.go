package pengine

import "strings"

const stickinessMeta = "resource-stickiness"

func (s *scheduler) unpackMeta(r *resource) {
	m := map[string]string{}
	r.meta = m
	put := putInto(m)
	for _, a := range r.xml.Attrs {
		put(a.Name, a.Value)
	}
	d := &ruleData{now: s.now, changes: &s.nextChange, hasRsc: r.variant == primitiveVariant,
		class: r.class, provider: r.provider, typ: r.typ}
	s.unpackSets(r.xml, "meta_attributes", "", d, put)
	if p := r.parent; p != nil {
		for k, v := range p.meta {
			if k != stickinessMeta || !p.defaultStickiness {
				put(k, v)
			}
		}
	}
	if s.rscDefaults != nil {
		s.unpackSets(s.rscDefaults, "meta_attributes", "", d, put)
	}
	if s.cfg.pacemaker3 && r.isClone() && parseInt(m["clone-node-max"]) > 1 {
		put("globally-unique", "true")
	}
	// The stickiness that clones have by default gives way to rsc_defaults.
	if _, ok := m[stickinessMeta]; !ok && (r.isClone() || r.parent != nil && r.parent.defaultStickiness) {
		m[stickinessMeta] = "1"
		r.defaultStickiness = true
	}
}

func (s *scheduler) unpackRequires(r *resource) {
	v := r.meta["requires"]
	switch v {
	case "nothing":
		return
	case "quorum":
		r.set(rNeedsQuorum)
		return
	case "fencing":
		r.set(rNeedsFencing)
		if !s.cfg.fencing {
			s.warnf("resource %s requires fencing but fencing is disabled", r.id).
				as(logWarning, "unpack_requires", "%s requires fencing but fencing is disabled", r.id)
		}
		return
	case "unfencing":
		switch {
		case r.is(rFenceDevice):
			s.warnf("resource %s is a fencing device, which cannot require unfencing: quorum is required", r.id).
				as(logWarning, "unpack_requires", "Resetting \"requires\" for %s to \"quorum\" because fencing devices cannot require unfencing", r.id)
		case !s.cfg.fencing:
			s.warnf("resource %s requires unfencing but fencing is disabled: quorum is required", r.id).
				as(logWarning, "unpack_requires", "Resetting \"requires\" for %s to \"quorum\" because fencing is disabled", r.id)
		case !s.unfencing:
			r.set(rNeedsFencing)
			return
		default:
			r.set(rNeedsFencing | rNeedsUnfencing)
			return
		}
		r.set(rNeedsQuorum)
		return
	}
	usual := "nothing"
	switch {
	case r.is(rFenceDevice), r.is(rConnection):
		usual = "quorum"
		r.set(rNeedsQuorum)
	case s.cfg.fencing && s.unfencing:
		usual = "unfencing"
		r.set(rNeedsFencing | rNeedsUnfencing)
	case s.cfg.fencing:
		usual = "fencing"
		r.set(rNeedsFencing)
	case s.cfg.quorum == quorumIgnore:
	default:
		usual = "quorum"
		r.set(rNeedsQuorum)
	}
	if v != "" {
		s.errorf("resource %s: requires has the unknown value %q: %s is required", r.id, v, usual).
			as(logError, "unpack_requires", "Resetting 'requires' for %s to '%s' because '%s' is not valid", r.id, usual, v)
	}
}

// targetRole reads target-role; Promoted means what the engine does anyway.
func (s *scheduler) targetRole(r *resource) (role, bool) {
	v, ok := r.meta["target-role"]
	if !ok || strings.EqualFold(v, "started") || strings.EqualFold(v, "default") {
		return 0, false
	}
	t := parseRole(v)
	switch {
	case t == roleUnknown:
		s.logf(logError, "text2role", "Unknown role: %s", v)
		s.errorf("resource %s: target-role has the unknown value %q and is ignored", r.id, v).
			as(logError, "get_target_role", "Ignoring 'target-role' for %s because '%s' is not valid", r.id, v)
		return 0, false
	case t > roleStarted:
		if !r.top().is(rPromotable) {
			if x := r.top(); x.isClone() && x.xml.Name != "clone" || isTrue(x.meta["promotable"]) {
				return 0, false // a clone that is still being read
			}
			s.errorf("resource %s: target-role %s makes no sense because the resource is not promotable", r.id, v).
				as(logError, "get_target_role", "Ignoring 'target-role' for %s because '%s' only makes sense for promotable clones", r.id, v)
			return 0, false
		}
		if t > roleUnpromoted {
			return 0, false
		}
	}
	return t, true
}
