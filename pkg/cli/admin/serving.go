package admin

import (
	"github.com/spf13/cobra"

	"github.com/quorate/quorate/pkg/internal/edit"
)

// optionalText is the value of a flag that may be left out, or be given empty.
type optionalText struct{ to **string }

func (o optionalText) Set(text string) error { *o.to = &text; return nil }
func (o optionalText) Type() string          { return "string" }

func (o optionalText) String() string {
	if *o.to == nil {
		return ""
	}
	return **o.to
}

// bindServing adds the options that resources have and fence devices do not.
func bindServing(c *cobra.Command, d *edit.Definition) {
	f := c.Flags()
	f.Var(optionalText{&d.WithoutQuorum}, "without-quorum", "what a node without quorum does with an address that guards no data: `serve|stop`")
}
