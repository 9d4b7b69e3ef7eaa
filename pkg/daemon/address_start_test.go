package daemon

import (
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/lrm/lrmcore"
)

func TestAddressIsRenewedWhileItsStartLasts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAddresses(nil, agree.Timing{}, slog.New(slog.DiscardHandler))
		start := lrmcore.Op{Resource: "ip", Class: "ocf", Provider: "heartbeat", Type: "IPaddr2", Name: "start", Params: map[string]string{"ip": "192.0.2.77"}}
		a.watchStart(&start)
		if <-a.wake; !a.any.Load() {
			t.Error("it is not renewed")
		}
		a.after(lrmcore.Result{Op: start, Status: lrmcore.Done, RC: lrmcore.ErrGeneric})
		if time.Sleep(4 * startPoll); a.any.Load() {
			t.Error("it is renewed after its start has failed")
		}
	})
}
