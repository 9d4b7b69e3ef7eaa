package health

import (
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
)

// leftAloneBy names the outermost resource that makes a primitive unmanaged. Only there can that be ended.
func leftAloneBy(primitive pengine.Resource) string {
	id := primitive.XMLID()
	for r := primitive.Parent(); r.OK(); r = r.Parent() {
		maintenance, _ := cib.ParseBool(r.Meta()["maintenance"])
		if managed, err := cib.ParseBool(r.Meta()["is-managed"]); maintenance || err == nil && !managed {
			id = r.XMLID()
		}
	}
	return id
}
