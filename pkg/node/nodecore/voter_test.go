package nodecore

import (
	"bytes"
	"testing"

	"github.com/quorate/quorate/ccm"
)

func FuzzDecodeVoter(f *testing.F) {
	f.Add(EncodeVoter(ccm.VoterChange{}))
	f.Fuzz(func(t *testing.T, op []byte) {
		c, ok := DecodeVoter(op)
		if !ok {
			return
		}
		if again, ok := DecodeVoter(EncodeVoter(c)); !ok || !bytes.Equal(EncodeVoter(again), EncodeVoter(c)) {
			t.Errorf("%+v becomes %+v", c, again)
		}
	})
}
