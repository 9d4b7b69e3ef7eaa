package pengine

import (
	"fmt"
	"sort"
	"strings"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/cib"
)

// scheduler is the state of one computation. The Result keeps it, to explain its decisions.
type scheduler struct {
	ties     map[string]Ties // see [Result.Ties]
	adjusted adjustments
	// guestOrders are the orderings of migrating guests after clones.
	guestOrders []guestOrder

	root *cib.Element
	now  time.Time
	opts Options
	byID map[string]*cib.Element

	cfg      config
	options  map[string]string
	nodes    []*node
	hashed   []*node // see nodesByHash
	nodeByID map[string]*node
	byName   map[string]*node

	resources []*resource // top level, in the order of assignment
	all       []*resource // every resource, in the order of creation
	rscByID   map[string]*resource
	templates map[string]*cib.Element
	// rscByHistory finds instances by the names that histories have for them;
	// nil until a constraint asks.
	rscByHistory map[string]*resource
	templUse     map[string][]string
	tags         map[string][]string
	tickets      map[string]*ticket
	ticketDeps   map[*resource][]*ticketDep

	actions     []*action
	nodeActions map[string]*action // cluster actions by key
	nextAction  int
	locations   []*location
	colocations []*colocation
	orders      []*order
	orphans     map[string][]*resource
	guestXML    []*cib.Element // connections to guest nodes
	configured  map[string]bool
	refused     map[string]string // why, by the ids of what is not executed
	foreign     map[string]bool   // what is left alone: ids, and prefixes that end in "-"
	lateChecks  []lateCheck
	stopNeeded  []*resource // containers of failed bundle connections
	hasRemotes  bool
	failed      []failedOp
	rescheduled []reschedule
	digests     map[digestKey]digestBasis
	stamp       uint32
	updateDepth int
	ruleWork    int // spent of maxRuleWork
	mergeWork   int // spent of mergeBudget

	haveQuorum, haveFenceDevice bool
	unfencing                   bool // some resource provides or requires it
	clusterName                 string
	warnings, errors, notes     []string
	messages                    []*Message
	counted                     *[3]int // see Result.Counts
	seenMsg                     map[string]bool
	nextChange                  time.Time
	postponed                   map[string]Postponement
	scores                      []ScoreLine
	capacity                    []CapacityLine
	rscDefaults, opDefaults     *cib.Element
	featureSet                  string
	graph                       *Graph
	dumped                      []*action
	actionSlab                  []action      // room for the next actions
	graphSlab                   []GraphAction // room for the next elements of the graph
	merged                      []edge        // buffers
	params                      []Param
	steps                       map[*resource]*step
	stepOfLine                  []lineStep
	// needed are the managed primitives that stay as they are for an unmanaged one.
	needed []*resource
}

// config holds the cluster options that the engine reads.
type config struct {
	fencing, startupFencing, concurrentFencing bool
	fenceAction                                string
	fenceTimeout                               int64 // ms
	quorum                                     quorumPolicy
	symmetric, stopAll, stopOrphans, sticky    bool
	stopOrphanActions                          bool
	maintenance, startFatal, autoRecovery      bool
	probes, removeAfterStop                    bool
	watchdog                                   bool
	placement                                  string
	priorityDelay                              int64
	clusterDelay                               string
	batchLimit, migrationLimit                 string
	shutdownLock                               bool
	lockLimit                                  int64 // ms
	healthStrategy                             string
	health                                     healthScores
	pacemaker3                                 bool // its defaults and strict rules apply
}

// Options change how Schedule works; the zero value is the normal way.
type Options struct {
	// TransitionID is written into the graph.
	TransitionID int
	// StatusOnly unpacks the status and plans nothing.
	StatusOnly bool
	// Constraints has them understood with StatusOnly too: what a lost ticket
	// means for nodes is in the status then.
	Constraints bool
	// ShowPending lets the status text name operations that are under way.
	ShowPending bool
	// LocalOnly tells that nothing can be executed over connections to remote
	// nodes and in bundles: they are left as they are, with a warning by id. It also overrides
	// enable-startup-probes: only probes tell a DC what a daemon has kept over its restart.
	// And anonymous instances do not trade places, and a lower clone-max stops the least needed.
	// An unmanaged resource keeps its file system through a standby or shutdown.
	// A guest that is ordered after a clone can migrate while other instances change.
	// A primary that restarts with what it needs is promoted again, and a clone that it needs leaves its scores alone.
	LocalOnly bool
	// Sanitized tells that secrets in the CIB may have been hidden: parameters
	// that a history calls private are not compared with it.
	Sanitized bool
	// Log keeps the lines of the log in Pacemaker's words.
	Log bool
	// Explain keeps the contributions behind every score and the cause of
	// every action.
	Explain bool
	// Cancel, once set by any goroutine, makes Schedule give up with an error.
	Cancel *atomic.Bool
}

