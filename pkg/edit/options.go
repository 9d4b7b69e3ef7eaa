package edit

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/config/configcheck"
	"github.com/quorate/quorate/pkg/config/options"
)

// Setting is a cluster option, or a default for all resources or operations.
type Setting struct {
	Kind    string `json:"kind"`
	Name    string `json:"name"`
	Value   string `json:"value"`
	Default bool   `json:"default,omitempty"`
}

// Settings returns those that a document sets unconditionally, with secrets masked. With all, the other cluster options follow.
func Settings(root *cib.Element, all bool) []Setting {
	list := []Setting{}
	for _, x := range [][3]string{{"option", "crm_config", "cluster_property_set"}, {"meta", "rsc_defaults", "meta_attributes"}, {"op", "op_defaults", "meta_attributes"}} {
		for _, p := range Pairs(root.Path("configuration", x[1]), x[2]) {
			list = append(list, Setting{Kind: x[0], Name: p.Name, Value: Masker().Value(p.Name, p.Value)})
		}
	}
	for _, o := range options.Cluster() {
		if all && !o.Deprecated && !slices.ContainsFunc(list, func(s Setting) bool { return s.Kind == "option" && cib.OptionName(s.Name) == o.Name }) {
			list = append(list, Setting{"option", o.Name, o.Default, true})
		}
	}
	return list
}

// options sets the cluster options in Params, and the defaults in Meta and Ops.
func (c *Change) options(d Definition) error {
	var words []string
	for _, p := range slices.Concat(d.Params, d.Meta, d.Ops) {
		words = append(words, p.Name+"="+Masker().Value(p.Name, p.Value))
	}
	c.Title = "Set " + strings.Join(words, ", ")
	for _, p := range d.Params {
		if p.Value != "" && !configcheck.IsOption(c.Want, p.Name) {
			c.Objections = append(c.Objections, p.Name+" is no cluster option; quorate option list --all shows them")
		}
		if err := c.setOption(p.Name, p.Value); err != nil {
			return err
		}
	}
	c.keepFenceable()
	for _, x := range []struct {
		section string
		pairs   []Pair
	}{{"rsc_defaults", d.Meta}, {"op_defaults", d.Ops}} {
		config := c.Want.First("configuration")
		if config == nil {
			return fmt.Errorf("%w: this account cannot read the configuration", cib.ErrDenied)
		}
		if section := config.First(x.section); section != nil {
			c.replace(section, c.withPairs(section, "meta_attributes", x.pairs...))
		} else if section = c.withPairs(cib.New(x.section), "meta_attributes", x.pairs...); len(section.Children) > 0 {
			c.replace(config, config.WithChild(section))
		}
	}
	return nil
}
