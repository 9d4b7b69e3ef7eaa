package ldirectord

import "testing"

func TestWhatIsNotUTF8(t *testing.T) {
	const text = "\ufeff# B\xfcro\nvirtual=192.0.2.1:80 # B\xfcro\n\treal=192.0.2.2:80 gate #\xd6\xd0\n\tcomment=B\xfcro\n\tpasswd=\"gr\xfcn\"\n\treceive=\"#1 B\xfcro\"\n"
	if c, remarks := Parse("f", text, nil); c == nil {
		t.Error(remarks)
	}
	if c, remarks := Parse("f", text+"\x00r\x00e\x00a\x00l\x00=\n", nil); c != nil || len(remarks) != 1 || remarks[0].Line != 7 {
		t.Errorf("a line in UTF-16: %v", remarks)
	}
}
