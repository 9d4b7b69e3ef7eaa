package probe

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"
)

// serverEnv makes the test program the server of the benchmark: what it uses is not
// part of the checks.
const serverEnv = "QUORATE_CHECK_TEST_SERVER"

func TestMain(m *testing.M) {
	if os.Getenv(serverEnv) == "" {
		os.Exit(m.Run())
	}
	l, err := net.Listen("tcp4", "0.0.0.0:0")
	if err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	fmt.Println(l.Addr().(*net.TCPAddr).Port)
	fmt.Println(http.Serve(l, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "Test Page") })))
}

// BenchmarkPool runs 10,000 checks of as many servers every 6 s, and reports the
// processor time of this process, the kernel's share included.
func BenchmarkPool(b *testing.B) {
	const servers, every = 10000, 6 * time.Second
	for _, kind := range []Kind{Connect, "http"} {
		b.Run(string(kind), func(b *testing.B) {
			c := exec.Command("/proc/self/exe")
			c.Env = append(os.Environ(), serverEnv+"=1")
			out, err := c.StdoutPipe()
			if err != nil {
				b.Fatal(err)
			}
			if err := c.Start(); err != nil {
				b.Fatal(err)
			}
			defer func() { _ = c.Process.Kill(); _ = c.Wait() }()
			line, _, err := bufio.NewReader(out).ReadLine()
			if err != nil {
				b.Fatal(err)
			}
			var port uint16
			if _, err := fmt.Sscan(string(line), &port); err != nil {
				b.Fatal(err)
			}
			results := make(chan Result[int], 256)
			p := NewPool(4096, results)
			ctx, cancel := context.WithCancel(b.Context())
			done := make(chan struct{})
			go func() { defer close(done); p.Run(ctx) }()
			jobs := make([]Job[int], servers)
			for i := range jobs {
				spec := Spec{Kind: kind, Addr: netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 1, byte(i / 250), byte(1 + i%250)}), port), Timeout: 5 * time.Second}
				if kind != Connect {
					spec.Request, spec.Receive = "/index.html", "Test Page"
				}
				f, err := New(spec)
				if err != nil {
					b.Fatal(err)
				}
				jobs[i] = Job[int]{Key: i, Every: every, Do: f}
			}
			p.Set(ctx, jobs)
			failed := 0
			round := func() {
				for range servers {
					if r := <-results; r.Err != nil {
						if failed++; failed == 1 {
							b.Log(r.Err)
						}
					}
				}
			}
			round() // the first is at once
			before, begin, rounds := usage(), time.Now(), 0.0
			for b.Loop() {
				round()
				rounds++
			}
			cpu := float64(usage() - before)
			b.ReportMetric(cpu/rounds/servers/float64(time.Microsecond), "cpu-µs/check")
			b.ReportMetric(cpu/rounds/float64(every), "cores")
			b.ReportMetric(time.Since(begin).Seconds()/rounds, "s/round")
			b.ReportMetric(float64(failed), "failed")
			cancel()
			for {
				select {
				case <-results:
					continue
				case <-done:
				}
				return
			}
		})
	}
}

func usage() time.Duration {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u)
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
