// Package manual has only tests. They keep pages of docs/ in agreement with the
// code: the fields of the JSON output, and the example agents.
package manual
