package crmmon

import (
	"maps"
	"math"
	"regexp"
	"sync"
)

const helpText = `Keys:
  n  resources below their nodes      A  node attributes
  r  resources that do not run        f  fail counts
  b  counts instead of lists          o  history of operations
  D  summary on and off               t  history with times
  c  tickets                          L  constraints against nodes
  R  ids and clone instances          m  history of fencing
  q  quit                             ?  this page on and off
  j k, arrows, page keys, space       scroll
`

// Keys that scroll by pages and to the ends, as vi has them.
const (
	pageDown = 'F' & 0x1f
	pageUp   = 'B' & 0x1f
	toBegin  = 'g'
	toEnd    = 'G'
)

// sequences are what terminals send for keys without a character, after ESC [ or
// ESC O.
var sequences = map[string]byte{"A": 'k', "B": 'j', "5~": pageUp, "6~": pageDown, "H": toBegin, "1~": toBegin, "F": toEnd, "4~": toEnd}

var sequence = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^\x1b[\[O]([0-9;]*[@-~])`) })

// typed returns the keys in what a terminal has sent; sequences that mean nothing
// here are left out, so that none of their characters counts as a key.
func typed(sent []byte) (keys []byte) {
	for len(sent) > 0 {
		if m := sequence().FindSubmatch(sent); m != nil {
			if k, ok := sequences[string(m[1])]; ok {
				keys = append(keys, k)
			}
			sent = sent[len(m[0]):]
			continue
		}
		if sent[0] != 0x1b {
			keys = append(keys, sent[0])
		}
		sent = sent[1:]
	}
	return keys
}

// key reacts to one key and reports whether to quit.
func (s *screen) key(k byte) (quit bool) {
	toggle := map[byte]*bool{
		'n': &s.o.GroupByNode, 'r': &s.o.Inactive, 'A': &s.o.Attributes, 'f': &s.o.Failcounts, 'o': &s.o.Operations,
		't': &s.o.Timing, 'c': &s.o.Tickets, 'L': &s.o.Bans, 'b': &s.o.Brief, 'D': &s.o.HideHeaders, 'R': &s.o.Detail, '?': &s.help,
	}
	switch {
	case k == 'q', k == 'Q', k == 3: // ^C in raw mode
		return true
	case toggle[k] != nil:
		*toggle[k] = !*toggle[k]
	case k == 'j':
		s.offset++
	case k == 'k':
		s.offset = max(s.offset-1, 0)
	case k == pageDown, k == ' ':
		s.offset += s.rows
	case k == pageUp:
		s.offset = max(s.offset-s.rows, 0)
	case k == toBegin:
		s.offset = 0
	case k == toEnd:
		s.offset = math.MaxInt32 // draw keeps it to the end
	case k == 'm':
		s.o.FencingDetail = !s.o.FencingDetail
		s.o.Hide = maps.Clone(s.o.Hide)
		if s.o.Hide == nil {
			s.o.Hide = map[string]bool{}
		}
		s.o.Hide[fencingSucceeded] = !s.o.FencingDetail
	}
	return false
}
