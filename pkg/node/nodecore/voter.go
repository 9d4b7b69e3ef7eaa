package nodecore

import (
	"bytes"
	"encoding/json"

	"github.com/quorate/quorate/ccm/agree"
)

// voterPrefix tells a change of the voters from an encoded cib.Op, which never begins
// like this.
var voterPrefix = []byte("voter:")

// EncodeVoter returns a change of the voters in the form in which it travels to the DC.
func EncodeVoter(c agree.VoterChange) []byte {
	b, err := json.Marshal(c)
	if err != nil {
		panic(err) // only strings and numbers
	}
	return append(bytes.Clone(voterPrefix), b...)
}

// DecodeVoter is the inverse of [EncodeVoter]; ok is false for any other change.
func DecodeVoter(op []byte) (c agree.VoterChange, ok bool) {
	text, ok := bytes.CutPrefix(op, voterPrefix)
	return c, ok && json.Unmarshal(text, &c) == nil
}
