package readiness

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/pkg/finding"
)

// maxSetupPaths bounds the paths that are compared for one resource.
const maxSetupPaths = 60

var (
	// creates matches the directives for what a service makes itself, so that only a node which has run it has it.
	creates = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`log|pid|cache|te?mp|lock|sock|state|lease|journal|dump|stat|mutex|store|spool|archive|trigger`)
	})
	// opensAsRoot matches the directives for what a server reads before it gives up root.
	opensAsRoot = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`include|load|ssl|tls|cert|key|serverroot|typesconfig|magic|geoip|maxmind|rewritemap|modsec`)
	})
	// transientDirs hold what is made at run time or is the kernel's.
	transientDirs = strings.Fields("/run /var/run /var/lock /dev /proc /sys /tmp /var/tmp /var/log /var/cache /var/spool")
	// servesFrom are the directives that name a directory of pages.
	servesFrom = strings.Fields("root alias documentroot")
)

// describePaths notes for each path that the configuration names whether the service can use it.
// It judges nothing: a path counts only if the node that runs the resource can use it.
func (c *check) describePaths(t *tree, family string) {
	worker := c.worker(t, family)
	c.Setup.Unusable = map[string]finding.Obstacle{}
	seen := map[string]bool{}
	// Document roots come first, so that the bound on the paths does not leave them out.
	roots := slices.DeleteFunc(slices.Clone(t.statements), func(st statement) bool { return !slices.Contains(servesFrom, st.words[0]) })
	for _, st := range slices.Concat(roots, t.statements) {
		directive, as := st.words[0], worker
		// These name URLs and patterns, or a directory that need not be used.
		if st.conditional || creates().MatchString(directive) || directive == "location" || strings.Contains(directive, "icon") || directive[0] == '<' {
			continue
		}
		if isProxy(family) && opensAsRoot().MatchString(directive) {
			as = account{}
		}
		for _, word := range st.words[1:] {
			paths := []string{filepath.Clean(word)}
			if slices.Contains(servesFrom, directive) {
				paths = append(paths, filepath.Join(word, "index.html"), filepath.Join(word, "index.php"))
			}
			for i, path := range paths {
				if i == 0 && seen[path] {
					break
				}
				if len(seen) < maxSetupPaths && !seen[path] && c.comparable(path) {
					seen[path] = true
					if !c.describePath(directive, path, as) && i == 0 {
						break
					}
				}
			}
		}
	}
}

// describeWorkingDirectory notes whether a unit may write where it runs, which is where many programs keep their data.
func (c *check) describeWorkingDirectory() {
	dir := c.unit.literal("WorkingDirectory")
	if len(c.DigestKey) == 0 || !c.comparable(dir) {
		return
	}
	st, err := os.Stat(dir)
	if err != nil {
		return
	}
	if problem := denied(dir, st, c.unitUser, mayWrite|mayEnter); problem == "" {
		c.Setup.Usable = []string{c.keyed(dir)}
		c.describeEntries(dir)
	} else {
		c.Setup.Unusable = map[string]finding.Obstacle{c.keyed(dir): {Cause: finding.Permissions, Remedy: "correct it with chown or chmod, as on the other nodes", Text: c.say("%s", problem)}}
	}
}

// comparable reports whether a word is a path that all nodes should have on their own disks.
func (c *check) comparable(path string) bool {
	top, _, nested := strings.Cut(strings.TrimPrefix(path, "/"), "/")
	return filepath.IsAbs(path) && top != "" && !strings.ContainsAny(path, `$%*?[\`) && c.neutral(path, true) == path && !c.shared(path) && !c.madeByStart(path) &&
		!slices.ContainsFunc(transientDirs, func(dir string) bool { return below(path, dir) }) && (nested || !strings.Contains(top, "."))
}

// describePath reports whether the path is usable.
func (c *check) describePath(directive, path string, as account) bool {
	key, want := c.keyed(path), mayRead
	st, err := os.Stat(path)
	if err == nil && st.IsDir() {
		want = mayEnter
	}
	switch problem := denied(path, st, as, want); {
	case errors.Is(err, fs.ErrNotExist):
		// Below /var/lib, a service makes its own files.
		if c.provider(path) == nil && !c.prepares && !below(path, "/var/lib") {
			c.Setup.Unusable[key] = finding.Obstacle{Cause: finding.ContentMissing, Remedy: "copy it", Text: c.say("%s, which %s names, does not exist", path, directive)}
		}
	case err != nil:
	case problem != "":
		c.Setup.Unusable[key] = finding.Obstacle{Cause: finding.Permissions, Remedy: "correct it with chown or chmod, as on the other nodes", Text: c.say("%s", problem)}
	default:
		c.Setup.Usable = append(c.Setup.Usable, key)
		return true
	}
	return false
}

// worker returns the account with which a service opens its files, as far as that is known.
func (c *check) worker(t *tree, family string) account {
	if family != "nginx" && family != "apache" {
		if len(c.users) > 0 && slices.Contains([]string{"mysql", "pgsql", "redis"}, family) {
			return c.users[0]
		}
		return c.unitUser
	}
	var name, group string
	for _, st := range t.statements {
		switch words := st.words; {
		case len(words) < 2:
		case words[0] == "user" && len(words) > 2:
			name, group = words[1], words[2]
		case words[0] == "user":
			name = words[1]
		case words[0] == "group":
			group = words[1]
		}
	}
	if family == "apache" && len(t.files) > 0 {
		variables := shellVariables{}
		variables.load(c.param("envfiles", filepath.Join(filepath.Dir(t.files[0]), "envvars")))
		// A statement keeps the name of a variable without its braces.
		name, group = variables.expand(name), variables.expand(group)
	}
	who, _ := agents.Credential(name)
	if name == "" || who == nil {
		return c.unitUser
	}
	if gid, ok := groupID(cmp.Or(group, name)); ok {
		who.Groups = append(who.Groups, gid)
	}
	return account{name, who}
}

// describeEntries notes which of the first entries of a working directory the unit may write to. It may
// need only to read them, so a difference is a warning.
func (c *check) describeEntries(dir string) {
	f, err := os.Open(dir)
	if err != nil {
		return
	}
	defer f.Close()
	names, _ := f.Readdirnames(30) // an empty directory has none
	c.Setup.Unusable = map[string]finding.Obstacle{}
	for _, name := range names {
		path := filepath.Join(dir, name)
		if !c.unitUser.limited() || !c.comparable(path) {
			continue
		}
		st, err := os.Lstat(path)
		if err != nil {
			continue
		}
		if problem := denied(path, st, c.unitUser, mayWrite); problem == "" {
			c.Setup.Usable = append(c.Setup.Usable, c.keyed(path))
		} else {
			c.Setup.Unusable[c.keyed(path)] = finding.Obstacle{Cause: finding.ConfigDiffers, Remedy: "correct it with chown or chmod, as on the other nodes", Text: c.say("%s", problem)}
		}
	}
}
