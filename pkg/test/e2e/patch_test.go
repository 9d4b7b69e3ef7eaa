package e2e

import "testing"

// DRBD's fence handler changes the CIB this way, and tries again only after the exit code 103.
func TestVersionedPatch(t *testing.T) {
	t.Parallel()
	const node = "litsha21"
	c := newCluster(t).deadtime(noLossDeadtime)
	c.form()
	c.ok(node, "quorate", "fence", "disable")
	c.ok(node, "quorate", "resource", "add", "d", "ocf:quorate:Dummy")
	patch := func(id string) string {
		return `cd /run; cibadmin -Q >old; cp old new; CIB_file=new cibadmin -C -o constraints -X '<rsc_location id="` + id + `" rsc="d" node="litsha22" score="0"/>'; crm_diff -o old -n new >patch; `
	}
	const apply = "cibadmin --patch -x /run/patch"
	c.until("the patch is applied", func() (bool, string) {
		r := c.run(node, "sh", "-c", "attrd_updater -n mark -U $$; crm_resource --wait; "+patch("first")+apply)
		if r.code != 0 && r.code != 103 {
			t.Fatal(r)
		}
		return r.code == 0, r.String()
	})
	c.says(node, []string{"cibadmin", "-Q"}, `id="first"`)
	c.expectExit(node, 103, apply)

	c.sh(node, patch("second")+"attrd_updater -n mark -U later")
	c.says(node, []string{"cibadmin", "-Q"}, `value="later"`)
	c.until("the version has followed", func() (bool, string) {
		return c.run(node, "sh", "-c", `[ "$(cibadmin -Q | head -1)" != "$(head -1 /run/old)" ]`).code == 0, ""
	})
	c.expectExit(node, 103, apply)
}
