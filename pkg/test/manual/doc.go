// Package manual keeps pages of docs/ in agreement with the code. Its tests check the fields
// of the JSON output and the example agents; [Blocks] gives other tests a guide's commands.
package manual
