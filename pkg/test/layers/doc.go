// Package layers has the test of which package may import which. docs/architecture.md
// describes the same layers.
package layers
