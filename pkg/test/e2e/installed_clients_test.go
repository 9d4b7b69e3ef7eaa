package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// unpackPackages puts the files of both packages in the place of Pacemaker's and Corosync's.
// crmsh 4 reaches even its own node by ssh, which a lab lacks.
const unpackPackages = `mkdir /run/usr /run/usr.work; mount -t overlay -o lowerdir=/usr,upperdir=/run/usr,workdir=/run/usr.work overlay /usr
rm -rf /usr/share/pacemaker /etc/corosync
ln -sf /lab/bin/quorate /var/lib/core/bin/quorate
cp -a --remove-destination /var/lib/core/. /var/lib/compat/. /usr
mkdir -p /var/log/crmsh /var/cache/crm /etc/ha.d/resource.d; install /dev/null /etc/ha.d/resource.d/IPaddr2
printf '#!/bin/bash\nexec sh -c "${@: -1}"\n' | install /dev/stdin /usr/bin/ssh
systemctl daemon-reload`

// TestPcsAndCrmshAsInstalled has both clients work under systemd with the files of quorate-compat.
func TestPcsAndCrmshAsInstalled(t *testing.T) {
	needs(t, "/usr/sbin/crm", "/usr/sbin/pcs", "/usr/lib/ocf/resource.d/heartbeat/IPaddr2")
	if os.Getuid() != 0 || os.Getenv("QUORATE_LAB_USERNS") != "" {
		t.Skip("SKIPPED: systemd needs root")
	}
	t.Parallel()
	c := newTableCluster(t, quickStop, nil)
	disk := filepath.Join(c.nodes[holder].Dir(), "disk/var/lib")
	stage := exec.Command("pkg/sys/packaging/stage.sh", program(t)["/lab/bin/quorate"], "/usr", disk+"/core", disk+"/compat")
	stage.Dir = "../../.."
	if out, err := stage.CombinedOutput(); err != nil {
		t.Fatalf("stage.sh: %v\n%s", err, out)
	}
	prints := func(script, want string) {
		t.Helper()
		if got := c.besideSystemd("export HOME=/root PATH=/usr/sbin:/usr/bin\n" + script); !strings.Contains(got, want) {
			t.Fatalf("%s: want %q in\n%s", script, want, got)
		}
	}
	c.besideSystemd(unpackPackages)

	prints("pcs resource create vip IPaddr2 ip="+floating.String()+" cidr_netmask=24; cibadmin -Q -o resources", `provider="heartbeat"`)
	prints("pcs constraint location vip prefers "+bystander+"=50; pcs config", "Corosync Nodes:")
	c.owned(floating, holder)
	prints("crm resource restart vip; crm configure verify; crm configure show", "primitive vip IPaddr2")
	prints("crm_resource --wait; crm_resource -W -r vip", "running on: "+holder)

	for _, client := range []string{"crm", "pcs"} {
		prints(client+" cluster stop; systemctl show --value -p ActiveState quorate", "inactive")
		c.ownedByOther(floating, holder)
		prints(client+" cluster start; systemctl is-active quorate", "active")
		c.formed(directors...)
	}
	c.underSystemd(bystander, "systemctl stop quorate")
	prints("! pcs cluster stop 2>&1", "loss of the quorum")
}
