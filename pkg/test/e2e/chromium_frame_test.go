package e2e

import (
	"fmt"
	"strings"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// These are parts of TestConsoleInChromium. Each finds vip running on litsha21, and leaves it there.

// load starts the page anew at an address below the console's.
func (b *consoleTab) load(address string) {
	b.t.Helper()
	if err := chromedp.Do(b.ctx, chromedp.Navigate("about:blank"), chromedp.Navigate(b.url+"/"+address)); err != nil {
		b.t.Fatal(err)
	}
}

func (b *consoleTab) focused(selector string) {
	b.t.Helper()
	b.act(selector, "e == document.activeElement")
}

// finished waits for the notice of a change that the cluster has carried out, and dismisses it.
func (b *consoleTab) finished(text string) {
	b.t.Helper()
	b.act(".notice.good", fmt.Sprintf(`e.textContent.includes(%q) && e.querySelector("button").click()`, text))
}

func (b *consoleTab) hasValue(selector, value string) {
	b.t.Helper()
	b.act(selector, fmt.Sprintf("e.value == %q", value))
}

func (b *consoleTab) checkAddressesAndKeyboard() {
	const name = `[id="about vip"]`
	b.act(name, "e.focus()")
	b.press(kb.Enter)
	b.shows("#side h2", "vip")
	b.look("about")
	b.press(kb.Tab)
	b.focused("#side [data-do=stop]")
	b.press(kb.Enter)
	b.shows("#ask .steps", "Stop vip")
	b.hides("#ask .diff")
	b.focused("#ask [name=why]")
	b.look("preview")
	b.press("by keyboard" + kb.Enter)
	b.shows(".notice.good", "Done: Stop vip")
	b.look("done")
	b.expectExit("litsha21", 1, "ip -o address | grep -F "+floating.String())
	b.expectExit("litsha22", 0, "quorate cib log -n 1", "by keyboard")
	b.focused("#side [data-do=start]")
	b.hides("#side [data-do=stop], #side [data-do=move]")
	b.press(kb.Enter)
	b.confirm("Start vip")
	b.finished("vip is running on litsha21")
	b.owned(floating, "litsha21")
	b.press(kb.Escape)
	b.focused(name)
	b.act("body", `location.hash == ""`)

	b.act("body", "history.back()")
	b.shows("#side h2", "vip")
	b.load("#node?id=litsha22")
	b.shows("#side h2", "litsha22")
	b.open("about?id=<b>x", "<b>x")
	b.open("visitor", "There is no such view")
	b.click("#side .close")

	// The console's zone is not the browser's.
	b.shows("#cluster", " JST")
	b.open("timeline", "vip started on litsha21")
	b.shows("#side time", " JST")
	b.focused("#side [type=search]")
	b.press("STOPPED vip")
	b.act("#side .timeline", `e.innerText.includes("vip stopped") && !e.innerText.includes("quorum formed")`)

	b.open("options", "batch-limit")
	b.press("partition quorum")
	b.hides(`[id="form batch-limit"]`)
	b.fill(`[id="form no-quorum-policy"]`, "value", "freeze")
	b.look("options")
	b.click(`[id="form no-quorum-policy"] button`)
	b.confirm("no-quorum-policy")
	b.finished("Done: Set no-quorum-policy to freeze")
	b.expectExit("litsha22", 0, "crm_attribute -G -n no-quorum-policy && crm_attribute -D -n no-quorum-policy", "value=freeze")
	b.hasValue("#side [type=search]", "partition quorum")
}

func (b *consoleTab) checkInputIsKept() {
	const move = "#side [data-do=move]"
	b.open("about?id=vip", "Move to")
	b.fill(move, "node", "litsha23", "span", "P1D")
	b.expectExit("litsha22", 0, "quorate node standby litsha22")
	b.act(move, `!e.textContent.includes("litsha22")`)
	b.expectExit("litsha22", 0, "quorate node online litsha22")
	b.shows(move, "litsha22")
	b.hasValue(move+" [name=node]", "litsha23")
	b.hasValue(move+" [name=span]", "P1D")
	b.click(move + " button")
	b.confirm("Move vip to litsha23 until")
	b.finished("vip is running on litsha23")
	b.owned(floating, "litsha23")
	b.act(move, `e.textContent.includes("litsha21") && !e.textContent.includes("litsha23")`)
	b.click("#side [data-do=clear]")
	b.confirm("vip")
	b.finished("vip is running")
	b.hides("#side [data-do=clear]")
	b.expectExit("litsha22", 0, "quorate resource move vip litsha21 && quorate resource clear vip")
	b.owned(floating, "litsha21")

	b.open("agents", "Add a resource")
	b.press("Dumy" + kb.Enter)
	b.shows("#side .editor .error", "Dumy")
	b.hasValue("#side [name=agent]", "Dumy")
	b.look("mistyped")
	b.fill("#side", "agent", "ocf:heartbeat:Dummy")
	b.click("#side .main")
	b.focused("#side [name=resource]")
	b.press("spare" + kb.Escape)
	b.hides("#side")
	b.act("body", "history.back()")
	b.hasValue("#side [name=resource]", "spare")
	b.click("#side .more summary")
	b.fill("#side", "param.state", "/tmp/spare")
	b.look("form")
	b.click("#side .editor .main")
	b.confirm("Start spare")
	b.finished("spare is running")
}

// checkTakeBack removes the resource that checkInputIsKept has added, and keeps a later change.
func (b *consoleTab) checkTakeBack() {
	running := func() (nodes []string) {
		for _, n := range directors {
			if b.sh(n, "test -e /tmp/spare").code == 0 {
				nodes = append(nodes, n)
			}
		}
		return nodes
	}
	if on := running(); len(on) != 1 {
		b.t.Fatalf("spare runs on %v", on)
	}
	b.open("node?id=litsha21", "If litsha21 is lost")
	b.click("#side [data-do=maintenance]")
	b.confirm("litsha21")
	b.finished("Done: Set litsha21 to maintenance")
	b.expectExit("litsha22", 0, "crm_attribute -N litsha21 -G -n maintenance", "value=on")
	b.owned(floating, "litsha21")
	b.hides("#side [data-do=maintenance]")
	b.click("#side [data-do=active]")
	b.confirm("litsha21")
	b.finished("Done: Set litsha21 active")
	b.expectExit("litsha22", 0, "! crm_attribute -N litsha21 -G -n maintenance && crm_attribute -n batch-limit -v 31")

	b.open("log", "crm_attribute")
	b.look("changes")
	b.act("#side .log", `[...e.querySelectorAll("a")].find(a => a.textContent.includes("Add spare")).click()`)
	b.shows("#side ins", "spare")
	b.click("#side [data-do=take-back]")
	b.shows("#ask", "first of two steps")
	b.click("#ask .main")
	b.shows("#ask h2", "Take back change")
	if on := running(); len(on) > 0 {
		b.t.Fatalf("spare is about to be removed, and runs on %v", on)
	}
	b.confirm("Take back change")
	b.finished("Done: Take back change")
	b.expectExit("litsha22", 0, "! cibadmin -Q -o resources | grep spare && crm_attribute -G -n batch-limit", "value=31")
}

func (b *consoleTab) checkReadOnly() {
	const buttons = "button[data-do], form[data-do] button, a[href^='#form'], a[href^='#agents']"
	seesNoButtons := func() {
		b.t.Helper()
		b.shows("#side", "Why it is where it is") // the address has outlasted the login
		b.shows("#nodes", "litsha21")
		b.hides(buttons)
		for address, text := range map[string]string{"options": "no-quorum-policy", "constraints": "vip prefers", "node?id=litsha21": "is lost"} {
			b.open(address, text)
			b.hides(buttons + ", form[data-do] :is(input, select):enabled")
		}
	}
	b.open("links", "There are none")
	links := map[string]string{}
	for _, note := range []string{"<i>kept", "revoked"} {
		b.fill(".share", "note", note)
		b.click(".share .main")
		b.shows("#side .entry", note)
		link, err := chromedp.Run(b.ctx, chromedp.Evaluate[string](`document.querySelector(".made input").value`))
		if err != nil {
			b.t.Fatal(err)
		}
		links[note] = strings.TrimPrefix(link, b.url+"/")
	}
	b.look("links")
	b.click("#side .entry button")
	b.act("#side", `!e.innerText.includes("revoked")`)
	b.expectExit("litsha22", 0, "cat /var/lib/heartbeat/console.links/* | grep -o '\"note\":\"[^\"]*' | tr '\\n' ';' | grep -v revoked", "kept")
	b.load(links["revoked"])
	b.shows("#stale", "This link has ended")
	b.load(links["<i>kept"] + "#about?id=vip")
	seesNoButtons()

	const roles = `<acls><acl_target id="daemon"><role id="r"/></acl_target><acl_role id="r"><acl_permission id="p" kind="read" xpath="/cib"/></acl_role></acls>`
	b.expectExit("litsha22", 0, "echo a password | quorate remote passwd daemon && cibadmin -C -o configuration -X '"+roles+"' && crm_attribute -n enable-acl -v true")
	b.load("")
	b.click("#logout")
	b.act("#login", "true")
	b.load("#about?id=vip")
	b.look("login")
	b.login("daemon")
	seesNoButtons()
	b.open("links", "There are none") // those are root's
	b.click("#side .close")
	b.look("read-only")
	b.expectExit("litsha22", 0, "crm_attribute -n enable-acl -D")
	b.act("#add-resource", "true")
	b.click("#logout")
	b.login("root")
}
