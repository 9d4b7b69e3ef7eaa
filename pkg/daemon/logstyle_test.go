package daemon

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pkg/config/hacf"
	"github.com/quorate/quorate/pkg/sys/bounded"
)

func TestLogStyles(t *testing.T) {
	const all = "info: step|info: news|WARN: warning|info: link|"
	texts := func(log string) (out string) {
		for line := range strings.Lines(log) {
			out += strings.SplitN(strings.TrimSpace(line), " ", 3)[2] + "|"
		}
		return out
	}
	var digests []string
	for _, c := range []struct{ lines, shown, detail string }{
		{"", all, ""},
		{"env logstyle=heartbeat\n", all, ""},
		{"env logstyle=brief\ndebug 1\n", all, ""},
		{"env logstyle=brief\n", "info: news|WARN: warning|info: link|", all},
	} {
		conf, _, err := hacf.Parse(strings.NewReader("node a b\nbcast eth0\nlogfacility none\ncrm yes\n"+c.lines), "ha.cf")
		if err != nil {
			t.Fatal(err)
		}
		if digests = append(digests, conf.Digest()); conf.Digest() != digests[0] {
			t.Errorf("%q changes the digest", c.lines)
		}
		var shown bytes.Buffer
		file := filepath.Join(t.TempDir(), "detail")
		o := &outlets{detail: bounded.NewLogQueue(detailFile(file))}
		o.style(conf)
		log := newLogger(&shown, slog.LevelInfo, o)
		log.With("component", "tengine").Info("step")
		tellNews(log, "crmd", "news")
		log.Warn("warning", "component", "crmd")
		log.Info("link")
		o.detail.Close(time.Minute)
		detail, _ := os.ReadFile(file)
		if texts(shown.String()) != c.shown || texts(string(detail)) != c.detail {
			t.Errorf("%q: shown:\n%sdetail:\n%s", c.lines, &shown, detail)
		}
	}
}

func TestQuorumIsLostOnlyAfterItWasThere(t *testing.T) {
	alone := ccm.View{Members: []ccm.Member{{Name: "a"}}}
	formed := ccm.View{Quorum: true, DC: "a", Members: []ccm.Member{{Name: "a"}, {Name: "b"}}}
	if _, text := viewLine(ccm.View{}, alone); text != "" {
		t.Errorf("at the start: %s", text)
	}
	if _, text := viewLine(formed, formed); text != "" {
		t.Errorf("without a change: %s", text)
	}
	if _, text := viewLine(alone, formed); !strings.Contains(text, "a, b") {
		t.Errorf("the members are not named: %q", text)
	}
	if _, text := viewLine(formed, ccm.View{Cause: agree.CauseLeaving}); text != "" {
		t.Errorf("at an orderly stop: %s", text)
	}
	if level, _ := viewLine(formed, alone); level != slog.LevelWarn {
		t.Errorf("the loss of quorum has the level %v", level)
	}
}

func TestDetailFileIsBounded(t *testing.T) {
	path := filepath.Join(t.TempDir(), "detail")
	for _, lines := range [][]byte{make([]byte, detailSize), []byte("new\n")} {
		if _, err := detailFile(path).Write(lines); err != nil {
			t.Fatal(err)
		}
	}
	if text, _ := os.ReadFile(path); string(text) != "new\n" {
		t.Errorf("the file has %d bytes", len(text))
	}
}
