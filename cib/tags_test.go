package cib

import (
	"errors"
	"strings"
	"testing"
)

func TestTooManyTags(t *testing.T) {
	if _, err := ReadText(strings.NewReader("<cib>"+strings.Repeat("<a/>", maxTags)), "input"); !errors.Is(err, ErrTooLong) {
		t.Error(err)
	}
}
