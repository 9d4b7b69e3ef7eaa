package e2e

import (
	"strings"
	"testing"
)

const (
	oldKey = "1 sha1 ca0e08148801f55794b23461eb4106db\n"
	newKey = "2 aes-gcm another-secret-of-the-cluster\n"
)

func (c *cluster) reloadKeys(name, text string) result {
	c.write(name, "/etc/ha.d/authkeys", text, 0o600)
	return c.run(name, "quorate", "reload")
}

// The second node sends with a key that the third lacks, so only one of the two can be a member.
func TestKeyChangeBesideARunningNonMember(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	between, early, late := directors[0], directors[1], directors[2]
	c.write(between, "/etc/ha.d/authkeys", "auth 1\n"+oldKey+newKey, 0o600)
	c.write(early, "/etc/ha.d/authkeys", "auth 2\n"+oldKey+newKey, 0o600)
	c.start(between, early)
	c.formed(between, early)
	c.start(late)
	c.says(between, []string{"cl_status", "nodestatus", late}, "active")
	if r := c.reloadKeys(between, "auth 2\n"+oldKey+newKey); r.code == 0 || !strings.Contains(r.err, late) {
		t.Errorf("want a refusal that names %s: %v", late, r)
	}
	if r := c.reloadKeys(between, "auth 1\n"+oldKey+newKey+"3 sha256 one-more-secret-of-the-cluster\n"); r.code != 0 {
		t.Errorf("a further key is refused: %v", r)
	}
	c.until("the repair is accepted", func() (bool, string) {
		r := c.reloadKeys(early, "auth 1\n"+oldKey+newKey)
		return r.code == 0, r.String()
	})
	c.formed(directors...)
}

// With the third node down, neither of the two has quorum until the key is repaired.
func TestKeyRepairWithoutQuorum(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	right, wrong := directors[0], directors[1]
	c.write(wrong, "/etc/ha.d/authkeys", "auth 2\n"+oldKey+newKey, 0o600)
	c.start(right, wrong)
	c.says(wrong, []string{"cl_status", "nodestatus", right}, "active")
	if r := c.reloadKeys(wrong, "auth 1\n"+oldKey); r.code != 0 {
		t.Fatalf("the repair is refused: %v", r)
	}
	c.formed(right, wrong)
}
