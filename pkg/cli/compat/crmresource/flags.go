package crmresource

import (
	"github.com/spf13/pflag"

	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/source"
)

func (c *call) flags(f *pflag.FlagSet) {
	for _, x := range []struct{ name, short, usage string }{
		{"list", "L", "list all resources with their state"},
		{"list-raw", "l", "list the ids of all primitives and instances"},
		{"list-operations", "O", "list operations of resources that are active (-r, -N choose)"},
		{"list-all-operations", "o", "list all operations of the history (-r, -N choose)"},
		{"list-standards", "", "list the classes of agents"},
		{"list-ocf-providers", "", "list the providers of OCF agents"},
		{"query-xml", "q", "print the configuration of the resource, templates expanded"},
		{"query-xml-raw", "w", "print the configuration of the resource as it is"},
		{"locate", "W", "tell where the resource runs"},
		{"constraints", "a", "list the constraints on the resource"},
		{"stack", "A", "as --constraints --recursive"},
		{"why", "Y", "tell why resources do not run (-r, -N choose)"},
		{"cleanup", "C", "forget failures (-r, -N, -n, -I choose)"},
		{"refresh", "R", "forget the history, so that the state is looked up anew (-r, -N choose)"},
		{"move", "M", "move the resource: to the node of -N, or away from where it runs"},
		{"ban", "B", "keep the resource off the node of -N, or of where it runs"},
		{"clear", "U", "remove what --move and --ban made (-r, -N, --expired choose)"},
		{"delete", "D", "delete the resource from the configuration (needs -t)"},
		{"fail", "F", "pretend a failure of the resource on a node"},
		{"restart", "", "stop the resource and what depends on it, then start them again"},
		{"wait", "", "wait until the cluster has nothing more to do"},
		{"digests", "", "print the digests of the parameters on a node (NAME=VALUE replaces some)"},
		{"force-demote", "", "demote the resource on this node, beside the cluster"},
		{"force-stop", "", "stop the resource on this node, beside the cluster"},
		{"force-start", "", "start the resource on this node, beside the cluster"},
		{"force-promote", "", "promote the resource on this node, beside the cluster"},
	} {
		f.BoolFuncP(x.name, x.short, x.usage, func(string) error {
			c.command = x.name
			return nil
		})
	}
	for _, x := range []struct{ name, short, usage string }{
		{"list-agents", "", "list the agents of `STANDARD[:PROVIDER]`"},
		{"list-ocf-alternatives", "", "list the providers that have this `AGENT`"},
		{"list-options", "", "describe the options of this `TYPE`: fencing (parameters of all devices) or primitive (meta attributes)"},
		{"show-metadata", "", "print what the agent `CLASS:PROVIDER:TYPE` says of itself"},
		{"get-parameter", "g", "print the parameter `NAME` of the resource"},
		{"set-parameter", "p", "give the parameter `NAME` of the resource the value of -v"},
		{"delete-parameter", "d", "delete the parameter `NAME` of the resource"},
		{"get-property", "G", "print the property `NAME`: id, class, provider or type"},
		{"set-property", "S", "set the property `NAME` of the element of -t to the value of -v"},
		{"validate", "", "have the agent check the parameters; `LEVEL` says how thoroughly"},
		{"force-check", "", "look at the resource on this node, beside the cluster; `LEVEL` says how thoroughly"},
	} {
		f.FuncP(x.name, x.short, x.usage, func(v string) error {
			c.command, c.arg = x.name, v
			return nil
		})
	}
	for _, name := range []string{"validate", "force-check"} {
		cli.Optional(f, name, "0")
	}
	f.StringVarP(&c.id, "resource", "r", "", "`ID` of the resource")
	f.StringVarP(&c.node, "node", "N", "", "`NAME` of the node")
	cli.Alias(f, "node", "host-uname", "H")
	source.FileOption(f)
	f.StringVarP(&c.value, "parameter-value", "v", "", "the `VALUE` for -p")
	f.BoolFuncP("meta", "m", "-g, -p and -d mean meta attributes", func(string) error { c.sets = metaSets; return nil })
	f.BoolFuncP("utilization", "z", "-g, -p and -d mean utilization attributes", func(string) error { c.sets = utilizationSets; return nil })
	f.BoolVar(&c.recursive, "recursive", false, "-p: of all that is placed with it, too; -a: follow colocations")
	f.StringVarP(&c.elem, "resource-type", "t", "", "`TAG` of the element: primitive, group, ...")
	f.StringVarP(&c.operation, "operation", "n", "", "-C: failures of this `OPERATION` only")
	f.StringVarP(&c.interval, "interval", "I", "", "-C -n: of this `INTERVAL` only")
	f.StringVarP(&c.lifetime, "lifetime", "u", "", "-M, -B: the constraint ends after this `DURATION` (ISO 8601)")
	f.BoolVar(&c.promoted, "promoted", false, "-M, -B, -U: of the promoted role only")
	cli.Alias(f, "promoted", "master", "")
	f.BoolVarP(&c.expired, "expired", "e", false, "-U: what has expired only")
	f.BoolVar(&c.all, "all", false, "--list-options: advanced and deprecated ones too")
	f.StringVar(&c.class, "class", "", "--validate, --force-*: `CLASS` of the agent")
	f.StringVar(&c.provider, "provider", "", "--validate, --force-*: `PROVIDER` of the agent")
	f.StringVar(&c.agent, "agent", "", "--validate, --force-*: `TYPE` of the agent")
	f.StringArrayVar(&c.options, "option", nil, "--validate, --force-*: a parameter as `NAME=VALUE`; may be given several times")
	f.StringVarP(&c.set, "set-name", "s", "", "`ID` of the set of attributes")
	f.StringVarP(&c.nvpair, "nvpair", "i", "", "`ID` of the nvpair")
	f.StringVarP(&c.limit, "timeout", "T", "", "--restart, --wait, --force-*: give up after this `TIME`")
	f.BoolVarP(&c.force, "force", "f", false, "do it although something speaks against it")
	f.BoolVarP(&c.t.Quiet, "quiet", "Q", false, "say less")
}
