package lrm

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/script"
	"github.com/quorate/quorate/lrm/unit"
)

// metaDataTimeout bounds how long an agent may take to say it.
const metaDataTimeout = 30 * time.Second

// plainMetaData stands in for init scripts, v1 scripts and units, which have none.
const plainMetaData = `<?xml version="1.0"?>
<!DOCTYPE resource-agent SYSTEM "ra-api-1.dtd">
<resource-agent name="%[1]s" version="0.1">
<version>1.0</version>
<longdesc lang="en">%[2]s</longdesc>
<shortdesc lang="en">%[1]s</shortdesc>
<parameters/>
<actions>
%[3]s<action name="meta-data" timeout="5"/>
</actions>
</resource-agent>
`

// The actions of scripts and units, in seconds. pcs writes them into each resource that
// it makes; those of a unit outlast the 90 s for which systemd waits itself.
const (
	scriptActions = `<action name="start" timeout="15"/>
<action name="stop" timeout="15"/>
<action name="status" timeout="15"/>
<action name="restart" timeout="15"/>
<action name="force-reload" timeout="15"/>
<action name="monitor" timeout="15" interval="15"/>
`
	unitActions = `<action name="start" timeout="100"/>
<action name="stop" timeout="100"/>
<action name="status" timeout="100"/>
<action name="monitor" timeout="100" interval="60"/>
`
)

// systemdMetaData is [LRM.MetaData] for a unit.
func (l *LRM) systemdMetaData(ctx context.Context, typ string) (string, error) {
	name := unit.Name(typ)
	if err := l.units.CheckUnit(ctx, name); err != nil {
		return "", fmt.Errorf("meta-data of systemd:%s: %w", typ, err)
	}
	return fmt.Sprintf(plainMetaData, typ, "Started and stopped by systemd as "+name, unitActions), nil
}

// MetaData returns the OCF meta-data of an agent. It waits for the agent, and is
// not queued with the operations.
func (l *LRM) MetaData(ctx context.Context, class, provider, typ string) (string, error) {
	op := lrmcore.Op{Resource: filepath.Base(typ), Class: class, Provider: provider, Type: typ, Name: "meta-data", Timeout: metaDataTimeout}
	if err := script.CheckNames(&op); err != nil {
		return "", err
	}
	name := class + ":" + typ
	if provider != "" {
		name = class + ":" + provider + ":" + typ
	}
	if a, ok := l.builtin(&op); ok {
		return a.MetaData(), nil
	}
	l.scripts.Resolve(&op)
	if op.Class == "systemd" {
		return l.systemdMetaData(ctx, typ)
	}
	file, _, err := l.scripts.Find(&op)
	if err != nil {
		return "", fmt.Errorf("meta-data of %s: %w", name, err)
	}
	if op.Class != "ocf" {
		return fmt.Sprintf(plainMetaData, typ, "Started and stopped by "+file, scriptActions), nil
	}
	r := l.execute(ctx, lrmcore.Unqueued(op, 0))
	if r.Status != lrmcore.Done || r.RC != lrmcore.OK {
		return "", fmt.Errorf("meta-data of %s: the agent returned %d: %s", name, r.RC, r.ExitReason)
	}
	i := strings.Index(r.Output, "<?xml")
	if i < 0 {
		if i = strings.Index(r.Output, "<resource-agent"); i < 0 {
			return "", fmt.Errorf("meta-data of %s: the agent printed none", name)
		}
	}
	return r.Output[i:], nil
}
