package operate

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/pkg/lvs"
	"github.com/quorate/quorate/pkg/lvs/ipvs"
)

// Deviations says where directors do something else than a service's definition asks for.
func Deviations(s lvs.Service, reports []lvs.Report) (out []string) {
	v, err := s.Compile()
	if err != nil {
		return nil
	}
	for _, r := range v.Reals {
		v.Service.Destinations = append(v.Service.Destinations, r.Destination)
	}
	var emulating []string
	for _, r := range lvs.Only(s.Name, reports) {
		switch {
		case len(r.Services) == 0:
		case r.Backend == "nftables":
			emulating = append(emulating, r.Node)
		case r.Services[0].Substitute != "":
			out = append(out, fmt.Sprintf("%s: scheduler %s is not in force: %s stands in while a server has weight 0", s.Name, v.Service.Scheduler, r.Services[0].Substitute))
		}
	}
	out = slices.Compact(out)
	if len(emulating) > 0 {
		for _, a := range (ipvs.Table{v.Service}).Approximations() {
			out = append(out, fmt.Sprintf("%s, by nftables on %s: %s", s.Name, strings.Join(emulating, ", "), a))
		}
	}
	return out
}
