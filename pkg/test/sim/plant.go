package sim

import (
	"fmt"
	"sort"
	"strings"

	"github.com/quorate/quorate/ccm/agree"
)

// Plant is a set of faults put into the product, to see that the simulator finds
// them.
type Plant struct {
	// Agree are the rules left out of the agreement.
	Agree agree.Plant
	// bits are those of this package.
	bits plantBits
}

type plantBits uint32

// Faults in what the simulator carries out itself.
const (
	// PlantForgetPromise: promises are not written to the disk.
	PlantForgetPromise plantBits = 1 << iota
	// PlantEarlyAck: messages leave before the write they rely on.
	PlantEarlyAck
	// PlantHalfSync: a state that is taken over is not written at once with its
	// stamp.
	PlantHalfSync
	// PlantWake: a node that wakes up begins what waited before it looks whether
	// it still may.
	PlantWake
	// PlantDupCommand: a command that comes twice is executed twice.
	PlantDupCommand
	// PlantNoInFlight: operations in flight are not reported at the join.
	PlantNoInFlight
	// PlantOrphan: what a dead daemon left is forgotten by the next one.
	PlantOrphan
	// PlantNoGuard: nobody releases what a dead daemon left.
	PlantNoGuard
	// plantTimeOnly: the DC takes the end of a lease as evidence for everything.
	plantTimeOnly
	// plantOneBound: everything stops at the end of the lease, within one bound.
	plantOneBound
	// plantNoVoting: a node leaves although others need its vote for their stops.
	plantNoVoting
	// plantForgetAttributes: a restart loses the transient attributes.
	plantForgetAttributes
	// plantMonitorProof: after force, a monitor that says "not running" proves the release.
	plantMonitorProof
	// plantKillStop: the successor of a daemon kills its stops, and believes the next one.
	plantKillStop
	// plantNoRecord: a resource starts although the journal cannot be written.
	plantNoRecord
	// plantNoIncoming: the target of a migration does not hold the resource beforehand.
	plantNoIncoming
	// plantNoProbe: a node without a lease does not look for what runs on it.
	plantNoProbe
	// plantForgetEvidence: a restart loses what is known of lost nodes.
	plantForgetEvidence
	// plantNoRenew: only a lease renews the lifetime of a served address.
	plantNoRenew
	// plantDeafOwner: the owner of a served address hears no claims.
	plantDeafOwner
	// plantNoAnnounce: the owner that remains does not announce the address again.
	plantNoAnnounce
	// plantGateServed: the start of a served address needs a lease.
	plantGateServed
	// plantForgetEdits: the DC does not know when a resource was edited.
	plantForgetEdits
)

// Has reports whether a fault of this package is planted.
func (p Plant) Has(b plantBits) bool { return p.bits&b != 0 }

// plants are all faults by name.
var plants = map[string]Plant{
	"nouniq":         {Agree: agree.PlantNoUniq},
	"nobind":         {Agree: agree.PlantNoBind},
	"nostamp":        {Agree: agree.PlantNoStamp},
	"dupsync":        {Agree: agree.PlantDupSync},
	"nocert":         {Agree: agree.PlantNoCert},
	"restartage":     {Agree: agree.PlantRestartAge},
	"nocheck":        {Agree: agree.PlantNoCheck},
	"hearlease":      {Agree: agree.PlantHearLease},
	"recvbase":       {Agree: agree.PlantRecvBase},
	"dconly":         {Agree: agree.PlantDCOnly},
	"nojoint":        {Agree: agree.PlantNoJoint},
	"anyballot":      {Agree: agree.PlantAnyBallot},
	"tokeninstalled": {Agree: agree.PlantTokenInstalled},
	"diskvote":       {Agree: agree.PlantDiskVote},
	"votetwice":      {Agree: agree.PlantVoteTwice},
	"forgetpromise":  {bits: PlantForgetPromise},
	"earlyack":       {bits: PlantEarlyAck},
	"halfsync":       {bits: PlantHalfSync},
	"wake":           {bits: PlantWake},
	"dupcmd":         {bits: PlantDupCommand},
	"noinflight":     {bits: PlantNoInFlight},
	"orphan":         {bits: PlantOrphan},
	"timeonly":       {bits: plantTimeOnly},
	"onebound":       {bits: plantOneBound},
	"novoting":       {bits: plantNoVoting},
	"forgetattrs":    {bits: plantForgetAttributes},
	"monitorproof":   {bits: plantMonitorProof},
	"killstop":       {bits: plantKillStop},
	"norecord":       {bits: plantNoRecord},
	"noincoming":     {bits: plantNoIncoming},
	"noprobe":        {bits: plantNoProbe},
	"forgetevidence": {bits: plantForgetEvidence},
	"norenew":        {bits: plantNoRenew},
	"deafowner":      {bits: plantDeafOwner},
	"noannounce":     {bits: plantNoAnnounce},
	"gateserved":     {bits: plantGateServed},
	"forgetedits":    {bits: plantForgetEdits},
	"owntimers":      {Agree: agree.PlantOwnTimers},
	"newestname":     {Agree: agree.PlantNewestName},
	"noguard":        {bits: PlantNoGuard},
}

// PlantNames lists the faults that can be planted, sorted.
func PlantNames() []string {
	var out []string
	for n := range plants {
		out = append(out, n)
	}
	sort.Strings(out)
	return out
}

// ParsePlant reads names separated by commas; "" plants nothing.
func ParsePlant(list string) (Plant, error) {
	var p Plant
	for _, n := range strings.FieldsFunc(list, func(r rune) bool { return r == ',' || r == ' ' }) {
		q, ok := plants[n]
		if !ok {
			return p, fmt.Errorf("planted fault %q is not known; there are %s", n, strings.Join(PlantNames(), ", "))
		}
		p.Agree |= q.Agree
		p.bits |= q.bits
	}
	return p, nil
}
