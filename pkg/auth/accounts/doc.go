// Package accounts holds what those need who come over the network, to the daemon or
// to the console: their names and passwords in the file [File], the slowing of guesses
// ([Gate]), and the certificate by which they know this node.
package accounts
