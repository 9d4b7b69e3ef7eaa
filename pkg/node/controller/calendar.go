package controller

import (
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/cib"
)

// calendar tells how the dates of this node are to be read by the DC, whose calendar
// may show another day. Each node keeps its history and the dates among its attributes
// by its own calendar; what it tells the DC is in the DC's. Otherwise a failure would
// expire at once, or never, when another node becomes the DC.
type calendar struct {
	// ahead is how much later it is at the DC than here, in whole seconds.
	ahead int64
	// view is the view in which that was found out.
	view ccm.Instance
}

// How far the calendars may differ from what is known before it is found out anew: at
// a join, and later. Within a view a failure that has expired must not be young again
// because a message took its time; only a calendar that was set matters.
const (
	calendarAtJoin = time.Second
	calendarLater  = time.Minute
)

// compare takes what the DC's calendar showed when it sent a message. The time on the
// way makes what happened here look older, never newer than it is.
func (c *calendar) compare(now, dc time.Time, view ccm.Instance) {
	tolerance := calendarLater
	if c.view != view {
		c.view, tolerance = view, calendarAtJoin
	}
	// Not Sub of what was measured: that would compare clocks that know no date.
	ms := dc.UnixMilli() - now.UnixMilli()
	if off := ms - c.ahead*1000; off > -tolerance.Milliseconds() && off < tolerance.Milliseconds() {
		return
	}
	c.ahead = ms / 1000
	if ms%1000 < 0 {
		c.ahead--
	}
}

// history is an lrm_resource element of this node for the DC.
func (c *calendar) history(e *cib.Element) *cib.Element {
	if c.ahead == 0 {
		return e
	}
	return e.WithChildren(mapElements(e.Children, func(op *cib.Element) *cib.Element {
		if at := op.Get("last-rc-change"); at != "" {
			return op.WithAttr("last-rc-change", shifted(at, c.ahead))
		}
		return op
	})...)
}

// toDC is the value of an attribute of this node for the DC; fromDC the reverse.
func (c *calendar) toDC(name, value string) string { return dated(name, value, c.ahead) }

func (c *calendar) fromDC(name, value string) string { return dated(name, value, -c.ahead) }

// dated moves the value of an attribute that is a date.
func dated(name, value string, by int64) string {
	if by != 0 && (name == "shutdown" || strings.HasPrefix(name, "last-failure-")) {
		return shifted(value, by)
	}
	return value
}

// shifted moves a date in seconds since 1970. 0 and what is no date stay.
func shifted(date string, by int64) string {
	at, err := strconv.ParseInt(date, 10, 64)
	if err != nil || at <= 0 {
		return date
	}
	return itoa64(max(at+by, 1))
}
