package lvsimport

import (
	"cmp"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/pkg/sys/shell"
)

// tracks adds what an instance or a sync group tracks. Without weighted, only what has no weight counts.
func (k *keepalived) tracks(s *statement, g *Group, weighted bool) {
	add := func(use *statement, t Track, parts func(Track) []Track) {
		if len(use.args) > 0 && use.args[0] == "weight" && !t.weigh(use.rest()[1:]) {
			use.refuse("write weight NUMBER [reverse]")
			return
		}
		switch {
		case t.Weight != 0 && !weighted:
			use.remark(Unneeded, "keepalived ignores weighted tracking in a sync group")
			return
		case t.Weight != 0:
			use.remark(Changed, "any weight outweighs the preferred node; the node with the least failed weight wins")
		}
		for _, t := range parts(t) {
			if !slices.Contains(g.Tracks, t) {
				g.Tracks = append(g.Tracks, t)
			}
		}
	}
	whole := func(t Track) []Track { return []Track{t} }
	for _, use := range s.entries("track_interface") {
		add(use, interfaceTrack(use.keyword), whole)
	}
	for _, use := range s.entries("track_script") {
		if t, ok := defined(use, k.top.named("vrrp_script", use.keyword), "vrrp_script", k.trackScript); ok {
			add(use, t, whole)
		}
	}
	for _, use := range s.entries("track_process") {
		if t, ok := defined(use, k.top.named("vrrp_track_process", use.keyword), "vrrp_track_process", k.trackProcess); ok {
			add(use, t, whole)
		}
	}
	for _, use := range s.entries("track_file") {
		def := cmp.Or(k.top.named("track_file", use.keyword), k.top.named("vrrp_track_file", use.keyword))
		if t, ok := defined(use, def, "track_file", trackFile); ok {
			add(use, t, fileTests)
		}
	}
}

// everySecond is a track that keepalived learns of at once, and the agent by looking.
func everySecond(name string) Track {
	return Track{Name: name, Interval: time.Second, Timeout: 10 * time.Second, Rise: 1, Fall: 1}
}

func interfaceTrack(name string) Track {
	t := everySecond(name)
	t.Interface, t.Timeout = name, time.Second
	return t
}

// defined reads the block that a line of a track list names.
func defined(use, def *statement, kind string, read func(def *statement) Track) (Track, bool) {
	if def == nil {
		use.refuse("there is no %s of this name", kind)
		return Track{}, false
	}
	t := read(def)
	if w := def.one("weight"); w != nil && !t.weigh(w.rest()) {
		w.refuse("write weight NUMBER [reverse], from -254 to 254; %d is used", t.Weight)
	}
	if t.Script+t.Process == "" {
		use.refuse("its %s is not usable", kind)
		return t, false
	}
	return t, true
}

// weigh reads NUMBER [reverse|noreverse].
func (t *Track) weigh(words []string) bool {
	number, mode, _ := strings.Cut(strings.Join(words, " "), " ")
	n, err := strconv.Atoi(number)
	if err != nil || n < -254 || n > 254 || !slices.Contains([]string{"", "reverse", "noreverse", "no_reverse"}, mode) {
		return false
	}
	t.Weight, t.Reverse = n, mode == "reverse" || mode == "" && t.Reverse
	return true
}

func (k *keepalived) trackScript(def *statement) Track {
	t := Track{Name: def.arg(0), Script: k.blockScript(def, "script").shell(), Interval: def.one("interval").seconds(time.Second),
		Rise: def.one("rise").number(1, 1, 1000), Fall: def.one("fall").number(1, 1, 1000)}
	t.Timeout = def.one("timeout").seconds(t.Interval)
	return t
}

