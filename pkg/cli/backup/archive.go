// Package backup holds quorate backup and quorate restore. A backup never contains
// cluster.db: a node that went back to old promises could help to form two quorums.
package backup

import (
	"archive/tar"
	"bufio"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/internal/secretstore"
)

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
)

type manifest struct {
	Format  int       `json:"format"`
	Node    string    `json:"node"`
	Time    time.Time `json:"time"`
	Program string    `json:"program"`
}

// file is a file of the configuration directory, named relative to it.
type file struct {
	name string
	mode fs.FileMode
	data []byte
}

// archive is a backup in memory.
type archive struct {
	manifest manifest
	root     *cib.Element // nil with "crm no", where haresources is the configuration
	history  []byte
	secrets  secretstore.Set
	files    []file
}

func (a *archive) encode() ([]byte, error) {
	head, err := json.Marshal(a.manifest)
	if err != nil {
		return nil, err
	}
	members := []file{{manifestName, 0o600, head}, {secretsName, 0o600, a.secrets.Encode()}}
	if a.root != nil {
		members = append(members, file{cibName, 0o600, cib.Print(a.root)})
	}
	if a.history != nil {
		members = append(members, file{historyName, 0o600, a.history})
	}
	for _, f := range a.files {
		members = append(members, file{configPrefix + f.name, f.mode, f.data})
	}
	var b bytes.Buffer
	zw := gzip.NewWriter(&b)
	tw := tar.NewWriter(zw)
	for _, f := range members {
		if err := tw.WriteHeader(&tar.Header{Name: f.name, Mode: int64(f.mode), Size: int64(len(f.data)), ModTime: a.manifest.Time}); err != nil {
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

func (a *archive) unpack(r io.Reader) error {
	zr, err := gzip.NewReader(r)
	if err != nil {
		return err
	}
	limited := &io.LimitedReader{R: zr, N: maxArchive}
	for tr := tar.NewReader(limited); ; {
		h, err := tr.Next()
		if err == io.EOF {
			break
		}
		if err != nil {
			return fmt.Errorf("it is damaged or incomplete (%w)", err)
		}
		if h.Size > limited.N {
			return fmt.Errorf("it unpacks to more than %d MB", maxArchive>>20)
		}
		data, err := io.ReadAll(tr)
		if err != nil {
			return fmt.Errorf("it is damaged or incomplete (%w)", err)
		}
		if h.Typeflag != tar.TypeReg {
			continue
		}
		if err := a.take(file{strings.TrimPrefix(h.Name, "./"), fs.FileMode(h.Mode).Perm(), data}); err != nil {
			return err
		}
	}
	if _, err := io.Copy(io.Discard, limited); err != nil { // the checksum comes last
		return fmt.Errorf("it is damaged or incomplete (%w)", err)
	}
	if a.manifest.Format == 0 {
		return errors.New("it has no " + manifestName + ", so quorate backup did not write it")
	}
	return nil
}

func (a *archive) take(f file) (err error) {
	switch name, config := strings.CutPrefix(f.name, configPrefix); {
	case !filepath.IsLocal(name):
		return fmt.Errorf("the name %q leads out of its directory", f.name)
	case config:
		a.files = append(a.files, file{name, f.mode, f.data})
	case name == manifestName:
		if err = json.Unmarshal(f.data, &a.manifest); err == nil && a.manifest.Format > format {
			err = fmt.Errorf("it has format %d; restore it with Quorate %s or later", a.manifest.Format, a.manifest.Program)
		}
	case name == cibName:
		err = a.readCIB(bytes.NewReader(f.data), cibName)
	case name == historyName:
		a.history = f.data
	case name == secretsName:
		a.secrets, err = secretstore.Decode(f.data)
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
	secrets := 0
	for _, e := range a.secrets {
		if e.Value != "" {
			secrets++
		}
	}
	return strings.Join(append(parts, fmt.Sprintf("%d file(s), %d secret(s)", len(a.files), secrets)), ", ")
}
