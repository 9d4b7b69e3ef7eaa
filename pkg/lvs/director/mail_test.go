package director

import (
	"bufio"
	"fmt"
	"net"
	"strings"
	"testing"
)

// A mail goes to the server of the configuration, to all who want it.
func TestMailIsSent(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	heard := make(chan string, 1)
	go func() {
		c, err := l.Accept()
		if err != nil {
			return
		}
		defer c.Close()
		var all strings.Builder
		fmt.Fprint(c, "220 hi\r\n")
		in := bufio.NewScanner(c)
		for data := false; in.Scan(); {
			line := in.Text()
			all.WriteString(line + "\n")
			switch {
			case line == ".":
				data = false
				fmt.Fprint(c, "250 taken\r\n")
			case data:
			case line == "DATA":
				data = true
				fmt.Fprint(c, "354 go on\r\n")
			case line == "QUIT":
				fmt.Fprint(c, "221 bye\r\n")
				heard <- all.String()
				return
			default:
				fmt.Fprint(c, "250 ok\r\n")
			}
		}
	}()
	m := Mail{To: []string{"a@x", "b@x"}, From: `"Director" <d@x>`, SMTP: l.Addr().String(), Subject: "Real server down", Text: "one\ntwo\n"}
	if err := m.Send(t.Context()); err != nil {
		t.Fatal(err)
	}
	got := <-heard
	for _, want := range []string{"MAIL FROM:<d@x>", "RCPT TO:<a@x>\nRCPT TO:<b@x>\nDATA\n", `From: "Director" <d@x>`, "To: a@x,\n b@x\nSubject: [", "] Real server down\n", "\n\none\ntwo\n.\n"} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is not in\n%s", want, got)
		}
	}
	l.Close()
	if err := m.Send(t.Context()); err == nil {
		t.Error("a mail that nobody takes is no error")
	}
}
