package e2e

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

// consoleTab is the console in a real browser.
type consoleTab struct {
	*cluster
	ctx context.Context
}

// openConsole starts a console for litsha22 beside the browser, and logs in.
func openConsole(c *cluster) *consoleTab {
	t, dir := c.t, c.t.TempDir()
	root, err := c.nodes["litsha22"].Root()
	if err != nil {
		t.Fatal(err)
	}
	c.expectExit("litsha22", 0, "echo a password | quorate remote passwd root")
	cmd := exec.CommandContext(t.Context(), program(t)["/lab/bin/quorate"], "console", "--listen", "127.0.0.1:0", "--state-dir", dir)
	// Only root can follow the path into the node, and the console does not stay root.
	cmd.Dir, cmd.Env = root+"/run/heartbeat", append(os.Environ(), "HA_RUNDIR=.")
	log, err := cmd.StderrPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // killed with the test's context
	line, _ := bufio.NewReader(log).ReadString('\n')
	go io.Copy(io.Discard, log)
	url := regexp.MustCompile(`https://[^;]+`).FindString(line)
	if url == "" {
		t.Fatalf("the console says: %s", line)
	}
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath("chromium"), chromedp.DisableGPU, chromedp.IgnoreCertErrors, chromedp.WindowSize(1200, 900),
		chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"),
		chromedp.Flag("disable-quic", true), chromedp.Flag("disable-component-update", true), chromedp.Flag("no-proxy-server", true), chromedp.Flag("no-sandbox", os.Geteuid() == 0), chromedp.WSURLReadTimeout(2*patience))
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
	t.Cleanup(cancel)
	ctx, cancel = chromedp.NewExecAllocator(ctx, options...)
	t.Cleanup(cancel)
	ctx, cancel = chromedp.NewContext(ctx)
	t.Cleanup(cancel)
	if err := chromedp.Do(ctx, chromedp.Navigate(url)); err != nil {
		t.Fatal(err)
	}
	tab := &consoleTab{c, ctx}
	tab.fill("#login", "user", "root", "password", "a password")
	tab.click("#login button")
	return tab
}

// act runs a statement on the element e once it is visible. Finding and using it is one
// step, because the live page replaces elements at any time.
func (b *consoleTab) act(selector, statement string) {
	b.t.Helper()
	b.until(selector+": "+statement, func() (bool, string) {
		seen, err := chromedp.Run(b.ctx, chromedp.Evaluate[string](fmt.Sprintf(`(() => {
			const e = document.querySelector(%q);
			if (e?.checkVisibility() && (%s) !== false) return "";
			return "the page shows: " + document.body.innerText })()`, selector, statement)))
		return err == nil && seen == "", fmt.Sprint(seen, err)
	})
}

func (b *consoleTab) click(selector string) {
	b.t.Helper()
	b.act(selector, "e.click()")
}

func (b *consoleTab) shows(selector, text string) {
	b.t.Helper()
	b.act(selector, fmt.Sprintf("e.textContent.includes(%q)", text))
}

func (b *consoleTab) fill(form string, namesAndValues ...string) {
	b.t.Helper()
	for i := 0; i < len(namesAndValues); i += 2 {
		b.act(fmt.Sprintf("%s [name=%q]", form, namesAndValues[i]), fmt.Sprintf("e.value = %q", namesAndValues[i+1]))
	}
}

// confirm checks the preview and has the change made.
func (b *consoleTab) confirm(text string) {
	b.t.Helper()
	b.shows("#ask", text)
	b.click("#ask .main")
	b.act("body", `!document.querySelector("#ask").open`)
}

// look checks that what is shown fits a phone without scrolling sideways, and takes screenshots.
func (b *consoleTab) look(name string) {
	b.t.Helper()
	b.screenshot(name)
	if err := chromedp.Do(b.ctx, chromedp.EmulateViewport(360, 740)); err != nil {
		b.t.Fatal(err)
	}
	b.screenshot(name + "-phone")
	b.act("body", `innerWidth == 360 && [document.documentElement, ...document.querySelectorAll("dialog[open], .tree, .node, .findings")].every(x => x.scrollWidth <= x.clientWidth)`)
	if err := chromedp.Do(b.ctx, chromedp.EmulateReset()); err != nil {
		b.t.Fatal(err)
	}
}

