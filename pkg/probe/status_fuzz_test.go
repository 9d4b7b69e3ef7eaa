package probe

import "testing"

func FuzzParseStatus(f *testing.F) {
	f.Add("200-299,401")
	f.Fuzz(func(t *testing.T, text string) {
		ranges, err := parseStatus(text)
		if (err == nil) == (len(ranges) == 0) {
			t.Errorf("%v, %v", ranges, err)
		}
		for _, r := range ranges {
			if r[0] < 100 || r[0] > r[1] || r[1] > 599 {
				t.Errorf("%v is no range of status codes", r)
			}
		}
	})
}
