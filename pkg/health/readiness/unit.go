package readiness

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/lrm/unit"
	"github.com/quorate/quorate/pkg/finding"
)

// unitDirs are where systemd looks for units, in the order of precedence.
var unitDirs = []string{"/etc/systemd/system.control", "/etc/systemd/system", "/run/systemd/system", "/usr/local/lib/systemd/system", "/lib/systemd/system", "/usr/lib/systemd/system"}

// unitSettings has the values of each setting in the section Service, and its needs from the section Unit. Whether systemd has loaded
// the unit is for validate-all to say.
type unitSettings map[string][]string

// unitFiles is the entry of a unit that lists the files it was read from. No setting has that name.
const unitFiles = "#files"

// parse adds the settings of a file. An empty one resets the list.
func (u unitSettings) parse(text string) {
	section := ""
	for line := range strings.Lines(strings.ReplaceAll(text, "\\\n", " ")) {
		line = strings.TrimSpace(line)
		name, value, ok := strings.Cut(line, "=")
		switch name, value = strings.TrimSpace(name), strings.TrimSpace(value); {
		case strings.HasPrefix(line, "["):
			section = line
		case !ok || section != "[Service]" && (section != "[Unit]" || !isNeed(name)) || strings.HasPrefix(name, "#") || strings.HasPrefix(name, ";"):
		case value == "" && conditionKind(name) != "":
			maps.DeleteFunc(u, func(other string, _ []string) bool { return conditionKind(other) == conditionKind(name) })
		case value == "":
			delete(u, name)
		default:
			u[name] = append(u[name], value)
		}
	}
}

// literal returns the last value of a setting, unless it is optional or systemd would have to expand it.
func (u unitSettings) literal(name string) string {
	if v := u[name]; len(v) > 0 && !strings.ContainsAny(v[len(v)-1], `%$~"'\`) && !strings.HasPrefix(v[len(v)-1], "-") {
		return v[len(v)-1]
	}
	return ""
}

// command returns the words of ExecStart, with the variables of the unit filled in.
func (u unitSettings) command() []string {
	if len(u["ExecStart"]) == 0 {
		return nil
	}
	vars := map[string]string{}
	assignments := strings.Fields(strings.Join(u["Environment"], " "))
	for _, file := range u["EnvironmentFile"] {
		assignments = append(assignments, strings.Split(readText(strings.TrimPrefix(file, "-")), "\n")...)
	}
	for _, a := range assignments {
		if name, value, ok := strings.Cut(strings.Trim(a, `" `), "="); ok {
			vars[name] = strings.Trim(value, `"'`)
		}
	}
	return strings.Fields(os.Expand(strings.TrimLeft(u["ExecStart"][0], "-@:+!"), func(name string) string { return vars[name] }))
}

