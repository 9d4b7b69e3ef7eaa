package ipvs

import (
	"context"
	"errors"
	"fmt"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// familyName is that of IPVS in generic netlink.
const familyName = "IPVS"

// Kernel carries tables out by the kernel's IPVS. Its zero value is ready.
type Kernel struct {
	// applied is the table of the last Apply.
	applied Table
	repairs int
}

// Available returns nil when the kernel has IPVS, loading its module where that is
// needed, and else [ErrNoIPVS] with what the kernel said.
func Available() error {
	_, err := familyID()
	return err
}

// familyID is the number of IPVS in generic netlink. A kernel without IPVS is told
// from one without services only here.
func familyID() (uint16, error) {
	f, err := netlink.GenlFamilyGet(familyName)
	if err != nil && modprobe("ip_vs") {
		f, err = netlink.GenlFamilyGet(familyName)
	}
	if errors.Is(err, unix.ENOENT) {
		return 0, ErrNoIPVS
	}
	if err != nil {
		return 0, fmt.Errorf("%w: %w", ErrNoIPVS, err)
	}
	return f.ID, nil
}

// genl is a socket to IPVS.
type genl struct {
	*wire
	family uint16
}

// with calls f with a socket in the network namespace of the calling thread.
func with(f func(w *genl) error) error {
	id, err := familyID()
	if err != nil {
		return err
	}
	w, err := dial(unix.NETLINK_GENERIC)
	if err != nil {
		return fmt.Errorf("IPVS: %w", err)
	}
	defer w.close()
	return f(&genl{w, id})
}

// message is one with a command of IPVS.
func (w *genl) message(cmd uint8, flags uint16, data []byte) message {
	return message{w.family, flags, append([]byte{cmd, 1, 0, 0}, data...)}
}

// ask sends a command and calls answer with the attributes of each reply.
func (w *genl) ask(cmd uint8, flags uint16, data []byte, answer func(data []byte) error) error {
	return w.exchange(func(b []byte) error {
		if len(b) < 4 {
			return unix.EBADMSG
		}
		return answer(b[4:])
	}, w.message(cmd, flags, data))
}

// tell sends a command that only succeeds or fails.
func (w *genl) tell(cmd uint8, data []byte) error { return w.exchange(nil, w.message(cmd, 0, data)) }

// Name implements [Backend].
func (k *Kernel) Name() string { return "IPVS" }

// Repairs implements [Backend].
func (k *Kernel) Repairs() int { return k.repairs }

// Read implements [Backend].
func (k *Kernel) Read(ctx context.Context) (t Table, err error) {
	err = with(func(w *genl) error {
		t, err = w.read(ctx)
		return err
	})
	return t, err
}

func (w *genl) read(ctx context.Context) (t Table, err error) {
	err = w.ask(cmdGetService, unix.NLM_F_DUMP, nil, func(b []byte) error {
		s, err := decodeService(b)
		t = append(t, s)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("reading the services of IPVS: %w", err)
	}
	for i := range t {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		s := &t[i]
		err := w.ask(cmdGetDest, unix.NLM_F_DUMP, s.key(), func(b []byte) error {
			d, err := decodeDestination(b, family(s.is6()))
			s.Destinations = append(s.Destinations, d)
			return err
		})
		if err != nil && !errors.Is(err, unix.ESRCH) { // it went meanwhile
			return nil, fmt.Errorf("reading the destinations of %s: %w", plain(s.Key()), err)
		}
	}
	return t, nil
}

// key is a message that only names the service.
func (s *Service) key() []byte {
	_, data := Change{Do: DeleteService, Service: *s}.encode()
	return data
}

// Change implements [Backend].
func (k *Kernel) Change(_ context.Context, changes ...Change) error {
	return with(func(w *genl) error {
		failed, err := w.make(changes)
		if err != nil {
			return err
		}
		errs := make([]error, len(failed))
		for i, f := range failed {
			errs[i] = f
		}
		return errors.Join(errs...)
	})
}

// atATime is how many changes go to the kernel in one call.
const atATime = 500

// make makes changes, and goes on where one fails.
func (w *genl) make(changes []Change) (failed []*ChangeError, err error) {
	for from := 0; from < len(changes); from += atATime {
		part := changes[from:min(len(changes), from+atATime)]
		msgs := make([]message, len(part))
		for i, c := range part {
			loadModules(c)
			cmd, data := c.encode()
			msgs[i] = w.message(cmd, 0, data)
		}
		err := w.exchange(nil, msgs...)
		var refused refusals
		if err != nil && !errors.As(err, &refused) {
			return failed, err
		}
		for _, r := range refused {
			c := part[r.index]
			failed = append(failed, &ChangeError{c, from + r.index, meaning(c.Do, r.errno)})
		}
	}
	return failed, nil
}

// reconcile makes changes; of each service only the first failure is returned, as the
// others follow from it.
func (w *genl) reconcile(changes []Change) error {
	failed, err := w.make(changes)
	told := map[string]bool{}
	for _, f := range failed {
		if key := f.Service.Key(); !told[key] {
			told[key], err = true, errors.Join(err, fmt.Errorf("IPVS: %w", f))
		}
	}
	return err
}

// meaning adds what an error number says about a change.
func meaning(do Verb, err error) error {
	var is error
	switch {
	case errors.Is(err, unix.EEXIST) && do == AddService:
		is = ErrServiceExists
	case errors.Is(err, unix.EEXIST):
		is = ErrDestinationExists
	case errors.Is(err, unix.ESRCH):
		is = ErrNoService
	case errors.Is(err, unix.ENOENT) && do <= EditService:
		is = ErrNoScheduler
	case errors.Is(err, unix.ENOENT):
		is = ErrNoDestination
	case errors.Is(err, unix.EINVAL) && do == AddDestination:
		return fmt.Errorf("the kernel sees no address of a host in it (is the interface lo up?): %w", err)
	default:
		return err
	}
	return fmt.Errorf("%w (%w)", is, err)
}

// tries bounds how often Apply begins anew because somebody else changes the table
// at the same time.
const tries = 3

// Apply implements [Backend]. A service that the kernel does not take, for want of its
// scheduler perhaps, keeps no other from being carried out.
func (k *Kernel) Apply(ctx context.Context, t Table) error {
	if err := t.Validate(); err != nil {
		return err
	}
	return with(func(w *genl) error {
		for try := 1; ; try++ {
			have, err := w.read(ctx)
			if err != nil {
				return err
			}
			if try == 1 && len(Diff(have, k.applied, nil)) > 0 {
				k.repairs++
			}
			if err = w.reconcile(Diff(have, t, k.applied.keys())); err == nil || try == tries {
				k.applied = t.clone()
				return err
			}
		}
	})
}

// Zero implements [Backend].
func (k *Kernel) Zero(_ context.Context, s *Service) error {
	return with(func(w *genl) error {
		var data []byte
		if s != nil {
			data = s.key()
		}
		if err := w.tell(cmdZero, data); err != nil {
			return fmt.Errorf("IPVS: zeroing counters: %w", meaning(DeleteService, err))
		}
		return nil
	})
}

// Flush implements [Backend].
func (k *Kernel) Flush(context.Context) error {
	return with(func(w *genl) error {
		if err := w.tell(cmdFlush, nil); err != nil {
			return fmt.Errorf("IPVS: removing all services: %w", err)
		}
		return nil
	})
}

// Info is the version of IPVS and the number of buckets of its connection table.
func (k *Kernel) Info() (version string, size int, err error) {
	err = with(func(w *genl) error {
		err := w.ask(cmdGetInfo, 0, nil, func(b []byte) error {
			return each(b, func(typ uint16, b []byte) error {
				switch v := native(b); typ {
				case 1:
					version = fmt.Sprintf("%d.%d.%d", v>>16&0xff, v>>8&0xff, v&0xff)
				case 2:
					size = int(v)
				}
				return nil
			})
		})
		if err != nil {
			return fmt.Errorf("asking IPVS for its version: %w", err)
		}
		return nil
	})
	return version, size, err
}
