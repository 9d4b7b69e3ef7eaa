// Package layers has the test of which package may import which. docs/dev/architecture.md
// describes the same layers.
package layers
