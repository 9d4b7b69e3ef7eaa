package bounded

import "cmp"

// defaultOutput is how many bytes a Buffer keeps unless it is told otherwise.
const defaultOutput = 1 << 20

// Buffer keeps the beginning of what a program prints. It discards the rest without an
// error, so that the program can finish and its exit code counts.
type Buffer struct {
	// Limit is in bytes; 0 is 1 MiB.
	Limit int
	// Cut tells that something was discarded.
	Cut  bool
	kept []byte
}

// Write implements io.Writer; it never fails.
func (b *Buffer) Write(p []byte) (int, error) {
	n := min(len(p), cmp.Or(b.Limit, defaultOutput)-len(b.kept))
	b.kept, b.Cut = append(b.kept, p[:n]...), b.Cut || n < len(p)
	return len(p), nil
}

// Bytes returns what was kept.
func (b *Buffer) Bytes() []byte { return b.kept }

func (b *Buffer) String() string { return string(b.kept) }
