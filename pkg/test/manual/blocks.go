package manual

import (
	"fmt"
	"os"
	"regexp"
	"strings"
)

// Block is an indented block of commands. Place is the MACHINES of a line "On MACHINES:" before it, if there is one.
type Block struct{ Place, Text string }

// Blocks returns the blocks under a second-level heading of a page.
func Blocks(file, heading string) (out []Block, err error) {
	page, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	_, section, _ := strings.Cut(string(page), "\n## "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n## ")
	for _, b := range regexp.MustCompile(`(?m)^(?:On (.*):\n)?\n((?:    .*\n)+)`).FindAllStringSubmatch(section, -1) {
		out = append(out, Block{b[1], strings.ReplaceAll(b[2][4:], "\n    ", "\n")})
	}
	if len(out) == 0 {
		return nil, fmt.Errorf("%s has no commands under %q", file, heading)
	}
	return out, nil
}
