// Package datadir creates, compares, rewinds and copies the data of one PostgreSQL server, and keeps its replication slots.
//
// The data lies in up to three kinds of place: the data directory, a separate pg_wal, and tablespaces. Each has a side
// directory on its file system. PostgreSQL's programs write only there, and their result takes effect by a list of
// renames that is stored first. So a place never holds a half-made database, whenever the power fails.
//
// The places themselves are never renamed, so they may be links or mount points. Whatever in the data directory is not
// PostgreSQL's data, such as configuration files, certificates and the log, belongs to the node and stays where it is.
package datadir
