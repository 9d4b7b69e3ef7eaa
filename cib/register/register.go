// Package register reads the registers that the status section of the CIB shows.
//
// A register is a small value that a quorum stores for a primitive, beside the configuration.
// It is replaced by compare-and-swap on its revision, and dropped with its primitive.
package register

import (
	"maps"
	"slices"
	"strconv"

	"github.com/quorate/quorate/cib"
)

// MaxValue bounds a value, in bytes.
const MaxValue = 16 << 10

// Register is a value with its revision. The zero value means that there is none.
type Register struct {
	// Revision rises with each write, and is never used again for the same primitive.
	Revision uint64 `json:"revision"`
	Value    string `json:"value"`
}

// Set has the registers by primitive.
type Set map[string]Register

// Of returns the register of a primitive. A document shows only what a quorum has stored, but
// that of a node outside the quorum may show an older register, or none.
func Of(doc *cib.Element, primitive string) Register {
	for _, e := range doc.Path("status", "registers").All("register") {
		if revision, err := strconv.ParseUint(e.Get("revision"), 10, 64); err == nil && e.Get("primitive") == primitive {
			return Register{revision, e.Get("value")}
		}
	}
	return Register{}
}

// Element returns the child of the status section that shows the registers.
func (s Set) Element() *cib.Element {
	var list []*cib.Element
	for _, id := range slices.Sorted(maps.Keys(s)) {
		// The primitive's own id would make searches by id find two elements.
		list = append(list, cib.New("register", "id", "register-"+id, "primitive", id, "revision", strconv.FormatUint(s[id].Revision, 10), "value", s[id].Value))
	}
	return cib.New("registers").WithChildren(list...)
}
