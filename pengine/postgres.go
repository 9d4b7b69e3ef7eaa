package pengine

import (
	"encoding/json"
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/register"
)

// databaseRecord is what the scheduler needs of the record of a PostgreSQL database.
type databaseRecord struct {
	Primary  string   `json:"primary"`
	Standbys []string `json:"standbys"`
	Wanted   string   `json:"wanted"`
}

func (r *resource) isPostgres() bool { return r.provider == "quorate" && r.typ == "postgres" }

// recordOf returns the record of an instance of ocf:quorate:postgres, and whether it has one.
func (s *scheduler) recordOf(r *resource) (record databaseRecord, exists bool) {
	if !r.isPostgres() {
		return record, false
	}
	stored := register.Of(s.root, cib.BaseID(r.id))
	_ = json.Unmarshal([]byte(stored.Value), &record) // one that cannot be read names no node
	return record, stored.Revision != 0
}

// databaseRefusal says why no preference can promote an instance of ocf:quorate:postgres, or returns "".
// Its score may be older than the record, or be left from a server that has stopped since.
func (s *scheduler) databaseRefusal(r *resource, n *node) string {
	if !r.isPostgres() {
		return ""
	}
	record, exists := s.recordOf(r)
	score, scored := s.promotionScore(r, n)
	switch {
	case exists && n.uname != record.Primary && !slices.Contains(record.Standbys, n.uname):
		return "it is not a synchronous standby, and may lack commits"
	case exists && !r.keepsRunningOn(n):
		return "its server has yet to start"
	case score < 0 || !scored && r.role != rolePromoted:
		return "its server is not ready to be promoted"
	}
	return ""
}

// effectiveScore is the promotion score of an instance, to which preferences are added.
func (s *scheduler) effectiveScore(r *resource, n *node) Score {
	score, scored := s.promotionScore(r, n)
	switch {
	case s.databaseRefusal(r, n) != "":
		return -Infinity
	case !scored && !r.isPostgres():
		return -1
	}
	return score
}

// preferSwitchover lets the target of a switchover win over any stickiness, but not over a move of the role.
func (s *scheduler) preferSwitchover(clone *resource) {
	for i, c := range clone.children {
		record, _ := s.recordOf(c)
		if n := c.nextNode(); n != nil && n.uname == record.Wanted && c.sortIndex >= 0 &&
			!slices.ContainsFunc(clone.children, func(other *resource) bool { return other.priority > c.priority }) {
			clone.children = slices.Insert(slices.Delete(clone.children, i, i+1), 0, c)
			return
		}
	}
}

// IsPostgres reports whether the agent is ocf:quorate:postgres.
func (r Resource) IsPostgres() bool { return r.r.isPostgres() }

// PromotionRefusal says why the server of such a primitive on a node could not be promoted, or returns "".
func (r *Result) PromotionRefusal(primitive, node string) string {
	for _, c := range r.s.all {
		if n := c.nextNode(); c.isPostgres() && cib.BaseID(c.id) == primitive && n != nil && n.uname == node {
			return r.s.databaseRefusal(c, n)
		}
	}
	return "no server runs there"
}
