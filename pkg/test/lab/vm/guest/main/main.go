// Command main serves a lab inside a virtual machine.
package main

import (
	"os"

	"github.com/quorate/quorate/pkg/test/lab/vm/guest"
)

func main() { os.Exit(guest.Main()) }
