// Package cadence makes the periodic checks of a process fall on the same moments.
// Waking an idle process costs more than most checks do, so they share a wake-up.
package cadence

import "time"

// Until returns the time until the clock next shows a multiple of the period. It is positive and at most the period.
func Until(period time.Duration) time.Duration {
	now := time.Now()
	return period - now.Sub(now.Truncate(period))
}

// Next is [time.After] for the time that [Until] returns.
func Next(period time.Duration) <-chan time.Time { return time.After(Until(period)) }