// trackProcess reads a vrrp_track_process. Its default weight is 0 in keepalived 2.2, although the manual says 1.
func (k *keepalived) trackProcess(def *statement) Track {
	t, words := everySecond(def.arg(0)), def.one("process").rest()
	looks := func(keyword string) int {
		delay := def.one("delay").pause()
		if own := def.one(keyword); own != nil {
			delay = own.pause()
		}
		return 1 + checksIn(delay, t.Interval)
	}
	t.Rise, t.Fall = looks("fork_delay"), looks("terminate_delay")
	const unlimited = 1<<31 - 1
	most, match, full := def.one("quorum_max").number(unlimited, 0, unlimited), def.one("param_match"), def.one("full_command").on()
	least := def.one("quorum").number(min(1, most), 1, unlimited)
	if len(words) == 0 || strings.TrimSpace(words[0]) == "" {
		return t
	}
	if filepath.Base(words[0]) == "keepalived" && least > 0 {
		def.remark(Warning, "it looks for keepalived and would fail once that is gone, so it is left out")
		return t
	}
	byName := len(words) == 1 && match == nil && !full && !strings.Contains(words[0], "/")
	if byName && least == 1 && most == unlimited {
		t.Process = words[0]
		return t
	}
	search := processNamed(words[0])
	if !byName {
		end := "$"
		switch mode := match.arg(0); {
		case len(words) > 1 && mode == "initial":
			end = ""
		case len(words) > 1 && mode == "partial", len(words) == 1 && match == nil:
			end = "( |$)"
		}
		search = "-f -- " + shell.Quote("^"+regexp.QuoteMeta(strings.Join(words, " "))+end)
	}
	if err := k.host.unusable("pgrep", false); err != nil {
		def.remark(Warning, "%v; every node needs it to count processes", err)
	}
	if t.Script = fmt.Sprintf(`n=$(pgrep -c %s); [ "$n" -ge %d ]`, search, least); most != unlimited {
		t.Script += fmt.Sprintf(` && [ "$n" -le %d ]`, most)
	}
	return t
}

// processNamed returns the arguments of pgrep for a name, of which the kernel keeps 15 characters.
func processNamed(name string) string {
	return "-x -- " + shell.Quote(regexp.QuoteMeta(fmt.Sprintf("%.15s", name)))
}

// checksIn returns how many intervals cover a time.
func checksIn(d, interval time.Duration) int {
	return int(min((d+interval-1)/interval, 100_000))
}

// trackFile returns a track whose script only sets v to the number in the file; see [fileTests].
func trackFile(def *statement) Track {
	t, initial := everySecond(def.arg(0)), 0
	t.Weight = 1
	if init := def.one("init_file"); init != nil {
		if words := init.rest(); len(words) > 0 {
			initial, _ = strconv.Atoi(words[0]) // or overwrite
		}
		init.remark(Changed, "the file is neither created nor overwritten; while it is missing, its value is %d", initial)
	}
	if file := def.value("file"); file != "" {
		t.Meaning = "the value in " + file
		t.Script = fmt.Sprintf(`v=%d; read -r v _ <%s; v=$(printf %%d "$v" 2>/dev/null)`, initial, shell.Quote(fromRoot("./"+file)))
	}
	return t
}

// fileTests returns the tests of a tracked file. keepalived adds value times weight to the
// priority, and gives up at -254. Tracks know only ok and failed, so each range gets one.
func fileTests(t Track) []Track {
	test := func(suffix, condition, meaning string, weight int) Track {
		part := t
		part.Name, part.Script, part.Weight = t.Name+suffix, t.Script+"; [ "+condition+" ]", weight
		part.Meaning += " " + meaning
		return part
	}
	if t.Weight == 0 {
		return []Track{test("", `"$v" -eq 0`, map[bool]string{false: "is not 0", true: "is 0"}[t.Reverse], 0)}
	}
	if t.Reverse {
		t.Weight, t.Reverse = -t.Weight, false
	}
	change := fmt.Sprintf("$((v * %d))", t.Weight)
	return []Track{
		test("", change+" -gt -254", "lowers the priority by 254 or more", 0),
		test("-lowered", change+" -ge 0", "lowers the priority", t.Weight),
		test("-raised", change+" -gt 0", "does not raise the priority", t.Weight),
	}
}
