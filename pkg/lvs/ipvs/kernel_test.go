package ipvs

import (
	"context"
	"errors"
	"net/netip"
	"reflect"
	"strings"
	"testing"
	"time"
)

// needIPVS skips where the kernel has none. "make lab-vm" runs these tests in a machine
// that has.
func needIPVS(t *testing.T) {
	t.Helper()
	if err := Available(); err != nil {
		t.Skipf("SKIPPED: %v", err)
	}
}

// Everything a table can say goes into the kernel and comes back.
func TestKernelTable(t *testing.T) {
	needIPVS(t)
	ns, ctx := newNS(t), context.Background()
	table, err := ParseRules(full)
	if err != nil {
		t.Fatal(err)
	}
	var k Kernel
	in(t, ns, func() error {
		other := Change{Do: AddService, Service: Service{Protocol: TCP, Addr: netip.MustParseAddrPort("10.9.9.9:80"), Scheduler: "rr"}}
		if err := k.Change(ctx, other); err != nil {
			return err
		}
		for range 2 {
			if err := k.Apply(ctx, table); err != nil {
				return err
			}
		}
		have, err := k.Read(ctx)
		if err != nil {
			return err
		}
		if left := Diff(have, table, table.keys()); len(left) > 0 || len(have) != len(table)+1 {
			t.Errorf("the kernel lacks %v of\n%s", left, have.Rules())
		}
		if k.Repairs() != 0 {
			t.Errorf("%d repairs of what nobody changed", k.Repairs())
		}
		// Somebody else takes a real server away, as alerts of monitors do.
		if err := k.Change(ctx, Change{DeleteDestination, table[0], table[0].Destinations[0]}); err != nil {
			return err
		}
		table = table[:3]
		for range 2 {
			if err := k.Apply(ctx, table); err != nil {
				return err
			}
		}
		if have, err = k.Read(ctx); err != nil {
			return err
		}
		if left := Diff(have, table, nil); len(left) > 0 || len(have) != 4 || k.Repairs() != 1 {
			t.Errorf("%d repairs, the kernel lacks %v of\n%s", k.Repairs(), left, have.Rules())
		}
		if err := k.Apply(ctx, nil); err != nil {
			return err
		}
		if have, err = k.Read(ctx); err != nil || len(have) != 1 || have[0].Key() != other.Service.Key() {
			t.Errorf("the service of somebody else: %v %v", have, err)
		}
		if err := k.Zero(ctx, nil); err != nil {
			return err
		}
		return k.Flush(ctx)
	})
}

func TestKernelErrors(t *testing.T) {
	needIPVS(t)
	ns, ctx := newNS(t), context.Background()
	s := Service{Protocol: TCP, Addr: netip.MustParseAddrPort("10.0.0.1:80"), Scheduler: "rr"}
	none := s
	none.Addr = netip.MustParseAddrPort("10.0.0.2:80")
	strange := none
	strange.Scheduler = "twos"
	d := dest("10.0.0.3:80", Masq, 1)
	in(t, ns, func() error {
		var k Kernel
		for i, c := range []struct {
			Change
			want error
		}{{Change{AddService, s, d}, nil}, {Change{AddService, s, d}, ErrServiceExists}, {Change{AddService, strange, d}, ErrNoScheduler},
			{Change{EditService, none, d}, ErrNoService}, {Change{DeleteService, none, d}, ErrNoService}, {Change{AddDestination, none, d}, ErrNoService},
			{Change{AddDestination, s, d}, nil}, {Change{AddDestination, s, d}, ErrDestinationExists}, {Change{EditDestination, s, dest("10.0.0.4:80", Masq, 1)}, ErrNoDestination},
			{Change{DeleteDestination, s, dest("10.0.0.4:80", Masq, 1)}, ErrNoDestination}} {
			if err := k.Change(ctx, c.Change); !errors.Is(err, c.want) {
				t.Errorf("%d: %s: %v, want %v", i, c.Change, err, c.want)
			}
		}
		if err := k.Zero(ctx, &none); !errors.Is(err, ErrNoService) {
			t.Error(err)
		}
		// What one service lacks keeps no other away.
		err := k.Apply(ctx, Table{strange, {Protocol: UDP, Addr: s.Addr, Scheduler: "rr"}})
		have, _ := k.Read(ctx)
		if !errors.Is(err, ErrNoScheduler) || !strings.Contains(have.Rules(), "-A -u 10.0.0.1:80") {
			t.Errorf("%v, the kernel has\n%s", err, have.Rules())
		}
		return nil
	})
}

