package setup

import (
	"archive/tar"
	"bufio"
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"path/filepath"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/auth/secrets"
	"github.com/quorate/quorate/pkg/sys/bounded"
)

// This file holds quorate backup and quorate restore. A backup never contains
// cluster.db: a node that went back to old promises could help to form two quorums.

// The members of the archive, a gzip-compressed tar file.
const (
	manifestName = "manifest.json"
	cibName      = "cib.xml"
	historyName  = "history.db"
	secretsName  = "secrets.json"
	configPrefix = "ha.d/"
)

const (
	format = 1
	// maxArchive bounds the unpacked size, in bytes.
	maxArchive = 256 << 20
	// maxMembers and maxName bound the number of members and the length of a name.
	maxMembers = 100_000
	maxName    = 4096
)

var errTooLarge = fmt.Errorf("it unpacks to more than %d MB; a backup holds no more, so move large files out of the configuration directory", maxArchive>>20)

type manifest struct {
	Format  int       `json:"format"`
	Node    string    `json:"node"`
	Time    time.Time `json:"time"`
	Program string    `json:"program"`
	// Owners tells that the members below ha.d/ carry their owners, and that directories
	// and symbolic links are among them. Older programs skip those, so the format is the same.
	Owners bool `json:"owners,omitempty"`
}

// archivedFile is a file, directory or symbolic link of the configuration directory, named
// relative to it.
type archivedFile struct {
	name  string
	mode  fs.FileMode
	data  []byte
	link  string
	owner *owner // nil if unknown
}

// unowned is the user and group name of a member that goes to whoever restores it.
const unowned = "-"

func (f archivedFile) header(at time.Time) *tar.Header {
	h := &tar.Header{Name: f.name, Mode: int64(f.mode.Perm()), Size: int64(len(f.data)), ModTime: at, Uname: unowned, Gname: unowned}
	for bit, mode := range map[int64]fs.FileMode{0o4000: fs.ModeSetuid, 0o2000: fs.ModeSetgid, 0o1000: fs.ModeSticky} {
		if f.mode&mode != 0 {
			h.Mode |= bit
		}
	}
	if o := f.owner; o != nil {
		h.Uid, h.Uname, h.Gid, h.Gname = o.user.id, o.user.name, o.group.id, o.group.name
	}
	if f.mode.IsDir() {
		h.Typeflag, h.Name = tar.TypeDir, path.Clean(f.name)+"/"
	} else if f.link != "" {
		h.Typeflag, h.Linkname = tar.TypeSymlink, f.link
	}
	return h
}

// archive is a backup in memory.
type archive struct {
	manifest manifest
	root     *cib.Element // nil with "crm no", where haresources is the configuration
	history  []byte
	secrets  secrets.Set
	files    []archivedFile
}

func (a *archive) encode() ([]byte, error) {
	head, err := json.Marshal(a.manifest)
	if err != nil {
		return nil, err
	}
	members := []archivedFile{{name: manifestName, mode: 0o600, data: head}, {name: secretsName, mode: 0o600, data: a.secrets.Encode()}}
	if a.root != nil {
		members = append(members, archivedFile{name: cibName, mode: 0o600, data: cib.Print(a.root)})
	}
	if a.history != nil {
		members = append(members, archivedFile{name: historyName, mode: 0o600, data: a.history})
	}
	for _, f := range a.files {
		f.name = configPrefix + f.name
		members = append(members, f)
	}
	var b bytes.Buffer
	zw := gzip.NewWriter(&b)
	tw := tar.NewWriter(zw)
	for _, f := range members {
		if err := tw.WriteHeader(f.header(a.manifest.Time)); err != nil {
			return nil, err
		}
		if _, err := tw.Write(f.data); err != nil {
			return nil, err
		}
	}
	err = errors.Join(tw.Close(), zw.Close())
	return b.Bytes(), err
}

// decode reads and checks a whole backup, or a plain CIB.
func decode(r io.Reader, name string) (*archive, error) {
	a, in := new(archive), bufio.NewReader(r)
	if magic, _ := in.Peek(2); string(magic) != "\x1f\x8b" {
		if err := a.readCIB(in, name); err != nil {
			return nil, fmt.Errorf("%s is neither a backup nor a usable CIB: %w", name, err)
		}
		return a, nil
	}
	if err := a.unpack(in); err != nil {
		return nil, fmt.Errorf("%s is not a usable backup: %w", name, err)
	}
	return a, nil
}

// unpack goes through the archive twice. The first time it keeps only the compressed
// bytes, so that a small file that unpacks to too much is refused without being held.
func (a *archive) unpack(r io.Reader) error {
	var packed bytes.Buffer
	if err := members(io.TeeReader(bounded.Reader(r, "it", maxArchive), &packed), a.takeManifest); err != nil {
		return err
	}
	if a.manifest.Format == 0 {
		return errors.New("it has no " + manifestName + ", so quorate backup did not write it")
	}
	if err := members(&packed, a.take); err != nil {
		return err
	}
	_, err := treeOf(a.files)
	return err
}

