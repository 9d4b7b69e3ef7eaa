package script

import (
	"cmp"
	"fmt"
	"os/exec"
	"sort"
	"strings"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrm/lrmcore"
)

// agentPath is PATH for agents; nothing of the daemon's own environment is passed on.
const agentPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

// Params returns what an agent gets as parameters: those of the operation and
// the CRM_meta_* entries the executor knows better.
func (d *Driver) Params(op *lrmcore.Op) map[string]string {
	p := make(map[string]string, len(op.Params)+5)
	for k, v := range op.Params {
		if strings.HasPrefix(k, "CRM_meta_") {
			k = strings.ReplaceAll(k, "-", "_")
		}
		if k != lrmcore.CheckLevel && k != "CRM_meta_op_target_rc" { // that is for the cluster
			p[k] = v
		}
	}
	p["crm_feature_set"] = d.FeatureSet
	p["CRM_meta_interval"] = fmt.Sprint(op.Interval.Milliseconds())
	if op.Timeout > 0 {
		p["CRM_meta_timeout"] = fmt.Sprint(cmp.Or(op.Told, op.Timeout).Milliseconds())
	}
	if op.Unmanaged && lrmcore.IsProbe(op) && op.Type == "Track" {
		p["CRM_meta_is_managed"] = "false"
	}
	if p["CRM_meta_name"] == "" {
		p["CRM_meta_name"] = op.Name
	}
	if d.Self != "" && p["CRM_meta_on_node"] == "" {
		p["CRM_meta_on_node"] = d.Self
	}
	return p
}

// Environ returns the whole environment of a script.
func (d *Driver) Environ(op *lrmcore.Op) []string {
	path := agentPath
	if d.ToolsDir != "" {
		path = d.ToolsDir + ":" + path
	}
	env := []string{
		"PATH=" + path,
		"HA_RSCTMP=" + d.RunDir,
		"HA_debug=0", "HA_LOGFACILITY=" + d.LogFacility, "HA_logfacility=" + d.LogFacility,
		"PCMK_logfacility=" + d.LogFacility, "PCMK_service=pacemaker-execd",
	}
	if d.ToolsDir != "" {
		env = append(env, "HA_SBIN_DIR="+d.ToolsDir)
	}
	if !op.KeepsProcesses() {
		env = append(env, NoSession)
	}
	if op.Class == "ocf" {
		env = append(env,
			"OCF_ROOT="+d.OCFRoot,
			"OCF_RA_VERSION_MAJOR=1", "OCF_RA_VERSION_MINOR=1",
			"OCF_RESOURCE_INSTANCE="+op.Resource,
			"OCF_RESOURCE_PROVIDER="+op.Provider, "OCF_RESOURCE_TYPE="+op.Type,
			"OCF_EXIT_REASON_PREFIX="+agents.ExitReasonPrefix, "OCF_OUTPUT_FORMAT=text",
		)
		if lv := lrmcore.LevelOf(op); lv != "" {
			env = append(env, lrmcore.CheckLevel+"="+lv)
		}
		p := d.Params(op)
		names := make([]string, 0, len(p))
		for n := range p {
			names = append(names, n)
		}
		sort.Strings(names)
		for _, n := range names {
			env = append(env, "OCF_RESKEY_"+n+"="+p[n])
		}
	}
	if op.Type == "MailTo" && op.Name == "stop" { // a mailer that waits for its relay during a partition would cost a reset
		if setsid, err := exec.LookPath("setsid"); err == nil {
			env = append(env, "MAILCMD="+setsid+" -f mail")
		}
	}
	if env = append(env, d.ExtraEnv...); isFull(syslogSocket) { // a stop that waits for syslog would cost a reset
		env = append(env, "HA_LOGFACILITY=")
	}
	return env
}