func (s *scheduler) errorf(format string, a ...any) said {
	m := fmt.Sprintf(format, a...)
	if !s.seenMsg["E"+m] {
		s.seenMsg["E"+m] = true
		s.errors = append(s.errors, m)
	}
	return s.keep(logError, m)
}

func (s *scheduler) warnf(format string, a ...any) said {
	m := fmt.Sprintf(format, a...)
	if !s.seenMsg["W"+m] {
		s.seenMsg["W"+m] = true
		s.warnings = append(s.warnings, m)
	}
	return s.keep(logWarning, m)
}

// notef records what is worth knowing and nothing wrong.
func (s *scheduler) notef(format string, a ...any) {
	m := fmt.Sprintf(format, a...)
	if !s.seenMsg["N"+m] {
		s.seenMsg["N"+m] = true
		s.notes = append(s.notes, m)
	}
}

// option returns a cluster option or its default.
func (s *scheduler) option(name, def string) string {
	if v, ok := s.options[name]; ok && v != "" {
		return v
	}
	return def
}

func (s *scheduler) boolOption(name string, def bool) bool {
	v, ok := s.options[name]
	if !ok {
		return def
	}
	b, ok := parseBool(v)
	if !ok {
		s.warnf("cluster option %s has the value %q, which is not a boolean: the default %t is used", name, v, def).quiet()
		return def
	}
	return b
}

func (s *scheduler) msOption(name, def string) int64 {
	ms := parseSpan(s.option(name, def))
	if ms < 0 {
		s.warnf("cluster option %s has the value %q, which is not a time: the default %s is used", name, s.options[name], def).quiet()
		ms = parseSpan(def)
	}
	return ms
}

func (s *scheduler) unpackConfig() {
	s.unpackOptions()
	s.rscDefaults = cib.Defaults(s.root, "rsc_defaults", s.options)
	s.opDefaults = cib.Defaults(s.root, "op_defaults", s.options)
	s.haveQuorum = isTrue(s.root.Get("have-quorum"))
	s.clusterName = s.options["cluster-name"]
	s.featureSet = s.root.Get("crm_feature_set")
	s.checkOptions()
	c := &s.cfg
	c.fencing = s.boolOption("stonith-enabled", true)
	c.startupFencing = s.boolOption("startup-fencing", true)
	c.concurrentFencing = s.boolOption("concurrent-fencing", false)
	c.fenceAction = s.option("stonith-action", "reboot")
	if c.fenceAction == "poweroff" {
		s.keep(logWarning, "").as(logWarning, "unpack_config", "Support for stonith-action of 'poweroff' is deprecated and will be removed in a future release (use 'off' instead)")
		c.fenceAction = "off"
	}
	c.fenceTimeout = s.msOption("stonith-timeout", "60s")
	c.priorityDelay = s.msOption("priority-fencing-delay", "0")
	c.symmetric = s.boolOption("symmetric-cluster", true)
	c.stopAll = s.boolOption("stop-all-resources", false)
	c.sticky = s.boolOption(StickyOption, false)
	c.stopOrphans = s.boolOption("stop-orphan-resources", true)
	c.stopOrphanActions = s.boolOption("stop-orphan-actions", true)
	c.removeAfterStop = s.boolOption("remove-after-stop", false)
	c.maintenance = s.boolOption("maintenance-mode", false)
	c.startFatal = s.boolOption("start-failure-is-fatal", true)
	c.autoRecovery = s.boolOption(AutoRecoveryOption, false)
	c.probes = s.boolOption("enable-startup-probes", true) || s.opts.LocalOnly
	c.watchdog = s.boolOption("have-watchdog", false)
	c.shutdownLock = s.boolOption("shutdown-lock", false)
	c.placement = s.placementStrategy()
	c.clusterDelay = s.option("cluster-delay", "60s")
	c.batchLimit = s.option("batch-limit", "0")
	c.migrationLimit = s.option("migration-limit", "-1")
	s.unpackHealth()
	if c.fencing && c.watchdog {
		s.haveFenceDevice = true
	}
	if !c.startupFencing {
		s.notef("startup-fencing is false: nodes that were never seen are not fenced, whatever they may run")
	}
	switch p := s.option("no-quorum-policy", "stop"); p {
	case "ignore":
		c.quorum = quorumIgnore
		s.logf(logNotice, "unpack_config", "On loss of quorum: Ignore")
	case "freeze":
		c.quorum = quorumFreeze
	case "demote":
		c.quorum = quorumDemote
	case "suicide":
		switch {
		case !c.fencing:
			s.errorf("no-quorum-policy suicide needs fencing, which is disabled: nodes without quorum stop everything, none is fenced").
				as(logError, "unpack_config", "Resetting no-quorum-policy to 'stop' because fencing is disabled")
		case isTrue(s.root.Get("no-quorum-panic")) || s.haveQuorum:
			c.quorum = quorumSuicide
			s.logf(logNotice, "unpack_config", "On loss of quorum: Fence all remaining nodes")
		default:
			s.notef("no-quorum-policy suicide is not used because the cluster never had quorum: stop is used")
			s.logf(logNotice, "unpack_config", "Resetting no-quorum-policy to 'stop': cluster has never had quorum")
		}
	case "stop":
	default:
		s.errorf("no-quorum-policy has the unknown value %q: stop is used", p).quiet()
	}
	if c.removeAfterStop {
		s.keep(logWarning, "").as(logWarning, "unpack_config", "Support for the remove-after-stop cluster property is deprecated and will be removed in a future release")
	}
	if !c.startupFencing || !c.fencing {
		s.logf(logWarning, "unpack_config", "Blind faith: not fencing unseen nodes")
	}
	if c.shutdownLock {
		c.lockLimit = s.msOption("shutdown-lock-limit", "0")
	}
}

