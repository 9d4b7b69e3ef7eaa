package fencing

import (
	"cmp"
	"maps"
	"strings"
	"unicode"
)

// parameters are those of the device, and the target as its agent wants it named.
func (o *Order) parameters(can abilities) map[string]string {
	params := map[string]string{}
	maps.Copy(params, o.Params)
	// For fence_pve, nodename is the hypervisor. Where nothing else names the target, as for
	// fence_kdump, a fixed one would count another node as fenced. fence_scsi prefers it to the plug.
	argument := o.argument(can)
	if params["nodename"] == "" || (argument == "none" || o.Agent == SCSIAgent) && !strings.EqualFold(SoleHost(o.Params), shortName(o.Target)) {
		params["nodename"] = o.Target
	}
	if argument != "none" {
		delete(params, can.synonym(argument))
		params[argument] = o.port(can)
	}
	return params
}

// argument is the parameter that names the target, or "none".
func (o *Order) argument(can abilities) string {
	switch {
	case isPlugin(o.Agent):
		return "nodename"
	case o.Argument != "":
		return o.Argument
	case can.parameters["plug"]:
		return "plug"
	case len(can.parameters) > 0 && !can.parameters["port"]:
		return "none"
	}
	return "port"
}

// synonym returns the other name of a parameter, or "": port is the old name of plug.
func (a abilities) synonym(argument string) string {
	if !a.plugIsPort {
		return ""
	}
	return map[string]string{"plug": "port", "port": "plug"}[argument]
}

// port is what the device calls the target: its entry in pcmk_host_map, else the plug
// of a device for this node alone, else its name.
func (o *Order) port(can abilities) string {
	if o.Port != o.Target || !strings.EqualFold(SoleHost(o.Params), shortName(o.Target)) {
		return o.Port
	}
	argument := o.argument(can)
	return cmp.Or(o.Params[argument], o.Params[can.synonym(argument)], o.Port)
}

// SoleHost returns the short name of the only machine in a device's pcmk_host_list, or "".
// Only such a device may have a fixed plug: for several nodes, switching it would count
// a node as fenced that still runs.
func SoleHost(params map[string]string) (host string) {
	for _, name := range strings.FieldsFunc(params["pcmk_host_list"], separator) {
		if host != "" && !strings.EqualFold(host, shortName(name)) {
			return ""
		}
		host = shortName(name)
	}
	return host
}

func shortName(host string) string {
	if short, _, _ := strings.Cut(host, "."); strings.ContainsFunc(short, unicode.IsLetter) {
		return short
	}
	return host // an IP address
}

func separator(r rune) bool { return r == ',' || r == ';' || unicode.IsSpace(r) }

// Targets reads what an agent answers to list. A line is "PLUG,ALIAS", or names between
// blanks, perhaps with a power state.
func Targets(out string) (names []string) {
	for line := range strings.Lines(out) {
		words := strings.FieldsFunc(line, separator)
		if plug, _, comma := strings.Cut(line, ","); comma {
			words = []string{strings.TrimSpace(plug)}
		}
		for i, w := range words {
			if state := strings.EqualFold(w, "on") || strings.EqualFold(w, "off"); w != "" && (i == 0 || !state) {
				names = append(names, w)
			}
		}
	}
	return names
}
