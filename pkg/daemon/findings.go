package daemon

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/fencing"
	"github.com/quorate/quorate/pkg/finding"
)

// addFindings adds findings to a status, and their sentences.
func addFindings(s *client.Status, found finding.List) {
	for _, f := range found {
		f.Subject = s.Node
		s.Findings, s.Problems = append(s.Findings, f), append(s.Problems, f.Sentence())
	}
}

// findings returns what is wrong, given the rest of the status. Owner goroutine only.
func (d *Daemon) findings(s *client.Status) (out finding.List) {
	advise := func(remedy string) { out[len(out)-1].Remedy = remedy }
	if d.v1 != nil {
		out.Report(finding.Haresources, "", d.v1.m.Problems()...)
	}
	for _, e := range s.Fencing {
		if e.Status == fencing.Pending {
			out.Report(finding.FencingWaits, e.Target, fmt.Sprintf("fencing of %s (%s) waits: %s", e.Target, e.Action, e.Reason))
			advise("quorate why " + e.Target + " shows what can fence it")
		}
	}
	if d.view.DC == d.opts.Self {
		for _, id := range slices.Sorted(maps.Keys(d.refused)) {
			out.Put(finding.Finding{Level: finding.Degraded, Code: finding.Problem, Cause: finding.Unsupported, Object: id, Text: d.refused[id]})
		}
	}
	out.Report(finding.Conflict, "", d.conflicts()...)
	out = append(out, d.node.Findings()...)
	if len(s.ServedHere) > 0 {
		out.Report(finding.WithoutQuorum, s.Node, fmt.Sprintf("served without quorum on %s, until another node claims it: %s", s.Node, strings.Join(s.ServedHere, ", ")))
	}
	if len(s.ServedElsewhere) > 0 {
		out.Report(finding.WithoutQuorum, "", "another machine answers for what is served without quorum: "+strings.Join(s.ServedElsewhere, ", "))
	}
	out.Report(finding.NoReset, s.Node, d.resetProblems()...)
	for _, rsc := range slices.Sorted(maps.Keys(d.cutShort)) {
		out.Report(finding.StopCutShort, rsc, d.cutShort[rsc])
	}
	for _, e := range s.Electorate {
		if e.Cause == agree.CauseOtherVoters {
			out.Report(finding.HaCfDiffers, e.Name, e.Why)
		} else if e.Why != "" {
			out.Report(finding.NotCounted, e.Name, e.Why)
		}
	}
	out = append(out, d.foreignConfigs(s.Peers)...)
	if text := d.electorate.Disk().Sentence(); text != "" {
		out.Report(finding.DiskFull, s.Node, s.Node+": "+text)
	}
	if d.electorate.Writing() > stallBound && !d.electorate.Disk().Blocked {
		out.Report(finding.DiskStalled, s.Node, "the disk of the state directory of "+s.Node+" does not complete writes: resources keep running, but changes wait while a quorum needs that disk")
		advise("see dmesg on " + s.Node + ", and check its storage")
	}
	for _, p := range s.Peers {
		if p.Outdated && s.View.Cause != agree.CauseOlderVersion {
			out.Report(finding.OlderVersion, p.Name, agree.Outdated(p.Name))
		}
		if p.Unfit {
			out.Report(finding.DiskFull, p.Name, p.Name+" says that the file system of its state directory is full: it takes no changes, and is the DC only if no other member can be; crm_mon there tells more")
			advise("free some space on " + p.Name)
		}
	}
	if s.Lease.Exclusion != guaranteed {
		out.Report(finding.Exclusion, s.Node, "exclusion "+s.Lease.Exclusion)
	}
	return out
}

// foreignConfigs returns a finding for each peer whose ha.cf means something
// else than the one here.
func (d *Daemon) foreignConfigs(peers []ccm.PeerStatus) (out finding.List) {
	own := fmt.Sprintf("%016x", digestNumber(d.info.conf))
	for _, p := range peers {
		if p.ConfigDigest != "" && p.ConfigDigest != own {
			out.Report(finding.HaCfDiffers, p.Name, fmt.Sprintf("ha.cf of %s differs from the one here in more than its own links: make the files equal and restart the node whose file is wrong", p.Name))
		}
	}
	return out
}

// warnOfForeignConfigs says it once a peer.
func (d *Daemon) warnOfForeignConfigs() {
	for _, f := range d.foreignConfigs(d.cluster.Peers()) {
		if d.sayOnce(f.Text) {
			d.log.Warn(f.Text)
		}
	}
}
