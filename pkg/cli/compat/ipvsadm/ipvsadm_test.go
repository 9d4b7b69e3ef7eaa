package ipvsadm

import (
	"bytes"
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/cli"
)

// session runs commands one after another in a network namespace of its own, and
// returns what a terminal would show. Lines with "<" give the rest as input.
func session(t *testing.T, commands string) string {
	t.Helper()
	done := make(chan string, 1)
	go func() {
		runtime.LockOSThread() // never unlocked: the thread ends with the goroutine
		if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
			done <- "SKIPPED: no network namespace: " + err.Error()
			return
		}
		if lo, err := netlink.LinkByName("lo"); err != nil || netlink.LinkSetUp(lo) != nil {
			done <- "no interface lo" // IPVS takes no real servers without one
			return
		}
		var out strings.Builder
		for line := range strings.Lines(commands) {
			args, input, _ := strings.Cut(strings.TrimSpace(line), "<")
			var stdout, stderr bytes.Buffer
			rc := Run(&cli.Env{Stdin: strings.NewReader(strings.ReplaceAll(input, ";", "\n")), Stdout: &stdout, Stderr: &stderr}, strings.Fields(args))
			fmt.Fprintf(&out, "$ %s\n%s", strings.TrimSpace(args), stdout.String())
			for e := range strings.Lines(stderr.String()) {
				if !strings.HasPrefix(e, "ipvsadm: services are carried out by nftables: ") { // with IPVS it is not there
					out.WriteString(e)
				}
			}
			if rc != 0 {
				fmt.Fprintf(&out, "= %d\n", rc)
			}
		}
		done <- strings.Replace(out.String(), "IP Virtual Server version 1.2.1 (size=4096)", "IP Virtual Server by nftables", -1)
	}()
	got := <-done
	if strings.HasPrefix(got, "SKIPPED") {
		t.Skip(got)
	}
	return got
}

// The texts and codes are the same by IPVS and by nftables, and the known tool's.
func TestSession(t *testing.T) {
	got := session(t, `-C
-A -t 10.0.0.1:http -s rr
-A -t 10.0.0.1:80 -s wrr
-a -t 10.0.0.1:80 -r 10.1.0.2:80 -m -w 1
-a -t 10.0.0.1:80 -r 10.1.0.3:8080 -m -w3
-a -t 10.0.0.1:80 -r 10.1.0.2 -m
-a -t 10.0.0.7:80 -r 10.1.0.2 -m
-e -t 10.0.0.1:80 -r 10.1.0.2 -m -w 0
-e -t 10.0.0.1:80 -r 10.1.0.9 -m
-d -t 10.0.0.1:80 -r 10.1.0.9
-D -t 10.0.0.7:80
-Z -t 10.0.0.7:80
-Z
-Ln
-L -n -t 10.0.0.1:80 --stats
-L -n -t 10.0.0.7:80
-S -n
-d -t 10.0.0.1:80 -r 10.1.0.2
-R <-A -u 10.0.0.1:53 -s rr;-A -u 10.0.0.1:53 -s rr; ;-D -t 10.9.9.9:1;# a comment;ipvsadm -a -u 10.0.0.1:53 -r 10.1.0.2 -m
-L -n -c
-S -n
-R <-A -u 10.0.0.2:53 -s rr;-a --nonsense;-A -u 10.0.0.3:53 -s rr
-C
-S`)
	want := `$ -C
$ -A -t 10.0.0.1:http -s rr
$ -A -t 10.0.0.1:80 -s wrr
Service already exists
= 255
$ -a -t 10.0.0.1:80 -r 10.1.0.2:80 -m -w 1
$ -a -t 10.0.0.1:80 -r 10.1.0.3:8080 -m -w3
$ -a -t 10.0.0.1:80 -r 10.1.0.2 -m
Destination already exists
= 255
$ -a -t 10.0.0.7:80 -r 10.1.0.2 -m
Service not defined
= 255
$ -e -t 10.0.0.1:80 -r 10.1.0.2 -m -w 0
$ -e -t 10.0.0.1:80 -r 10.1.0.9 -m
No such destination
= 255
$ -d -t 10.0.0.1:80 -r 10.1.0.9
No such destination
= 255
$ -D -t 10.0.0.7:80
No such service
= 255
$ -Z -t 10.0.0.7:80
No such service
= 255
$ -Z
$ -Ln
IP Virtual Server by nftables
Prot LocalAddress:Port Scheduler Flags
  -> RemoteAddress:Port           Forward Weight ActiveConn InActConn
TCP  10.0.0.1:80 rr
  -> 10.1.0.2:80                  Masq    0      0          0         
  -> 10.1.0.3:8080                Masq    3      0          0         
$ -L -n -t 10.0.0.1:80 --stats
Prot LocalAddress:Port               Conns   InPkts  OutPkts  InBytes OutBytes
  -> RemoteAddress:Port
TCP  10.0.0.1:80                         0        0        0        0        0
  -> 10.1.0.2:80                         0        0        0        0        0
  -> 10.1.0.3:8080                       0        0        0        0        0
$ -L -n -t 10.0.0.7:80
No such service
= 1
$ -S -n
-A -t 10.0.0.1:80 -s rr
-a -t 10.0.0.1:80 -r 10.1.0.2:80 -m -w 0
-a -t 10.0.0.1:80 -r 10.1.0.3:8080 -m -w 3
$ -d -t 10.0.0.1:80 -r 10.1.0.2
$ -R
Service already exists
No such service
= 255
$ -L -n -c
IPVS connection entries
pro expire state       source             virtual            destination
$ -S -n
-A -t 10.0.0.1:80 -s rr
-a -t 10.0.0.1:80 -r 10.1.0.3:8080 -m -w 3
-A -u 10.0.0.1:53 -s rr
-a -u 10.0.0.1:53 -r 10.1.0.2:53 -m -w 1
$ -R
line 2: -a --nonsense: --nonsense: unknown option
= 255
$ -C
$ -S
`
	if got != want {
		t.Errorf("got\n%s", got)
	}
}

