package sim

import (
	"github.com/quorate/quorate/pkg/internal/claim"
	"github.com/quorate/quorate/pkg/internal/exclusion"
)

// No scenario has an address that is served without quorum, so there is no service network.
func (d *daemon) Listen([]exclusion.Front)      {}
func (d *daemon) Claim(string, claim.Send, int) {}
func (d *daemon) Renew()                        {}
