package agents

import (
	"strconv"
	"strings"
)

// A parameter can refer to a file of the host, which may be edited while the resource runs. Its monitor
// and stop must go by what was started, so the meaning of one such parameter is kept in the run directory.

func (c *request) resolvedFile() string { return stateFileIn(c, "resolved-"+c.agent.meta.name) }

// resolve returns what a name meant at the start, for a monitor or stop that has a record of it, and else what it means now.
func (c *request) resolve(name string, now func() (string, error)) (string, error) {
	if meaning, ok := c.recall(name); ok {
		return meaning, nil
	}
	meaning, err := now()
	if err == nil {
		c.remember(name, meaning)
	}
	return meaning, err
}

// recall returns the recorded meaning of a name to a monitor or stop.
func (c *request) recall(name string) (string, bool) {
	if c.action != "monitor" && c.action != "stop" {
		return "", false
	}
	record, _, _ := readState(c.resolvedFile()) // without one, the present meaning is the best guess
	return strings.CutPrefix(record, strconv.Quote(name)+"\n")
}

// remember offers the meaning of a name to [request.keepResolved].
func (c *request) remember(name, meaning string) { c.resolved = strconv.Quote(name) + "\n" + meaning }

// keepResolved updates the record after an action. A failed start may have done part of its work.
func (c *request) keepResolved(succeeded bool) {
	switch {
	case c.action == "stop" && succeeded:
		_ = dropState(c.resolvedFile()) // the next start replaces it
	case c.resolved != "" && (c.action == "start" || succeeded && (c.action == "monitor" || c.action == "reload")):
		if err := writeState(c.resolvedFile(), c.resolved); err != nil {
			c.info("the stop will go by the host's files as they are then: %v", err)
		}
	}
}

// tableNumber is the routing table of that number or name.
func (c *request) tableNumber(name string) (int, error) {
	number, err := c.resolve(name, func() (string, error) {
		n, err := routingTable(name)
		return strconv.Itoa(n), err
	})
	if err != nil {
		return 0, err
	}
	return routingTable(number)
}
