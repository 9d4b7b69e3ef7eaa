// Package setup holds the commands that decide who is in a cluster. init and join
// write ha.cf and authkeys, never over existing files, and can be undone. node add
// and node remove change a running cluster, and recover one that lost its majority.
// backup and restore save and put back the files of a node.
package setup
