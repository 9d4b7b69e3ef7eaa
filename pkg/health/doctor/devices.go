package doctor

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/health"
	"github.com/quorate/quorate/pkg/sys/echo"
)

// fenceDevices pings the devices that have failed on this node. Agents such as fence_ipmilan
// use the same words for a device that is out of reach and for a wrong password.
func (in inspector) fenceDevices(ctx context.Context, res *pengine.Result) {
	const attempts, patience = 3, 500 * time.Millisecond
	var failed [][2]string // device and address
	failures := health.Failures(res)
	for _, instances := range health.Primitives(res) {
		id, address := instances[0].XMLID(), health.DeviceAddress(instances[0], res.FindNode(in.Name))
		if address != "" && (in.failedTest(id) || slices.ContainsFunc(failures[id], func(f health.Failure) bool { return f.Node == in.Name })) {
			failed = append(failed, [2]string{id, address})
		}
	}
	ctx, cancel := context.WithTimeout(ctx, (attempts+1)*patience) // also for a name server that does not answer
	defer cancel()
	errs := make([]error, len(failed))
	var wg sync.WaitGroup
	for i, device := range failed {
		wg.Go(func() { errs[i] = echo.Ask(ctx, device[1], attempts, patience) })
	}
	wg.Wait()
	for i, device := range failed {
		what := "answers no ping either"
		if dns := (*net.DNSError)(nil); errors.As(errs[i], &dns) {
			what = "cannot be resolved"
		}
		if errs[i] != nil {
			in.Findings.Add(finding.FenceUnreachable, device[0], in.Name, device[1], what)
		}
	}
}

func (in inspector) failedTest(device string) bool {
	return in.Status != nil && in.Status.Observed != nil &&
		slices.ContainsFunc(in.Status.Observed.FenceTests, func(t client.FenceTest) bool { return t.Device == device && t.Error != "" && !t.NotListed })
}
