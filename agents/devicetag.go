package agents

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
)

// tag names a device by what is written on it, as LABEL=data does.
type tag struct{ kind, value string }

func (t tag) String() string { return t.kind + "=" + t.value }

// tagKinds are the tags of mount(8), by the way that they are written.
var tagKinds = [][2]string{{"LABEL=", "LABEL"}, {"-L", "LABEL"}, {"UUID=", "UUID"}, {"-U", "UUID"}, {"PARTUUID=", "PARTUUID"}, {"PARTLABEL=", "PARTLABEL"}}

func parseTag(device string) (tag, bool) {
	for _, k := range tagKinds {
		if value, ok := strings.CutPrefix(device, k[0]); ok {
			return tag{k[1], strings.Trim(value, ` "'`)}, true
		}
	}
	return tag{}, false
}

// link is where udev links the device.
func (t tag) link() string {
	return "/dev/disk/by-" + strings.ToLower(t.kind) + "/" + strings.NewReplacer(" ", `\x20`, "/", `\x2f`).Replace(t.value)
}

// DevicePath returns one name for all spellings of a tag, and any other device as it is. It does not look at the machine.
func DevicePath(device string) string {
	if t, ok := parseTag(device); ok {
		return t.link()
	}
	return device
}

// FindDevice returns the block device that a path or a tag leads to on this machine, or else its [DevicePath].
func FindDevice(ctx context.Context, device string) string {
	path := DevicePath(device)
	if !strings.HasPrefix(path, "/dev/") {
		return path
	}
	if node, err := filepath.EvalSymlinks(path); err == nil {
		return node
	}
	// udev has not seen a file system that another node made after this one booted.
	if t, ok := parseTag(device); ok {
		if nodes := t.devices(ctx); len(nodes) > 0 {
			return FindDevice(ctx, nodes[0])
		}
	}
	return path
}

// devices reads all block devices, and returns those that have the tag.
func (t tag) devices(ctx context.Context) []string {
	out, _ := new(request).command(ctx, "blkid", "-c", "/dev/null", "-o", "device", "-t", t.String()) // it fails if there is none
	return strings.Fields(out)
}

// only returns a device with the tag, unless different file systems have it. One may be on several, as under multipath.
func (t tag) only(ctx context.Context) (string, error) {
	if node, err := filepath.EvalSymlinks(t.link()); err == nil && strings.HasSuffix(t.kind, "UUID") {
		return node, nil
	}
	nodes := t.devices(ctx)
	if len(nodes) == 0 {
		return "", notInstalled("no device on this node has %s", t)
	}
	var uuids []string
	for _, node := range nodes {
		if id := uuidOf(ctx, node); id != "" && !slices.Contains(uuids, id) {
			uuids = append(uuids, id)
		}
	}
	if len(uuids) > 1 {
		return "", fmt.Errorf("different file systems have %s (%s): give the device as UUID=, or change one of them", t, strings.Join(nodes, ", "))
	}
	return nodes[0], nil
}

// excludes reports whether a device is known not to have the tag. It reads the device only if udev does not vouch for it.
func (t tag) excludes(ctx context.Context, node string) bool {
	if sameDevice(t.link(), node) {
		return false
	}
	out, err := new(request).command(ctx, "blkid", "-c", "/dev/null", "-o", "value", "-s", t.kind, node)
	return err == nil && strings.TrimSpace(out) != t.value
}
