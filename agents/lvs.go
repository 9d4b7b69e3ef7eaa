package agents

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/quorate/quorate/pkg/lvs/ipvs"
)

// deepLevel is the level from which on a monitor of LVS compares real servers too.
const deepLevel = 10

// newLVS makes the agent of a director whose table does not change by itself.
func newLVS() *standard {
	return &standard{
		separate: true, // a kernel without IPVS is asked for its module
		meta: metaData{
			name: "LVS", shortdesc: "Distributes connections to real servers",
			longdesc: "Makes this node a load-balancing director: the services of a table are in the kernel's IPVS, or in nftables where it has none, while the resource runs. Services that others made stay. Whether real servers work is for ldirectord or mon to find out.",
			params: []metaParam{
				{name: "rules", typ: "string", unique: true, shortdesc: "The services as ipvsadm -S writes them", longdesc: "The services and their real servers as commands of ipvsadm (-A and -a), separated by semicolons or new lines, with addresses and ports as numbers. Either this or file is needed."},
				{name: "file", typ: "string", unique: true, shortdesc: "A file with such commands"},
				{name: "settings", typ: "string", def: "set", shortdesc: "What to do about settings of the kernel", longdesc: "Masquerading needs forwarding, no redirects where real servers share the network of clients, and connection tracking by IPVS where netfilter changes sources. set makes these settings (a stop leaves them), check fails a start without them, ignore does neither."},
			},
			actions: usualActions("20s", "20s", "20s", "10s", metaAction{name: "monitor", timeout: "20s", interval: "30s", depth: "10"}),
		},
		args: []string{"file"},
		check: func(c *request) error {
			switch s := c.str("settings"); s {
			case "set", "check", "ignore":
			default:
				return badSpec("settings=%q is not set, check or ignore", s)
			}
			if (c.str("rules") == "") == (c.str("file") == "") {
				return badSpec("either rules or file is needed")
			}
			return nil
		},
		actions: map[string]action{
			"start": withTable(startLVS), "monitor": withTable(monitorLVS),
			"stop": withTable(func(ctx context.Context, _ *request, b ipvs.Backend, t ipvs.Table) error {
				for _, s := range t {
					if err := b.Change(ctx, ipvs.Change{Do: ipvs.DeleteService, Service: s}); err != nil && !errors.Is(err, ipvs.ErrNoService) {
						return err
					}
				}
				return nil
			}),
			"validate-all": func(_ context.Context, c *request) error {
				_, err := tableOf(c)
				return err
			},
		},
	}
}

// tableOf reads the table that the parameters describe.
func tableOf(c *request) (ipvs.Table, error) {
	file := c.str("file")
	if file == "" {
		return parseTable(strings.ReplaceAll(c.str("rules"), ";", "\n"), "rules")
	}
	text, err := c.resolve(file, func() (string, error) {
		b, err := readNamed(file)
		if err != nil {
			return "", notInstalled("%v", err)
		}
		_, err = parseTable(string(b), file) // a record of a bad file would outlive its correction
		return string(b), err
	})
	if err != nil {
		return nil, err
	}
	return parseTable(text, file)
}

func parseTable(text, from string) (ipvs.Table, error) {
	t, err := ipvs.ParseRules(text)
	if err == nil && len(t) == 0 {
		err = errors.New("there is no service in it (-A)")
	}
	if err != nil {
		return nil, badSpec("%s: %v", from, err)
	}
	return t, nil
}

// withTable calls f with the table and what carries it out.
func withTable(f func(context.Context, *request, ipvs.Backend, ipvs.Table) error) action {
	return func(ctx context.Context, c *request) error {
		t, err := tableOf(c)
		if err != nil {
			return err
		}
		b, _, err := ipvs.Open(ctx)
		if err != nil {
			return notInstalled("%v", err)
		}
		return f(ctx, c, b, t)
	}
}

func startLVS(ctx context.Context, c *request, b ipvs.Backend, t ipvs.Table) error {
	if how := c.str("settings"); how != "ignore" {
		wanted, err := ipvs.Settings(b, t)
		if err != nil {
			return err
		}
		for _, s := range wanted {
			switch ok, err := s.Holds(); {
			case err != nil:
				return err
			case ok:
			case how == "check":
				return fmt.Errorf("%s has to be %s: %s", s.Name, s.Value, s.Why)
			default:
				c.info("%s = %s: %s", s.Name, s.Value, s.Why)
				if err := s.Set(); err != nil {
					return err
				}
			}
		}
	}
	if _, isNFT := b.(*ipvs.NFT); isNFT {
		for _, a := range t.Approximations() {
			c.info("by nftables, as this kernel has no IPVS: %s", a)
		}
	}
	return b.Apply(ctx, t)
}

// monitorLVS asks for the services. Their real servers may come and go by other hands,
// unless the level of the check says that they may not.
func monitorLVS(ctx context.Context, c *request, b ipvs.Backend, t ipvs.Table) error {
	have, err := b.Read(ctx)
	if err != nil {
		return err
	}
	there := 0
	var missing []string
	for _, x := range ipvs.Diff(have, t, nil) {
		if x.Do == ipvs.AddService || c.CheckLevel >= deepLevel {
			missing = append(missing, x.String())
		}
		if x.Do == ipvs.AddService {
			there--
		}
	}
	there += len(t)
	switch {
	case there == 0:
		return errNotRunning
	case len(missing) > 0:
		return fmt.Errorf("somebody changed the table; what is missing: ipvsadm %s", strings.Join(missing, "; "))
	}
	return nil
}