func TestKernelSchedulers(t *testing.T) {
	needIPVS(t)
	ns := newNS(t)
	in(t, ns, func() error {
		var k Kernel
		for i, name := range Schedulers {
			s := Service{Protocol: TCP, Addr: netip.AddrPortFrom(netip.MustParseAddr("10.0.0.1"), uint16(80+i)), Scheduler: name}
			if err := k.Change(context.Background(), Change{Do: AddService, Service: s}); err != nil && name != "twos" { // not in Debian's kernels
				t.Error(err)
			}
		}
		return nil
	})
}

func TestKernelDaemonsAndTimeouts(t *testing.T) {
	needIPVS(t)
	w := newWorld(t) // with an interface to the client
	ctx := context.Background()
	in(t, w.director, func() error {
		var k Kernel
		master := SyncDaemon{Role: Master, Interface: "qlvs-c", SyncID: 7, MaxLen: 1200, Group: netip.MustParseAddr("224.0.0.99"), Port: 9999, TTL: 5}
		for _, d := range []SyncDaemon{master, {Role: Backup, Interface: "qlvs-c", SyncID: 3}} {
			if err := k.StartDaemon(ctx, d); err != nil {
				return err
			}
		}
		if err := k.StartDaemon(ctx, master); !errors.Is(err, ErrDaemonRuns) {
			t.Error(err)
		}
		got, err := k.Daemons(ctx)
		if err != nil || len(got) != 2 || got[0] != master || got[1].Role != Backup || got[1].Port != 8848 {
			t.Errorf("%+v %v", got, err)
		}
		for _, r := range []Role{Master, Backup} {
			if err := k.StopDaemon(ctx, r); err != nil {
				t.Error(err)
			}
		}
		if err := k.StopDaemon(ctx, Master); !errors.Is(err, ErrDaemonNotRun) {
			t.Error(err)
		}
		if err := k.SetTimeouts(ctx, Timeouts{TCP: 100, UDP: 7}); err != nil {
			return err
		}
		if got, err := k.Timeouts(ctx); err != nil || !reflect.DeepEqual(got, Timeouts{100, 120, 7}) {
			t.Errorf("%+v %v", got, err)
		}
		version, size, err := k.Info()
		t.Logf("IPVS %s, %d buckets", version, size)
		return err
	})
}

// Real connections through the kernel's IPVS, counted and listed.
func TestKernelDistributes(t *testing.T) {
	needIPVS(t)
	w := newWorld(t)
	w.server("s1", "10.88.1", 80)
	w.server("s2", "10.88.2", 8080)
	ctx := context.Background()
	var k Kernel
	s := Service{Protocol: TCP, Addr: netip.MustParseAddrPort("10.88.9.1:80"), Scheduler: "rr",
		Destinations: []Destination{dest("10.88.1.2:80", Masq, 1), dest("10.88.2.2:8080", Masq, 1)}}
	in(t, w.director, func() error { return k.Apply(ctx, Table{s}) })
	if got := w.ask(6, "http://10.88.9.1:80/"); got["s1 10.88.0.2"] != 3 || got["s2 10.88.0.2"] != 3 {
		t.Errorf("answers: %v", got)
	}
	in(t, w.director, func() error {
		// The kernel adds its counters up every two seconds.
		var have Table
		for end := time.Now().Add(30 * time.Second); ; {
			var err error
			if have, err = k.Read(ctx); err != nil {
				return err
			}
			if have[0].Stats.Conns == 6 || time.Now().After(end) {
				break
			}
			<-time.After(200 * time.Millisecond)
		}
		d := have[0].Destinations
		if have[0].Stats.Conns != 6 || have[0].Stats.InBytes == 0 || len(d) != 2 || d[0].Stats.Conns != 3 || d[0].Active+d[0].Inactive != 3 {
			t.Errorf("%+v", have)
		}
		list, err := k.Connections(ctx)
		if len(list) != 6 || list[0].Virtual != s.Addr || list[0].Client.Addr() != netip.MustParseAddr("10.88.0.2") {
			t.Errorf("%+v", list)
		}
		t.Log("\n" + have.Text() + PrintConnections(list, Names{}, false))
		return err
	})
}
