package agents

import (
	"cmp"
	"context"
	"os"
)

// newLdirectord makes the agent of the daemon that checks real servers.
func newLdirectord() *standard {
	// call is the command ldirectord, by default that of this program.
	call := func(ctx context.Context, c *request, action string) error {
		words, as := []string{c.str("ldirectord")}, ""
		if words[0] == "" {
			self, err := os.Executable()
			if err != nil {
				return err
			}
			words, as = []string{self, "ldirectord"}, "quorate" // not as the agent that its file may be called
		}
		_, err := c.invoke(ctx, invocation{args: append(words, c.str("configfile"), action), as: as})
		return err
	}
	return &standard{
		separate: true,
		meta: metaData{
			name: "ldirectord", shortdesc: "Checks the real servers of a director",
			longdesc: "Runs ldirectord, which checks the real servers of a load-balancing director and keeps the kernel's table to those that work. As a clone it runs on all directors: one that takes the address over then knows the servers already.",
			params: []metaParam{
				{name: "configfile", typ: "string", def: "ldirectord.cf", unique: true, shortdesc: "Configuration", longdesc: "A path, or a name in /etc/ha.d/conf or /etc/ha.d. @cluster stands for the virtual services that quorate lvs keeps in the CIB."},
				{name: "ldirectord", typ: "string", shortdesc: "Path of another ldirectord", longdesc: "Path of another ldirectord than the built-in one."},
			},
			actions: usualActions("45s", "45s", "20s", "20s", metaAction{name: "reload", timeout: "20s"}),
		},
		args: []string{"configfile"},
		actions: map[string]action{
			"start":  func(ctx context.Context, c *request) error { return call(ctx, c, "start") },
			"stop":   func(ctx context.Context, c *request) error { return call(ctx, c, "stop") },
			"reload": func(ctx context.Context, c *request) error { return call(ctx, c, "reload") },
			"monitor": func(ctx context.Context, c *request) error {
				err := call(ctx, c, "status")
				if exitCode(err) == 3 {
					return errNotRunning
				}
				if name := c.str("configfile"); err != nil && name != "@cluster" && !exists(name) && !exists("/etc/ha.d/"+name) && !exists("/etc/ha.d/conf/"+name) {
					return notInstalled("there is no configuration %s on this node", name)
				}
				return err
			},
			"validate-all": func(_ context.Context, c *request) error {
				if f := cmp.Or(c.str("ldirectord"), "/"); f != "/" {
					_, err := program(f)
					return err
				}
				return nil
			},
		},
	}
}

// exists tells whether there is a file.
func exists(file string) bool {
	_, err := os.Stat(file)
	return err == nil
}
