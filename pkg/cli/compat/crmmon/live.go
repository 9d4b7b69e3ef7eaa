package crmmon

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"golang.org/x/term"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/sys/plain"
)

// picture is what the watcher last saw.
type picture struct {
	root   *cib.Element
	beyond Beyond
	// err is why there is no newer one.
	err error
	at  time.Time
}

// screen is the state of the full screen, without any terminal.
type screen struct {
	o      Options
	pic    picture
	offset int
	// rows is how many lines were drawn last.
	rows int
	help bool
}

// draw returns the bytes that show the picture on a terminal of the given size.
func (s *screen) draw(now time.Time, width, height int) string {
	text := helpText
	if !s.help {
		text = s.text(now)
	}
	var lines []string
	for l := range strings.SplitSeq(strings.TrimRight(text, "\n"), "\n") {
		for _, part := range wrap(spread(l), width) {
			lines = append(lines, paint(l, part))
		}
	}
	rows := max(height-1, 1)
	s.rows = rows
	s.offset = max(min(s.offset, len(lines)-rows), 0)
	rest := len(lines) - s.offset - rows
	lines = lines[s.offset:]
	if len(lines) > rows {
		lines = lines[:rows]
	}
	var b strings.Builder
	b.WriteString("\x1b[H")
	for _, l := range lines {
		b.WriteString(l + "\x1b[K\r\n")
	}
	foot := "q quits, ? helps"
	if rest > 0 {
		foot = fmt.Sprintf("%d more lines: j scrolls; %s", rest, foot)
	}
	b.WriteString("\x1b[J" + foot[:min(len(foot), width)])
	return b.String()
}

func (s *screen) text(now time.Time) string {
	head := ""
	switch {
	case s.pic.root == nil && s.pic.err == nil:
		return "Waiting for the cluster daemon ...\n"
	case s.pic.root == nil:
		return s.pic.err.Error() + "\nTrying again ...\n"
	case s.pic.err != nil:
		head = fmt.Sprintf("%s\nThis picture is %s old. Trying again ...\n\n", s.pic.err, now.Sub(s.pic.at).Round(time.Second))
	}
	o := s.o
	o.Now, o.Beyond = now, s.pic.beyond
	if s.pic.err != nil {
		o.Now = s.pic.at
	}
	return head + Render(s.pic.root, o)
}

// paint colours a part of a line that was made to fit by what the line says.
func paint(line, fitted string) string {
	code := map[int]string{good: "32", bad: "31", idle: "34"}[tone(line)]
	switch {
	case line != "" && line[0] != ' ':
		code = "1"
	case code == "":
		return fitted
	}
	return "\x1b[" + code + "m" + fitted + "\x1b[0m"
}

// spread makes a line safe for the terminal: tabs become blanks, control characters are
// replaced.
func spread(l string) string {
	var b strings.Builder
	col := 0
	for _, r := range l {
		n := 1
		switch {
		case r == '\t':
			n = 8 - col%8
			r = ' '
		case plain.Line(string(r)) != string(r):
			r = '?'
		}
		col += n
		b.WriteString(strings.Repeat(string(r), n))
	}
	return b.String()
}

// wrap breaks a line that is wider than the terminal, at a blank if there is one: why
// something failed stands at the end. What follows is put in deeper than the line.
func wrap(l string, width int) (out []string) {
	rest := []rune(l)
	switch {
	case len(rest) <= width:
		return []string{l}
	case width < 20: // nobody could read it
		return []string{string(rest[:width])}
	}
	margin := strings.Repeat(" ", min(len(l)-len(strings.TrimLeft(l, " "))+4, width/2))
	for head := ""; ; head = margin {
		room := max(width-len(head), 1)
		if len(rest) <= room {
			return append(out, head+string(rest))
		}
		at, next := room, room
		for i := room; i > room/2; i-- {
			if rest[i] == ' ' {
				at, next = i, i+1
				break
			}
		}
		out = append(out, head+string(rest[:at]))
		rest = rest[next:]
	}
}

// live shows the cluster until q, a signal, or the end of the input. One
// goroutine, this one, owns the screen; the others only send to it: the keys,
// what the watcher sees, and what the daemon knows beyond the CIB.
func live(ctx context.Context, in, out *os.File, b Backend, o Options, retry time.Duration) error {
	old, err := term.MakeRaw(int(in.Fd()))
	if err != nil {
		return fmt.Errorf("crm_mon: cannot use the terminal: %w", err)
	}
	defer term.Restore(int(in.Fd()), old)
	// The other screen, without a cursor; and back at the end.
	fmt.Fprint(out, "\x1b[?1049h\x1b[?25l")
	defer fmt.Fprint(out, "\x1b[?25h\x1b[?1049l")
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	keys, pics, resized := make(chan byte), make(chan picture), make(chan os.Signal, 1)
	signal.Notify(resized, syscall.SIGWINCH)
	defer signal.Stop(resized)
	go readKeys(ctx, in, keys)
	go watch(ctx, b, retry, pics)
	extras := make(chan Beyond)
	if b.Extra != nil {
		go follow(ctx, b.Extra, extras)
	}
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	s := &screen{o: o}
	for {
		w, h, err := term.GetSize(int(out.Fd()))
		if err != nil || w <= 0 || h <= 0 { // a serial line does not know its size
			w, h = 80, 24
		}
		if _, err := io.WriteString(out, s.draw(time.Now(), w, h)); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case k, ok := <-keys:
			if !ok || s.key(k) {
				return nil
			}
		case p := <-pics:
			if p.root == nil {
				p.root, p.at = s.pic.root, s.pic.at
			}
			p.beyond = s.pic.beyond
			s.pic = p
		case s.pic.beyond = <-extras:
		case <-resized:
		case <-tick.C:
		}
	}
}

// readKeys sends what is typed; it ends with the program, since a read from a
// terminal cannot be interrupted.
func readKeys(ctx context.Context, in io.Reader, keys chan<- byte) {
	defer close(keys)
	buf := make([]byte, 16)
	for {
		n, err := in.Read(buf)
		for _, k := range typed(buf[:n]) {
			select {
			case keys <- k:
			case <-ctx.Done():
				return
			}
		}
		if err != nil {
			return
		}
	}
}

// follow asks every second for what changes without the CIB: the lease, say.
func follow(ctx context.Context, ask func(context.Context) Beyond, extras chan<- Beyond) {
	for tick := time.NewTicker(time.Second); ; {
		one, cancel := context.WithTimeout(ctx, 5*time.Second)
		x := ask(one)
		cancel()
		select {
		case extras <- x:
		case <-ctx.Done():
			tick.Stop()
			return
		}
		<-tick.C
	}
}

// watch sends every picture, and reconnects for ever.
func watch(ctx context.Context, b Backend, retry time.Duration, pics chan<- picture) {
	send := func(p picture) bool {
		select {
		case pics <- p:
			return true
		case <-ctx.Done():
			return false
		}
	}
	for ctx.Err() == nil {
		s, err := b.Dial()
		if err == nil {
			err = s.Watch(ctx, func(root *cib.Element) bool {
				return send(picture{root: root, at: time.Now()})
			})
			s.Close()
		}
		if err == nil {
			err = fmt.Errorf("the cluster daemon ended the connection")
		}
		if !send(picture{err: err}) {
			return
		}
		select {
		case <-time.After(retry):
		case <-ctx.Done():
		}
	}
}
