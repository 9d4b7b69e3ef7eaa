package daemon

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"strings"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pkg/sys/bounded"
)

// levelNews is printed as "info", but is never taken for a step.
const levelNews = slog.LevelInfo + 1

// step reports whether a line only follows the inner workings of the cluster, as Heartbeat's
// processes narrated them. The brief log leaves those out.
func step(level slog.Level, component string) bool {
	switch component {
	case "crmd", "cib", "attrd", "pengine", "tengine":
		return level == slog.LevelInfo
	}
	return false
}

// routine reports whether a line only says that an agent has asked for an attribute that is
// not set, which pgsqlms does several times in each operation.
func routine(line string) bool {
	return strings.HasPrefix(line, "RA output: ") && strings.Contains(line, ") attrd_updater: Could not query value of ") && strings.HasSuffix(line, "attribute does not exist")
}

// tellNews logs a line that every style shows.
func tellNews(log *slog.Logger, component, text string) {
	log.Log(context.Background(), levelNews, text, "component", component)
}

// detailSize is where the file of all lines is moved aside. It is small, because the file
// shares its disk with the cluster's state.
const detailSize = 8 << 20

// detailFile is the path of a file that takes every line beside a brief log.
type detailFile string

func (path detailFile) Write(lines []byte) (int, error) {
	name := string(path)
	if fi, err := os.Stat(name); err == nil && fi.Size() >= detailSize {
		if err := os.Rename(name, name+bounded.OldSuffix); err != nil {
			return 0, err
		}
	}
	f, err := os.OpenFile(name, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	return f.Write(lines)
}

// logViews gives a brief log one line for each view, in place of the steps that lead to it.
func logViews(ctx context.Context, cluster ccm.Cluster, log *slog.Logger) {
	var old ccm.View
	for {
		view, changed := cluster.View()
		// Between two views quorum is undecided, not lost.
		if view.Event != agree.EventNotPrimary {
			if level, text := viewLine(old, view); text != "" {
				log.Log(ctx, level, text, "component", "ccm")
			}
			old = view
		}
		select {
		case <-ctx.Done():
			return
		case <-changed:
		}
	}
}

// viewLine describes a view; the text is empty if that is no news.
func viewLine(old, v ccm.View) (slog.Level, string) {
	switch members := strings.Join(memberNames(v), ", "); {
	case old.Quorum && !v.Quorum && v.Cause != agree.CauseLeaving:
		return slog.LevelWarn, fmt.Sprintf("quorum is lost; this node hears %s; %s", members, v.Reason)
	case v.Quorum && (!old.Quorum || old.Instance != v.Instance):
		return slog.LevelInfo, fmt.Sprintf("members: %s; DC: %s; %s", members, v.DC, v.Reason)
	}
	return slog.LevelInfo, ""
}

func memberNames(v ccm.View) (names []string) {
	for _, m := range v.Members {
		names = append(names, m.Name)
	}
	return names
}
