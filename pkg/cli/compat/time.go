package compat

import "time"

// Time is a time as the tools write it: with Z or an offset.
func Time(t time.Time) string {
	if _, off := t.Zone(); off == 0 {
		return t.Format("2006-01-02 15:04:05Z")
	}
	return t.Format("2006-01-02 15:04:05 -07:00")
}
