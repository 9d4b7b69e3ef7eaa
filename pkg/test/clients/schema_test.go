package clients

import (
	"bytes"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// schema is the grammar of the XML form of Pacemaker's commands.
const schema = "/usr/share/pacemaker/api/api-result.rng"

// needsSchema skips a test where there is nothing to judge the XML form.
func needsSchema(t *testing.T) {
	t.Helper()
	if _, err := os.Stat(schema); err != nil {
		t.Skipf("SKIPPED: Debian's pacemaker-common is not installed: %v", err)
	}
	if _, err := exec.LookPath("xmllint"); err != nil {
		t.Skipf("SKIPPED: Debian's libxml2-utils is not installed: %v", err)
	}
}

// document is the XML form of a command line.
type document struct{ line, text string }

// valid has xmllint judge documents.
func valid(t *testing.T, docs []document) {
	t.Helper()
	dir := t.TempDir()
	var files []string
	for i, d := range docs {
		files = append(files, filepath.Join(dir, fmt.Sprintf("%04d.xml", i)))
		if err := os.WriteFile(files[i], []byte(d.text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	out, _ := exec.Command("xmllint", append([]string{"--noout", "--relaxng", schema}, files...)...).CombinedOutput()
	valid := 0
	for i, f := range files {
		if bytes.Contains(out, []byte(f+" validates")) {
			valid++
			continue
		}
		var why []string
		for line := range strings.Lines(string(out)) {
			if strings.HasPrefix(line, f) {
				why = append(why, line)
			}
		}
		t.Errorf("%s: not valid\n%s", docs[i].line, strings.Join(why, ""))
	}
	t.Logf("%d of %d documents are valid by %s", valid, len(files), schema)
}

// TestSchema has xmllint judge the XML form of every command.
func TestSchema(t *testing.T) {
	needsSchema(t)
	var docs []document
	file := filepath.Join(t.TempDir(), "cib.xml")
	for _, s := range script(t, "schema.txt") {
		data, err := os.ReadFile(filepath.Join("testdata", s.file))
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, data, 0o600); err != nil {
			t.Fatal(err)
		}
		docs = append(docs, document{s.line, run(t, tools, file, append(s.args, "--output-as=xml"), "").Stdout})
	}
	valid(t, docs)
}

// TestExporter has Debian's exporter for Prometheus read our commands.
func TestExporter(t *testing.T) {
	const exporter = "/usr/bin/ha_cluster_exporter"
	if _, err := os.Stat(exporter); err != nil {
		t.Skipf("Debian's prometheus-hacluster-exporter is not installed: %v", err)
	}
	data, err := os.ReadFile("testdata/rich.xml")
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "cib.xml")
	if err := os.WriteFile(file, data, 0o600); err != nil {
		t.Fatal(err)
	}
	// Nobody else takes a port of this address between the look and the exporter.
	const address = "127.89.0.1"
	l, err := net.Listen("tcp", address+":0")
	if err != nil {
		t.Fatal(err)
	}
	_, port, _ := net.SplitHostPort(l.Addr().String())
	l.Close()
	cmd := exec.Command(exporter, "--web.listen-address="+address+":"+port, "--address="+address, "--port="+port,
		"--crm-mon-path="+filepath.Join(tools, "crm_mon"), "--cibadmin-path="+filepath.Join(tools, "cibadmin"))
	cmd.Env = append(os.Environ(), "CIB_file="+file)
	var log bytes.Buffer
	cmd.Stdout, cmd.Stderr = &log, &log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	}()
	deadline := time.Now().Add(time.Minute)
	for {
		resp, err := http.Get("http://" + address + ":" + port + "/metrics")
		if err == nil {
			var body bytes.Buffer
			_, _ = body.ReadFrom(resp.Body)
			resp.Body.Close()
			if !strings.Contains(body.String(), `ha_cluster_scrape_success{collector="pacemaker"} 1`) {
				t.Errorf("the exporter could not read our commands:\n%s", log.String())
				for line := range strings.Lines(body.String()) {
					if strings.Contains(line, "scrape_success") {
						t.Log(line)
					}
				}
			}
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("the exporter does not answer: %v\n%s", err, log.String())
		}
		time.Sleep(50 * time.Millisecond)
	}
}
