// Package console is the web console, the command "quorate console": a process of its
// own that asks the daemon as every other command does, so that it can harm nothing and
// answers when the daemon is down.
//
// Its nouns: a [Picture] is what is shown, worked out of the configuration, its status
// and the daemon's word without a clock or socket. The changes that a user asks for
// are those of the commands. A feed follows the cluster for one account and
// keeps the newest page, cut into blocks of HTML, each with the number of the change
// that made it: a browser that comes back gets what is new since. The console is not
// root and runs no program: the daemon checks passwords, tells of agents, and judges what
// an account may see and do.
package console
