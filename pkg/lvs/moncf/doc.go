// Package moncf reads mon.cf, the configuration file of the monitoring daemon mon.
//
// A [Watch] is a group of hosts with its services; a [Service] says how often which
// monitor program looks at them, and its [Rules], one for each period of time, which
// alert programs are called. [Parse] turns text into a [Config] and remarks: all
// errors are found in one pass, each with its line and a remedy.
//
// The reader forgives what mon does not: a missing blank line before a definition, one
// inside of a watch, remarks behind hosts, and an alert and an upalert that have run
// into one line. It says so in a warning that names the line.
package moncf
