package agree

// Plant is a set of rules to leave out, so that a simulator can show that it
// notices. Nothing else may set it.
type Plant uint32

// Values of Plant.
const (
	// PlantNoBind: a promise does not bind changes of older ballots (rule 17).
	PlantNoBind Plant = 1 << iota
	// PlantNoStamp: the newest state is the one with the highest number of
	// changes, not the one last stamped (rule 18).
	PlantNoStamp
	// PlantDupSync: a repeated SYNC overwrites what came after it (rule 19).
	PlantDupSync
	// PlantNoCert: no round of echoes after a node looks expired (rule 29).
	PlantNoCert
	// PlantRestartAge: a node not seen since the start counts as lost long ago
	// (rule 29).
	PlantRestartAge
	// PlantNoCheck: starts execute without a confirmed lease (rule 28).
	PlantNoCheck
	// PlantHearLease: hearing a beat prolongs the lease (rule 27).
	PlantHearLease
	// PlantRecvBase: the lease counts from the arrival of the echo (rule 27).
	PlantRecvBase
	// PlantDCOnly: only the DC's own last echo counts (rule 29).
	PlantDCOnly
	// PlantNoJoint: other voters count at once, and alone (rule 23).
	PlantNoJoint
	// PlantAnyTarget breaks no rule that safety needs: sets are proposed and
	// promised at random, which reaches more interleavings than failures do.
	PlantAnyTarget
	// PlantAnyBallot: echoes of any ballot confirm a start (rule 28).
	PlantAnyBallot
	// PlantTokenInstalled: the installed view is obeyed whatever was promised
	// since (rule 28).
	PlantTokenInstalled
	// PlantDiskVote: a store counts whether or not it is the recorded one (rule 3).
	PlantDiskVote
	// PlantVoteTwice: the DC's own vote for a change counts twice (rule 22).
	PlantVoteTwice
	// PlantDirected breaks no rule that safety needs, either: a node that has
	// installed a view proposes only what [Machine.ProposeView] asks for, and any
	// proposal is promised.
	PlantDirected
	// PlantNoUniq: the number alone identifies a ballot, whoever proposed it (rule 1).
	PlantNoUniq
	// PlantOwnTimers: a node judges the others by its own timers (rule 32).
	PlantOwnTimers
	// PlantNewestName: the newest incarnation has the name, on whatever machine (rule 33).
	PlantNewestName
	// PlantQuickAtOnce: the quick addresses of an absent member move as soon as the view is open (rule 36).
	PlantQuickAtOnce
	// PlantNoAbsence: a node that is left out of a ballot is lost at once (rule 36).
	PlantNoAbsence
)

func (m *Machine) planted(p Plant) bool { return m.cfg.Plant&p != 0 }