func TestRefusals(t *testing.T) {
	for args, want := range map[string]string{
		"-L extra":                              "unexpected argument extra\n= 2\n",
		"-A -D":                                 "invalid option `-D'\n= 2\n",
		"-C -n":                                 "Illegal 'numeric' option with the 'flush' command\n= 2\n",
		"-A -t 10.0.0.1:80 -s rr -s wrr":        "multiple 'scheduler' options specified\n= 2\n",
		"-A":                                    "You need to supply the 'service-address' option for the 'add-service' command\n= 2\n",
		"-a -t 10.0.0.1:80":                     "You need to supply the 'real-server' option for the 'add-server' command\n= 2\n",
		"-A -t 10.0.0.1:80 -o":                  "One-Packet Scheduling is only for UDP virtual services\n= 2\n",
		"-A -t 10.0.0.1:80 -b sh-port":          "incompatible scheduler flag `sh-port'\n= 2\n",
		"-A -t 10.0.0.1:80 -s":                  "-s: missing argument\n= 255\n",
		"-L -n -c -t 10.0.0.1:80":               "The option 'service-address' conflicts with the 'connection' option in the 'list' command\n= 2\n",
		"--set 1 2":                             "--set option requires 3 timeout values\n= 2\n",
		"--start-daemon other":                  "illegal start-daemon parameter specified\n= 2\n",
		"--start-daemon master --syncid 300":    "illegal syncid specified\n= 2\n",
		"-a -t 10.0.0.1:80 -r 10.0.0.1:99999":   "illegal real server address[:port] specified\n= 2\n",
		"-a -t 10.0.0.1:80 -r 10.0.0.1 -x many": "illegal u_threshold specified\n= 2\n",
	} {
		if got := session(t, args); got != "$ "+args+"\n"+want {
			t.Errorf("%s", got)
		}
	}
}

// /proc/self shows the namespaces of the first thread, which cannot end, so no test may run on it.
func init() { runtime.LockOSThread() }
