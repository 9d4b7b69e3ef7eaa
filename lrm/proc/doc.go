// Package proc has what the executor's drivers share: it runs programs with bounded output, finds and
// kills processes, divides the time of an operation, and words the result of one that did not end by itself.
package proc
