package heartbeat

import (
	"context"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/config/agentmeta"
	"github.com/quorate/quorate/pkg/config/configcheck"
	"github.com/quorate/quorate/pkg/config/diag"
)

// mistakes returns warnings about the converted configuration. Missing scripts are left
// to the converter, which knows the directories that the user named.
func mistakes(root *cib.Element, file string) (ds []diag.Diagnostic) {
	root, _, err := cib.Upgrade(root)
	if err != nil {
		return []diag.Diagnostic{diag.New(file, 0, diag.Warning, "", err.Error())}
	}
	for _, f := range configcheck.Check(context.Background(), root, new(agentmeta.Catalog)) {
		if f.Severity != diag.Info && (f.Missing.Class == "" || f.Missing.Class == "ocf") {
			ds = append(ds, diag.New(file, 0, diag.Warning, "", f.Text))
		}
	}
	return ds
}