// readUnit reads a service and its drop-ins, and reports whether it is masked.
func readUnit(name string) (u unitSettings, masked bool) {
	u = unitSettings{}
	names := []string{name}
	if template, _, ok := strings.Cut(name, "@"); ok {
		names = append(names, template+"@.service")
	}
	found, dropIns := false, map[string]string{}
	for ; len(names) > 0; names = names[1:] {
		name := names[0]
		for _, dir := range unitDirs {
			if _, err := os.Lstat(filepath.Join(dir, name)); err == nil && !found {
				file := resolve(filepath.Join(dir, name))
				found, masked = true, file == os.DevNull
				u.parse(readText(file))
				u[unitFiles] = append(u[unitFiles], file)
				if target := filepath.Base(file); !masked && target != name { // an alias has the drop-ins of both names
					names = append(names, target)
				}
			}
			files, _ := os.ReadDir(filepath.Join(dir, name+".d"))
			for _, f := range files {
				if strings.HasSuffix(f.Name(), ".conf") && f.Name() != unit.DropInName && dropIns[f.Name()] == "" {
					dropIns[f.Name()] = filepath.Join(dir, name+".d", f.Name())
				}
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(dropIns)) {
		u.parse(readText(dropIns[name]))
		u[unitFiles] = append(u[unitFiles], dropIns[name])
	}
	return u, masked
}

// checkUnit checks what a unit names, and returns its command line. ok is false if the unit sees
// other files than this process does.
func (c *check) checkUnit(name string) (command []string, ok bool) {
	u, masked := readUnit(name + ".service")
	if c.masked = masked; masked {
		c.fault(finding.AgentMissing, "systemctl unmask "+name, "the unit %s.service is masked", name)
	}
	if masked || len(u["RootDirectory"])+len(u["RootImage"]) > 0 || u.movesFiles() {
		return nil, false
	}
	if len(u["ExecStart"]) > 1 && u.literal("Type") != "oneshot" {
		c.fault(finding.NotValid, "in a drop-in, put an empty ExecStart= before the new one", "the unit %s.service has more than one ExecStart, which systemd refuses", name)
	}
	if !isTrue(u.literal("DynamicUser")) {
		as := c.needUser(u.literal("User"))
		c.needGroup(u.literal("Group"))
		// Otherwise it has rights that the user's entry does not show.
		if group := u.literal("Group"); len(u["SupplementaryGroups"])+len(u["AmbientCapabilities"])+len(u["ExecStartPre"]) == 0 && (len(u["Group"]) == 0 || group == as.name) &&
			!strings.ContainsAny(strings.Join(u["ExecStart"], ""), "+!") {
			c.unitUser = as
		}
	}
	for setting, base := range map[string]string{"StateDirectory": "/var/lib", "CacheDirectory": "/var/cache", "LogsDirectory": "/var/log", "ConfigurationDirectory": "/etc"} {
		for _, name := range strings.Fields(strings.Join(u[setting], " ")) {
			if strings.ContainsAny(name, `%:"'`) {
				name = ""
			}
			c.unitDirectories = append(c.unitDirectories, filepath.Join(base, name))
		}
	}
	c.prepares = len(u["ExecStartPre"])+len(u["RequiresMountsFor"]) > 0
	c.freeBind = len(u["NetworkNamespacePath"]) > 0 || strings.Contains(strings.Join(u["ExecStartPre"], ""), "nonlocal_bind")
	environment := strings.Join(u["Environment"], " ")
	for _, file := range u["EnvironmentFile"] {
		environment += readText(strings.TrimPrefix(file, "-"))
	}
	c.ownPath, c.ownLibraries = strings.Contains(environment, "PATH="), strings.Contains(environment, "LD_LIBRARY_PATH")
	for _, line := range slices.Concat(u["ExecStartPre"], u["ExecStart"]) {
		program := strings.TrimLeft(strings.Fields(line)[0], "@:+!")
		// An earlier command may create a program, but hardly one of the system.
		if !strings.ContainsAny(program, `%$"'\`) && !strings.HasPrefix(program, "-") && program != "" && (len(u["ExecStartPre"]) == 0 || below(program, "/usr")) {
			if c.needProgram(program) {
				c.needAccess(program, c.needPath("program", program), c.unitUser, mayEnter)
			}
		}
	}
	if len(u["ExecStartPre"])+len(u["StateDirectory"])+len(u["CacheDirectory"])+len(u["LogsDirectory"])+len(u["RequiresMountsFor"]) == 0 {
		c.needAccess(u.literal("WorkingDirectory"), c.needPath("working directory", u.literal("WorkingDirectory")), c.unitUser, mayEnter)
		for _, setting := range []string{"StandardOutput", "StandardError"} {
			if _, log, ok := strings.Cut(u.literal(setting), ":"); ok { // systemd opens it as root
				c.needSpace(log)
			}
		}
		if pid := u.literal("PIDFile"); filepath.IsAbs(pid) && !c.madeByStart(pid) {
			c.expectPath("directory of the pid file", filepath.Dir(pid), account{})
		}
	}
	for _, file := range u["EnvironmentFile"] { // systemd reads them before ExecStartPre too
		if !strings.ContainsAny(file, "%*?[") && (len(u["RequiresMountsFor"]) == 0 || below(file, "/etc")) {
			c.needPath("environment file", file)
		}
	}
	c.needConditions(u)
	c.unit = u
	return u.command(), true
}

// movesFiles reports whether a bind mount shows the service files under another path.
// A device or the like is none: Debian's HAProxy has /dev/log in its chroot.
func (u unitSettings) movesFiles() bool {
	for bind := range strings.FieldsSeq(strings.Join(slices.Concat(u["BindPaths"], u["BindReadOnlyPaths"]), " ")) {
		paths := strings.Split(strings.TrimPrefix(bind, "-"), ":")
		if len(paths) > 1 && paths[0] != paths[1] && !strings.Contains(paths[1], "/dev/") {
			return true
		}
	}
	return false
}

// protects returns the setting that makes a path read-only for the service, or "". The longest path decides.
func (u unitSettings) protects(path string) (setting string) {
	if strings.ContainsAny(strings.Join(slices.Concat(u["ReadWritePaths"], u["ReadWriteDirectories"]), ""), `%"'\`) ||
		len(u["TemporaryFileSystem"])+len(u["BindPaths"]) > 0 || strings.HasPrefix(strings.TrimLeft(strings.Join(u["ExecStart"], ""), "-@:"), "+") {
		return ""
	}
	path = resolve(path)
	longest := 0
	apply := func(by string, lists ...string) {
		for dir := range strings.FieldsSeq(strings.Join(lists, " ")) {
			if dir = resolve(strings.TrimLeft(dir, "-+")); len(dir) >= longest && (dir == "/" || below(path, dir)) {
				longest, setting = len(dir), by
			}
		}
	}
	switch level := u.literal("ProtectSystem"); {
	case level == "strict":
		apply("ProtectSystem", "/")
		apply("", "/home /root") // left to ProtectHome
	case level == "full":
		apply("ProtectSystem", "/usr /boot /etc")
	case isTrue(level):
		apply("ProtectSystem", "/usr /boot")
	}
	if level := u.literal("ProtectHome"); level != "" && !isFalse(level) {
		apply("ProtectHome", "/home /root")
	}
	if level := u.literal("PrivateTmp"); level != "" && !isFalse(level) || isTrue(u.literal("DynamicUser")) {
		apply("", "/tmp /var/tmp")
	}
	for _, name := range []string{"ReadOnlyPaths", "ReadOnlyDirectories", "InaccessiblePaths"} {
		apply(name, u[name]...)
	}
	apply("", slices.Concat(u["ReadWritePaths"], u["ReadWriteDirectories"])...)
	return setting
}

// needUnprotected checks that the unit lets its service write to a path.
func (c *check) needUnprotected(path string) {
	if setting := c.unit.protects(path); setting != "" && filepath.IsAbs(path) && !c.madeByStart(path) {
		c.fault(finding.NotWritable, "choose another place, or add it to ReadWritePaths with: systemctl edit "+c.op.Type, "%s of its unit forbids writing to %s", setting, path)
	}
}

// needRunDirectory checks the directory of a socket or pid file, also below /run, if the unit has no way to create it.
func (c *check) needRunDirectory(what, path string, as account) {
	dir, user := filepath.Dir(path), c.unit.literal("User")
	if user == "" || user == "root" || c.prepares || c.unit.makesAtRunTime(dir) || !filepath.IsAbs(path) || !c.ok() || c.waits(dir, c.provider(dir)) {
		return
	}
	if st, err := os.Stat(dir); err != nil {
		c.fault(finding.FileMissing, "create it, as on the other nodes; systemd-tmpfiles --create may do so", "the directory %s of the %s does not exist", dir, what)
	} else if problem := denied(dir, st, as, mayWrite|mayEnter); problem != "" {
		c.fault(finding.Permissions, "correct it with chown or chmod, as on the other nodes", "%s", problem)
	}
}

// makesAtRunTime reports whether RuntimeDirectory= may create a directory.
func (u unitSettings) makesAtRunTime(dir string) bool {
	dir = strings.Replace(dir, "/var/run/", "/run/", 1)
	return slices.ContainsFunc(strings.Fields(strings.Join(u["RuntimeDirectory"], " ")), func(name string) bool {
		top, _, _ := strings.Cut(name, "/")
		return strings.ContainsAny(name, `%:"'\`) || below(dir, "/run/"+top) || below(resolve(dir), "/run/"+top)
	})
}
