package fencing

import (
	"crypto/md5"
	"fmt"
	"slices"
	"testing"
)

// The numbers are on users' disks, and members of different versions must agree on them.
func TestNumbersNeverChange(t *testing.T) {
	want := []SCSINode{{"b", 0}, {"a", 2}, {"n1", 332095078013}, {"n2", 753410687307}}
	for _, names := range [][]string{{"a", "b", "n1", "n2"}, {"n2", "n1", "b", "a"}, {"n2", "a"}, {"n1"}} {
		got, err := SCSINumber(names, "B, removed,a")
		if err != nil || len(got) != len(names) || slices.ContainsFunc(got, func(n SCSINode) bool { return !slices.Contains(want, n) }) {
			t.Errorf("%v: %v, %v", names, got, err)
		}
	}
}

func TestAmbiguousKeys(t *testing.T) {
	for _, list := range []string{"a,b,A", "a b", "a;b"} {
		if CheckSCSI([]string{"a", "b"}, map[string]string{SCSIParameter: list}) == nil {
			t.Errorf("%q is accepted", list)
		}
	}
	var twins []string
	for i, seen := 0, map[string]string{}; twins == nil; i++ {
		name := fmt.Sprint("n", i)
		part := fmt.Sprintf("%.2x", md5.Sum([]byte(name)))
		if seen[part] != "" {
			twins = []string{seen[part], name}
		}
		seen[part] = name
	}
	if byHash, byID := CheckSCSI(twins, map[string]string{"key_value": "hash"}), CheckSCSI(twins, nil); byHash == nil || byID != nil {
		t.Errorf("%v: by hash %v, by number %v", twins, byHash, byID)
	}
}

func FuzzNumber(f *testing.F) {
	f.Add("b,,A", "a", "c")
	f.Fuzz(func(t *testing.T, list, one, other string) {
		both, err := SCSINumber([]string{one, other}, list)
		if err != nil {
			return
		}
		if alone, err := SCSINumber([]string{one}, list); err != nil || !slices.Contains(both, alone[0]) || both[0].Number >= both[1].Number || both[1].Number >= 1e12 {
			t.Errorf("%v alone (%v), %v together", alone, err, both)
		}
	})
}
