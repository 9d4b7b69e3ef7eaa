package boltfile

import (
	"bytes"
	"encoding/binary"
	"hash/fnv"
	"math"
)

// Version 2 of bbolt's format, in the byte order of the machine. A page begins with its
// id (8 bytes), type (2), count of elements (2) and count of overflow pages (4).
const (
	headerSize  = 16
	elementSize = 16
	bucketSize  = 16
	metaSize    = 64
	magic       = 0xED0CDAED

	branchPage   = 0x01
	leafPage     = 0x02
	metaPage     = 0x04
	freelistPage = 0x10

	maxDepth = 64
)

func u16(b []byte) uint64 { return uint64(binary.NativeEndian.Uint16(b)) }
func u32(b []byte) uint64 { return uint64(binary.NativeEndian.Uint32(b)) }
func u64(b []byte) uint64 { return binary.NativeEndian.Uint64(b) }

// within returns a part of b, and false if it lies outside.
func within(b []byte, offset, size uint64) ([]byte, bool) {
	if n := uint64(len(b)); offset > n || size > n-offset {
		return nil, false
	}
	return b[offset : offset+size], true
}

type meta struct{ pageSize, root, freelist, pages, txid uint64 }

func readMeta(data []byte, id, offset uint64) (meta, error) {
	page, ok := within(data, offset, headerSize+metaSize)
	if !ok {
		return meta{}, damaged("it is truncated")
	}
	b, sum := page[headerSize:], fnv.New64a()
	sum.Write(b[:56])
	if u64(page) != id || u16(page[8:]) != metaPage || u32(b) != magic || u32(b[8:]) < 512 || u64(b[56:]) != sum.Sum64() {
		return meta{}, damaged("meta page %d is invalid", id)
	}
	return meta{pageSize: u32(b[8:]), root: u64(b[16:]), freelist: u64(b[32:]), pages: u64(b[40:]), txid: u64(b[48:])}, nil
}

// verify checks that the pages form a tree with ordered keys. Both meta pages must be
// intact: with one, bbolt would silently undo a transaction that was acknowledged.
func verify(data []byte) error {
	m, err := readMeta(data, 0, 0)
	if err != nil {
		return err
	}
	if other, err := readMeta(data, 1, m.pageSize); err != nil {
		return err
	} else if other.txid > m.txid {
		m = other
	}
	if m.pages > uint64(len(data))/m.pageSize {
		return damaged("it is truncated")
	}
	f := &file{data: data, pageSize: m.pageSize, used: make([]bool, m.pages)}
	if !f.tree(f.page(m.root), nil, nil, 0) || m.freelist != math.MaxUint64 && !f.freelist(f.page(m.freelist)) {
		return damaged("invalid data at page %d", f.at)
	}
	return nil
}

type file struct {
	data     []byte
	pageSize uint64
	used     []bool
	at       uint64 // the page read last
}

// claim reports whether a page exists and has no other use.
func (f *file) claim(id uint64) bool {
	if id < 2 || id >= uint64(len(f.used)) || f.used[id] {
		return false
	}
	f.used[id] = true
	return true
}

// page claims a page with its overflow; nil if that is not possible.
func (f *file) page(id uint64) []byte {
	if !f.claim(id) {
		return nil
	}
	f.at = id
	b := f.data[id*f.pageSize:]
	overflow := u32(b[12:])
	for i := range overflow {
		if !f.claim(id + 1 + i) {
			return nil
		}
	}
	if u64(b) != id {
		return nil
	}
	return b[:(1+overflow)*f.pageSize]
}

// entry is an element of a page: a key with a child page, a value or a bucket.
type entry struct {
	key, value []byte
	child      uint64
	bucket     bool
}

func readEntry(page []byte, i uint64, branch bool) (e entry, ok bool) {
	at := headerSize + i*elementSize
	b, ok := within(page, at, elementSize)
	if !ok {
		return e, false
	}
	if branch {
		e.child = u64(b[8:])
		e.key, ok = within(page, at+u32(b), u32(b[4:]))
		return e, ok
	}
	pair, ok := within(page, at+u32(b[4:]), u32(b[8:])+u32(b[12:]))
	if !ok || u32(b) > 1 {
		return e, false
	}
	return entry{key: pair[:u32(b[8:])], value: pair[u32(b[8:]):], bucket: u32(b) == 1}, true
}

// tree checks a page and all below it. Its keys begin with first and stay under limit;
// nil is no bound.
func (f *file) tree(page, first, limit []byte, depth int) bool {
	if len(page) < headerSize || depth > maxDepth {
		return false
	}
	kind, count := u16(page[8:]), u16(page[10:])
	if kind != leafPage && (kind != branchPage || count == 0) {
		return false
	}
	for i := count; i > 0; i-- {
		e, ok := readEntry(page, i-1, kind == branchPage)
		switch {
		case !ok, len(e.key) == 0, limit != nil && bytes.Compare(e.key, limit) >= 0,
			kind == branchPage && !f.tree(f.page(e.child), e.key, limit, depth+1),
			e.bucket && !f.bucket(e.value, depth+1):
			return false
		}
		limit = e.key
	}
	return first == nil || bytes.Equal(first, limit)
}

// bucket checks the value of a bucket: its root page, or 0 and a leaf page inline.
func (f *file) bucket(value []byte, depth int) bool {
	if len(value) < bucketSize {
		return false
	}
	if root := u64(value); root != 0 {
		return f.tree(f.page(root), nil, nil, depth)
	}
	return f.tree(value[bucketSize:], nil, nil, depth)
}

func (f *file) freelist(page []byte) bool {
	if page == nil || u16(page[8:]) != freelistPage {
		return false
	}
	count, ids := u16(page[10:]), page[headerSize:]
	if count == math.MaxUint16 {
		count, ids = u64(ids), ids[8:]
	}
	for i := range count {
		if id, ok := within(ids, 8*i, 8); !ok || !f.claim(u64(id)) {
			return false
		}
	}
	return true
}
