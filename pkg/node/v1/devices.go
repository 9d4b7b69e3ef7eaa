package v1

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/cib"
)

// Device is a stonith or stonith_host line of ha.cf: a plug-in of cluster-glue.
type Device struct {
	Type string
	// Host is the only node that may use it, "" for all.
	Host string
	// Params are its parameters by name, in order.
	Params [][2]string
}

// text identifies a device.
func (d *Device) text() string { return fmt.Sprint(d.Host, " ", d.Type, " ", d.Params) }

// devices makes the resources and constraints of the fence devices.
func (p *Plan) devices(list []Device) (resources, constraints []*cib.Element) {
	for i, d := range list {
		id := fmt.Sprintf("stonith_%d", i+1)
		set := cib.New("instance_attributes", "id", id+"-params")
		for _, nv := range d.Params {
			set = set.WithChild(cib.New("nvpair", "id", id+"-"+nv[0], "name", nv[0], "value", nv[1]))
		}
		resources = append(resources, cib.New("primitive", "id", id, "class", "stonith", "type", d.Type).WithChild(set))
		if d.Host == "" {
			continue
		}
		only := "rsc_location_" + id
		rule := cib.New("rule", "id", only+"-host", "score", "-INFINITY").WithChild(
			cib.New("expression", "id", only+"-expr", "attribute", "#uname", "operation", "ne", "value", strings.ToLower(d.Host)))
		constraints = append(constraints, cib.New("rsc_location", "id", only, "rsc", id).WithChild(rule))
	}
	return resources, constraints
}
