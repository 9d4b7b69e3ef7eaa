// Package heartbeat is the command haresources2cib: it reads haresources and
// ha.cf, and prints or stores the CIB that [h2c.Convert] makes of them.
//
// It also holds the commands ha_logd, the logging daemon, and ha_logger,
// which writes a line through it.
package heartbeat
