package agents

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/test/seedrow"
)

// An NFS server whose state moves with a disk.
func TestNFSServer(t *testing.T) {
	seedrow.Shows(t, "002-007")
	ownMounts(t)
	root := t.TempDir()
	old := []string{nfsThreads, nfsInfo, systemdRun}
	scripts := nfsScripts
	nfsThreads, nfsInfo, systemdRun, nfsScripts = root+"/threads", root+"/lib", root+"/none", nil
	defer func() { nfsThreads, nfsInfo, systemdRun, nfsScripts = old[0], old[1], old[2], scripts }()
	dir := standIn(t, "the kernel has no NFS server", map[string]string{
		"exportfs": `echo exportfs "$@" >>$STATE/log`, "rpc.mountd": `echo rpc.mountd "$@" >>$STATE/log`,
		"rpc.nfsd":  `echo rpc.nfsd "$@" >>$STATE/log; for n; do :; done; echo $n >` + nfsThreads,
		"sm-notify": `echo sm-notify "$@" >>$STATE/log`,
		"nfs":       `[ $1 = status ] && exit 1; echo script "$@" >>$STATE/log; case $1 in start) echo 4 >` + nfsThreads + `;; stop) echo 0 >` + nfsThreads + `;; esac`,
	})
	shared := root + "/shared"
	p := map[string]string{"nfs_shared_infodir": shared, "nfs_ip": "10.0.0.1,10.0.0.2"}
	life(t, "nfsserver", p, wholeLife...)
	life(t, "nfsserver", p, step{"start", 0})
	must(t, os.WriteFile(nfsInfo+"/sm/client", nil, 0o600))
	if _, err := os.Stat(shared + "/sm/client"); err != nil {
		t.Errorf("what the server remembers is not on the disk that moves: %v", err)
	}
	if host, _ := os.Hostname(); strings.TrimSpace(read(shared+"/scope")) != host {
		t.Errorf("the server's name on the disk is %q, want %q", read(shared+"/scope"), host)
	}
	life(t, "nfsserver", p, step{"stop", 0})
	if list, err := filepath.Glob(nfsInfo + "/*"); err != nil || len(list) > 0 {
		t.Errorf("%s holds %v after the stop", nfsInfo, list)
	}
	want := "exportfs -r\nrpc.nfsd 8\nrpc.mountd\nsm-notify -f -v 10.0.0.1\nsm-notify -f -v 10.0.0.2\nrpc.nfsd 0\nexportfs -au\n"
	if got := read(dir + "/state/log"); got != want+want {
		t.Errorf("log:\n%s", got)
	}
	must(t, os.WriteFile(nfsThreads, []byte("8\n"), 0o600)) // started by hand
	life(t, "nfsserver", p, step{"start", 0})
	if !exists(nfsInfo + "/sm/client") {
		t.Error("a server was adopted without the clients' records")
	}
	must(t, unix.Mount("cover", shared, "tmpfs", 0, "")) // the path leads elsewhere
	life(t, "nfsserver", p, step{"stop", 0})
	must(t, unix.Unmount(shared, 0))
	if exists(nfsInfo + "/sm/client") {
		t.Error("the stop has left its bind mount")
	}
	must(t, os.Remove(dir+"/state/log"))
	p = map[string]string{"nfs_init_script": dir + "/nfs", "nfs_no_notify": "true"}
	life(t, "nfsserver", p, wholeLife...)
	if got := strings.ReplaceAll(read(dir+"/state/log"), "\n", " "); got != "script start script stop " {
		t.Errorf("log: %s", got)
	}
}

// ganesha makes the init script of a real NFS server that needs no kernel module, and
// the directory that it serves; "" where it is not installed.
func ganesha(t *testing.T) (script, pidFile string) {
	t.Helper()
	if _, err := exec.LookPath("ganesha.nfsd"); err != nil {
		return "", ""
	}
	d := t.TempDir()
	must(t, os.Mkdir(d+"/export", 0o755))
	must(t, os.WriteFile(d+"/conf", []byte(`NFS_CORE_PARAM { Protocols = 4; NFS_Port = 20049; Enable_NLM = false; Enable_RQUOTA = false; }
NFSv4 { Graceless = true; RecoveryRoot = "`+d+`/recovery"; Only_Numeric_Owners = true; }
EXPORT { Export_Id = 1; Path = "`+d+`/export"; Pseudo = "/export"; Protocols = 4; Transports = TCP; Access_Type = RW; SecType = sys; FSAL { Name = VFS; } }
`), 0o644))
	must(t, os.WriteFile(d+"/nfs", []byte(`#!/bin/sh
runs() { [ -s `+d+`/pid ] && kill -0 $(cat `+d+`/pid) 2>/dev/null; }
case $1 in
start) runs || ganesha.nfsd -f `+d+`/conf -L `+d+`/log -p `+d+`/pid ;;
stop) runs || exit 0; kill $(cat `+d+`/pid); while runs; do sleep 0.05; done ;;
status) runs || exit 3 ;;
*) exit 2 ;;
esac
`), 0o755))
	t.Cleanup(func() { _ = exec.Command(d+"/nfs", "stop").Run() })
	return d + "/nfs", d + "/pid"
}

// TestNFSServerOfItsOwn: a real server that is no part of the kernel.
func TestNFSServerOfItsOwn(t *testing.T) {
	script, pidFile := ganesha(t)
	if script == "" {
		t.Skip("SKIPPED: ganesha.nfsd is not installed (apt-get install nfs-ganesha nfs-ganesha-vfs)")
	}
	p := map[string]string{"nfs_init_script": script, "nfs_no_notify": "true"}
	life(t, "nfsserver", p, step{"monitor", 7}, step{"start", 0}, step{"start", 0}, step{"monitor", 0})
	wait(t, "a client reaches it", func() bool {
		c, err := net.Dial("tcp", "127.0.0.1:20049")
		if err == nil {
			_ = c.Close()
		}
		return err == nil
	})
	pid, err := pidOf(pidFile)
	must(t, err)
	must(t, unix.Kill(pid, unix.SIGKILL))
	wait(t, "its death is noticed", func() bool { rc, _ := call(t, "nfsserver", "monitor", p); return rc == 7 })
	life(t, "nfsserver", p, step{"start", 0}, step{"stop", 0}, step{"stop", 0}, step{"monitor", 7})
}
