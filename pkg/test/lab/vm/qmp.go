package vm

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"
)

// Event is something that QEMU says of a machine: RESET, SHUTDOWN, STOP, RESUME.
type Event struct {
	Name string
	// At is when it was heard.
	At time.Time
	// Guest tells that the machine did it itself, as by its watchdog.
	Guest bool
	// Reason is QEMU's word, such as guest-reset.
	Reason string
}

// monitor speaks QMP with a running QEMU.
type monitor struct {
	conn    net.Conn
	mu      sync.Mutex // one command at a time
	replies chan reply
	events  func(Event)
}

type reply struct {
	err error
}

// newMonitor says hello and begins to listen. It ends with its connection.
func newMonitor(conn net.Conn, events func(Event)) *monitor {
	m := &monitor{conn: conn, replies: make(chan reply, 1), events: events}
	go m.listen()
	return m
}

func (m *monitor) listen() {
	defer close(m.replies)
	in := json.NewDecoder(m.conn)
	for {
		var msg struct {
			Event  string
			Return *json.RawMessage
			Error  *struct{ Class, Desc string }
			Data   struct {
				Guest  bool
				Reason string
			}
		}
		if err := in.Decode(&msg); err != nil {
			return
		}
		switch {
		case msg.Event != "":
			m.events(Event{Name: msg.Event, At: time.Now(), Guest: msg.Data.Guest, Reason: msg.Data.Reason})
		case msg.Error != nil:
			m.replies <- reply{errors.New(msg.Error.Desc)}
		case msg.Return != nil:
			m.replies <- reply{}
		}
	}
}

// do carries out one command and waits for its end.
func (m *monitor) do(command string, args map[string]any) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	msg := map[string]any{"execute": command}
	if args != nil {
		msg["arguments"] = args
	}
	b, err := json.Marshal(msg)
	if err == nil {
		_, err = m.conn.Write(append(b, '\n'))
	}
	if err != nil {
		return fmt.Errorf("QEMU: %s: %w", command, err)
	}
	r, ok := <-m.replies
	if !ok {
		return fmt.Errorf("QEMU: %s: %w", command, ErrDown)
	}
	if r.err != nil {
		return fmt.Errorf("QEMU: %s: %w", command, r.err)
	}
	return nil
}
