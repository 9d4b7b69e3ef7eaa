package nodecore

import (
	"bytes"
	"testing"

	"github.com/quorate/quorate/ccm/agree"
)

func FuzzDecodeVoter(f *testing.F) {
	f.Add(EncodeVoter(agree.VoterChange{}))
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
