package director

import (
	"context"
	"time"

	"github.com/quorate/quorate/pkg/lvs/ipvs"
)

// firewallEvery is how often nftables is asked whether any rule has changed.
const firewallEvery = 250 * time.Millisecond

// firewallNews tells of changes of the firewall, whose reload deletes a table in nftables.
// It polls one number: a subscription would make the kernel describe every changed rule.
func firewallNews(ctx context.Context, kernel ipvs.Backend) <-chan struct{} {
	n, ok := kernel.(*ipvs.NFT)
	if !ok {
		return nil
	}
	news := make(chan struct{})
	go func() {
		tick := time.NewTicker(firewallEvery)
		defer tick.Stop()
		for seen, _ := n.Generation(); ; {
			var tell chan struct{}
			now, err := n.Generation()
			if err == nil && now != seen {
				tell = news
			}
			select {
			case <-ctx.Done():
				return
			case tell <- struct{}{}:
				seen = now
				<-tick.C
			case <-tick.C:
			}
		}
	}()
	return news
}
