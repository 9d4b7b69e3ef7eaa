package nodecore

import (
	"errors"
	"reflect"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/register"
)

func TestRegisterIsBesideTheConfiguration(t *testing.T) {
	s, seq := newState(), uint64(0)
	apply := func(change []byte, want error) {
		t.Helper()
		seq++
		if err := s.Apply(seq, change); !errors.Is(err, want) {
			t.Fatalf("change %d: %v, want %v", seq, err, want)
		}
	}
	write := func(expect, revision uint64) []byte {
		return registerWrite{Primitive: "db", Expect: expect, Register: register.Register{Revision: revision, Value: `{"a":"-->"}`}}.encode()
	}
	db := cib.New("primitive", "id", "db", "class", "ocf", "provider", "heartbeat", "type", "Dummy")
	create := cib.EncodeOp(cib.Op{Verb: cib.VerbCreate, Scope: "resources", XML: db})

	apply(write(0, 5), cib.ErrNoSuchObject)
	apply(create, nil)
	root := s.Root()
	apply(write(0, 5), nil)
	apply(write(0, 6), cib.ErrOld)
	apply(write(5, 7), nil)
	apply(write(5, 8), cib.ErrOld)
	if s.Root() != root {
		t.Error("a write has changed the configuration")
	}

	// A saved document, with an older register in its status, replaces the configuration.
	stored := s.registers.Load()
	saved := root.WithChild(cib.New("status").WithChild(register.Set{"db": {Revision: 5}}.Element()))
	apply(cib.EncodeOp(cib.Op{Verb: cib.VerbReplace, XML: saved}), nil)
	restored := newState()
	if err := restored.Restore(s.Snapshot()); err != nil || !reflect.DeepEqual(restored.registers.Load(), stored) || restored.Root().First("status") != nil {
		t.Errorf("after a replacement and a snapshot: %+v, %v; want %+v", restored.registers.Load(), err, stored)
	}

	apply(cib.EncodeOp(cib.Op{Verb: cib.VerbDelete, Scope: "resources", XML: db}), nil)
	apply(create, nil)
	apply(write(7, 9), cib.ErrOld)
	apply(write(0, 7), cib.ErrOld)
	apply(write(0, 9), nil)
}

// A DC of version 0.3.0 takes a write for an edit, and [Node.Store] knows it by the code of the refusal.
func TestWriteIsNoEdit(t *testing.T) {
	if code, text := EditOutcome(newState().Replica.Apply(1, registerWrite{Primitive: "db"}.encode())); code != 65 {
		t.Errorf("%d %s", code, text)
	}
}