// screenshot saves a picture if QUORATE_SCREENSHOTS names a directory.
func (b *consoleTab) screenshot(name string) {
	dir := os.Getenv("QUORATE_SCREENSHOTS")
	if dir == "" {
		return
	}
	png, err := chromedp.Run(b.ctx, chromedp.CaptureScreenshot())
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, name+".png"), png, 0o644)
	}
	if err != nil {
		b.t.Error(err)
	}
}

func TestConsoleInChromium(t *testing.T) {
	t.Parallel()
	c := operatedCluster(t, "chromium")
	b := openConsole(c)
	const editor, preview = "#side .editor", "#side .editor .main"
	add := func(button, agent string, fields ...string) {
		t.Helper()
		b.click(button)
		b.fill(editor, "agent", agent)
		b.click(preview)
		b.fill(editor, fields...)
	}
	edit := func(id string, fields ...string) {
		t.Helper()
		b.click(`[id="about ` + id + `"]`)
		b.click("#side button[data-look=form]")
		b.fill(editor, fields...)
	}
	b.shows(".cluster.good", "The cluster is healthy")

	// A mistake is named in the preview; an address that fails everywhere turns the headline red.
	add("#add-resource", "IPaddr", "resource", "mail", "param.ip", "<b>nonsense")
	b.click(preview)
	b.shows("#ask .warn", "<b>nonsense")
	b.look("objection")
	b.click("#ask .close")
	b.fill(editor, "param.ip", "198.51.100.1")
	b.click(preview)
	b.confirm("Start mail")
	b.shows(".cluster.bad", "start of mail failed")
	b.look("down")

	edit("mail", "param.ip", "192.168.71.206")
	b.click(preview)
	b.shows("#ask del", "198.51.100.1")
	b.confirm("192.168.71.206")
	c.expectExit("litsha22", 0, "quorate resource retry mail")
	b.shows(".cluster.good", "healthy")

	mail := netip.MustParseAddr("192.168.71.206")
	b.click("#constraints")
	b.fill(editor, "resource", "mail", "prefer", "litsha23", "after", "vip")
	b.click(preview)
	b.confirm("prefer: litsha23")
	c.owned(mail, "litsha23")
	const constraint = "#side .constraint:has([value=mail-prefers-litsha23])"
	b.fill(constraint, "value", "-INFINITY")
	b.look("constraints")
	b.click(constraint + " .changes")
	b.confirm("Move mail")
	c.ownedByOther(mail, "litsha23")
	b.shows(constraint, "mail avoids litsha23")
	b.click("#side .close")

	add("#add-fence", switchAgent, "resource", "pdu", "targets", strings.Join(directors, " "))
	b.click("#side .more summary")
	b.fill(editor, "param.switch", switchDir)
	b.look("fence")
	b.click(preview)
	b.confirm("pcmk_host_list")
	c.eventuallyPrints("litsha22", "quorate fence test", "pdu for litsha21", ": ok")

	// A password never reaches the browser, and survives an edit of something else.
	c.expectExit("litsha22", 0, "quorate resource set pdu password=hush --force")
	edit("pdu", "param.pcmk_host_list", "litsha21")
	b.act("body", `!e.innerHTML.includes("hush")`)
	b.click(preview)
	b.confirm("Change pdu")
	c.expectExit("litsha22", 0, "crm_resource -r pdu -g password", "hush")
	b.click("nav [data-look=log]")
	b.click("#side .log li:nth-child(2) button")
	b.shows("#side ins", "password: ")
	b.act("body", `!e.innerHTML.includes("hush")`)
	b.look("diff")
	b.click("#side .close")

	b.click("nav [data-look=timeline]")
	b.shows("#side .timeline", "vip started on litsha21")
	b.look("events")
	b.click("#side .close")
	c.expectExit("litsha22", 0, "quorate resource set pdu password= pcmk_host_list= && quorate fence enable && quorate node standby litsha23")
	b.shows(".cluster.good", "litsha23 is in standby")
	b.shows("#resources", "192.168.71.206")
	b.look("console")
	b.click(`[id="node litsha21"]`)
	b.shows("#side", "If litsha21 is lost")
	b.look("node")
	b.click("#side .close")
	c.expectExit("litsha22", 0, "quorate node standby litsha22")
	b.shows(".cluster.busy", "would run nowhere (litsha22, litsha23: in standby)")
	b.shows(".failover.fails", "nowhere")
	c.expectExit("litsha22", 0, "quorate lvs add www 192.168.71.208:80 --real 192.168.71.209 --no-wait")
	b.shows(".service", "192.168.71.209")
	b.act(".service", "e.scrollIntoView()")
	b.look("service")
}