// unpackTags reads tags and remembers templates, so that constraints may name
// them.
func (s *scheduler) unpackTags() {
	s.tags = map[string][]string{}
	tags := s.root.Path("configuration", "tags")
	if tags == nil {
		return
	}
	for _, t := range tags.All("tag") {
		for _, o := range t.All("obj_ref") {
			if o.ID() != "" && t.ID() != "" {
				s.tags[t.ID()] = append(s.tags[t.ID()], o.ID())
			}
		}
	}
}

// eachCandidate calls f for every node in the table of r.
func (s *scheduler) eachCandidate(r *resource, f func(n *node, c *cand)) {
	for i := range r.allowed {
		if r.allowed[i].present {
			f(s.nodes[i], &r.allowed[i])
		}
	}
}

// available reports whether the node with candidacy c may get resources.
func available(n *node, c *cand, considerScore bool) bool {
	if considerScore && c.w < 0 {
		return false
	}
	return n.canRun()
}

// anyAvailable reports whether a table has a node on which resources may run.
func (s *scheduler) anyAvailable(table []cand) bool {
	for i := range table {
		if table[i].present && table[i].w >= 0 && s.nodes[i].canRun() {
			return true
		}
	}
	return false
}

// sortedNodes returns the nodes of a table in the order of preference. active
// is preferred among equals.
func (s *scheduler) sortedNodes(table []cand, active *node) []*node {
	out := make([]*node, 0, len(table))
	if s.cfg.placement == placeBalanced {
		return s.balancedNodes(table, active, out)
	}
	for i := range table {
		if table[i].present {
			out = append(out, s.nodes[i])
		}
	}
	sort.SliceStable(out, func(i, j int) bool { return s.nodeLess(table, active, out[i], out[j]) })
	return out
}

func (s *scheduler) nodeLess(table []cand, active, a, b *node) bool {
	wa, wb := table[a.idx].w, table[b.idx].w
	if !a.canRun() {
		wa = -Infinity
	}
	if !b.canRun() {
		wb = -Infinity
	}
	if wa != wb {
		return wa > wb
	}
	if s.cfg.placement == placeBalanced {
		if v := compareCapacity(a, b); v != 0 {
			return v < 0
		}
	}
	if s.cfg.placement != placeMinimal {
		if a.numResources != b.numResources {
			return a.numResources < b.numResources
		}
		if active == a && a != b {
			return true
		}
		if active == b && a != b {
			return false
		}
	}
	return strings.Compare(a.uname, b.uname) < 0
}
