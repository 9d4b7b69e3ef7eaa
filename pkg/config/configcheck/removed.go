package configcheck

import (
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// hasRemovedAgent reports whether a resource or template names the agent that version 0.3.0 had around PAF.
func hasRemovedAgent(e *cib.Element) bool {
	return e.Get("class") == "ocf" && e.Get("provider") == "quorate" && e.Get("type") == "pgsqlms"
}

// RefuseRemovedAgent fails for a configuration of version 0.3.0 whose database this version would stop.
// The script preinst of the packages has the same text.
func RefuseRemovedAgent(root *cib.Element) (err error) {
	root.Path("configuration", "resources").Walk(func(e *cib.Element) bool {
		if hasRemovedAgent(e) {
			err = exitcode.Errorf(exitcode.Config, `%[1]s uses ocf:quorate:pgsqlms, which the new version does not have.
While its standbys replicate, give it PAF's own agent. That stops nothing:
  quorate crm_attribute -n maintenance-mode -v true
  quorate cibadmin -M -o resources -X '<primitive id="%[1]s" provider="heartbeat"/>'
  quorate crm_resource --refresh -r %[1]s
  quorate crm_attribute -n maintenance-mode -D
Then upgrade all nodes, and run: quorate postgres adopt %[1]s`, e.ID())
		}
		return err == nil
	})
	return err
}
