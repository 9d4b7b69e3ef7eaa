package lab

import (
	"os"
	"testing"
	"time"
)

func TestOutputIsReadAfterTheDeadline(t *testing.T) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	defer w.Close()
	if _, err := w.WriteString("all of it"); err != nil {
		t.Fatal(err)
	}
	if err := r.SetReadDeadline(time.Now()); err != nil {
		t.Fatal(err)
	}
	if got, err := readOutput(r); err != nil || string(got) != "all of it" {
		t.Errorf("%q, %v", got, err)
	}
}