// members hands each member to take, with a clean name.
func members(r io.Reader, take func(name string, h *tar.Header, content io.Reader) error) error {
	damaged := func(err error) error {
		if errors.Is(err, bounded.ErrTooLarge) {
			return errTooLarge
		}
		return fmt.Errorf("it is damaged or incomplete (%w)", err)
	}
	zr, err := gzip.NewReader(r)
	if err != nil {
		return err
	}
	all := bounded.Reader(zr, "it", maxArchive)
	tr := tar.NewReader(all)
	for n, left := 0, int64(maxArchive); ; n++ {
		h, err := tr.Next()
		if err == io.EOF {
			break
		}
		if err != nil {
			return damaged(err)
		}
		name := strings.TrimPrefix(h.Name, "./")
		below, config := strings.CutPrefix(name, configPrefix)
		switch left -= h.Size; { // a sparse member is larger than its place in the archive
		case left < 0:
			return errTooLarge
		case n == maxMembers || len(h.Name)+len(h.Linkname)+len(h.Uname)+len(h.Gname) > 2*maxName:
			return fmt.Errorf("it has more than %d members, or a name of more than %d bytes", maxMembers, maxName)
		case !filepath.IsLocal(cmp.Or(below, ".")):
			return fmt.Errorf("the name %q leads out of its directory", h.Name)
		case config && h.Size > maxConfigFile || (name == manifestName || name == secretsName) && h.Size > bounded.Config:
			return fmt.Errorf("%q is larger than quorate backup writes it", h.Name)
		}
		if err := take(name, h, tr); errors.Is(err, io.ErrUnexpectedEOF) {
			return damaged(err)
		} else if err != nil {
			return err
		}
	}
	if _, err := io.Copy(io.Discard, bounded.Reader(all, "it", bounded.Config)); err != nil { // the checksum comes last
		return fmt.Errorf("it is damaged or incomplete (%w)", err)
	}
	return nil
}

func (a *archive) takeManifest(name string, h *tar.Header, content io.Reader) error {
	if name != manifestName || h.Typeflag != tar.TypeReg {
		return nil
	}
	data, err := io.ReadAll(content)
	if err != nil {
		return err
	}
	if err = json.Unmarshal(data, &a.manifest); err == nil && a.manifest.Format > format {
		err = fmt.Errorf("it has format %d; restore it with Quorate %s or later", a.manifest.Format, a.manifest.Program)
	}
	return err
}

func (a *archive) take(name string, h *tar.Header, content io.Reader) error {
	below, config := strings.CutPrefix(name, configPrefix)
	regular := h.Typeflag == tar.TypeReg
	f := archivedFile{name: path.Clean(below), mode: h.FileInfo().Mode() & modeBits}
	switch {
	case regular && name == cibName:
		return a.readCIB(content, cibName)
	case regular && (config || name == historyName || name == secretsName):
		f.data = make([]byte, h.Size)
		if _, err := io.ReadFull(content, f.data); err != nil {
			return err
		}
	case config && a.manifest.Owners && h.Typeflag == tar.TypeDir:
		f.mode |= fs.ModeDir
	case config && a.manifest.Owners && h.Typeflag == tar.TypeSymlink && h.Linkname != "":
		f.mode, f.link = f.mode|fs.ModeSymlink, h.Linkname
	default:
		return nil
	}
	var err error
	switch {
	case config:
		if a.manifest.Owners && h.Uname != unowned {
			f.owner = &owner{account{h.Uid, h.Uname}, account{h.Gid, h.Gname}}
		}
		a.files = append(a.files, f)
	case name == historyName:
		a.history = f.data
	default:
		a.secrets, err = secrets.Decode(f.data)
	}
	return err
}

func (a *archive) readCIB(r io.Reader, name string) error {
	root, _, err := cib.Read(r, name)
	if err != nil {
		return err
	}
	if root.Name != "cib" || root.First("configuration") == nil {
		return fmt.Errorf("%s: <cib> with a <configuration> is expected", name)
	}
	a.root = lasting(root)
	return nil
}

// lasting leaves out what is true of one moment only. That includes granted tickets:
// another site may hold them by the time of the restore.
func lasting(root *cib.Element) *cib.Element {
	return root.WithChildren(root.First("configuration"), cib.New("status")).WithoutAttr("have-quorum").WithoutAttr("dc-uuid")
}

// summary says what the backup holds.
func (a *archive) summary() string {
	var parts []string
	if a.root != nil {
		parts = append(parts, "configuration "+cib.VersionOf(a.root).Configuration())
	}
	if a.history != nil {
		parts = append(parts, "its history")
	}
	files := 0
	for i, f := range a.files {
		if !f.mode.IsDir() && (i == 0 || a.files[i-1].name != f.name) { // a link and its copy are one
			files++
		}
	}
	secrets := 0
	for _, e := range a.secrets {
		if e.Value != "" {
			secrets++
		}
	}
	return strings.Join(append(parts, fmt.Sprintf("%d file(s), %d secret(s)", files, secrets)), ", ")
}
