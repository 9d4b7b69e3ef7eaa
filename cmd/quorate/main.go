// Command quorate is the whole program: the daemon and every command. Called
// by another name (a link named crm_mon, say) it is that command; called as
// quorate its first argument names one.
package main

import (
	"github.com/quorate/quorate/pkg/cli/program"
)

func main() { program.Main() }
