package oraclefuzz

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/compat/crmsimulate"
)

const (
	goldenFile  = "testdata/golden.json.gz"
	goldenCases = 150
)

// goldenCase is a generated document with the answers of Pacemaker's crm_simulate. The
// document is stored because a seed gives another one when the generator changes.
type goldenCase struct {
	Seed                        uint64
	CIB, Graph, Scores, Summary string
}

// TestGolden compares actions, parameters, order, scores and text with recorded answers,
// so it needs nothing installed. RECORD=1 records them again from crm_simulate.
func TestGolden(t *testing.T) {
	local := time.Local
	time.Local = time.UTC // as the oracle is run
	defer func() { time.Local = local }()
	if os.Getenv("RECORD") != "" {
		recordGolden(t)
	}
	ours := &Command{Dir: t.TempDir(), Call: func(args []string, stdout, stderr io.Writer) int {
		return crmsimulate.Run(&cli.Env{Stdin: strings.NewReader(""), Stdout: stdout, Stderr: stderr}, args)
	}}
	for _, c := range readGolden(t) {
		root, err := cib.Parse([]byte(c.CIB), goldenFile)
		if err != nil {
			t.Fatal(err)
		}
		want := &Outcome{Scores: c.Scores, Summary: c.Summary}
		if want.Graph, err = ReadGraph([]byte(c.Graph)); err != nil {
			t.Fatal(err)
		}
		got := ours.Run(root, WantGraph|WantSummary)
		got.Messages = ""
		if ds := Compare(want, got); len(ds) > 0 {
			t.Errorf("seed %d:\n%s\nits input: zcat %s | jq -r '.[] | select(.Seed == %[1]d).CIB'", c.Seed, Report(ds, 10), goldenFile)
		}
	}
}

func readGolden(t *testing.T) (cases []goldenCase) {
	data, err := os.ReadFile(goldenFile)
	if err != nil {
		t.Fatal(err)
	}
	z, err := gzip.NewReader(bytes.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}
	if err := json.NewDecoder(z).Decode(&cases); err != nil || len(cases) != goldenCases {
		t.Fatalf("%s has %d cases, want %d (%v)", goldenFile, len(cases), goldenCases, err)
	}
	return cases
}

// recordGolden takes the first seeds for which the oracle makes a valid transition.
// Our own answer plays no part in the choice.
func recordGolden(t *testing.T) {
	oracle := oracleFor(t)
	var cases []goldenCase
	for seed := uint64(1); len(cases) < goldenCases; seed++ {
		if seed > 2*goldenCases {
			t.Fatal("crm_simulate fails on most documents")
		}
		root, err := GenerateMore(seed)
		if err != nil {
			t.Fatal(err)
		}
		if o := oracle.Run(root, WantGraph|WantSummary); o.Err == nil && !o.Stuck {
			cases = append(cases, goldenCase{seed, string(cib.Print(root)), string(oracle.graph), o.Scores, o.Summary})
		}
	}
	var b bytes.Buffer
	z := gzip.NewWriter(&b)
	enc := json.NewEncoder(z)
	enc.SetEscapeHTML(false)
	if err := errors.Join(enc.Encode(cases), z.Close(), os.WriteFile(goldenFile, b.Bytes(), 0o644)); err != nil {
		t.Fatal(err)
	}
}
