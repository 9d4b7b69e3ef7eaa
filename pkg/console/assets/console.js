// The page is drawn by the server, block by block; this module puts the blocks in
// their places and carries questions and wishes to the server. It keeps no state of
// the cluster.

const $ = (selector, root = document) => root.querySelector(selector);
const side = $("#side"), ask = $("#ask"), stale = $("#stale");
let source, heard = 0, looking = "", refresh = 0, opener = "";
let previewed = {}, closes = false; // the request in the preview, and whether making it ends the side dialog

// element makes the one element of a piece of HTML, which the server has escaped.
function element(html) {
  const t = document.createElement("template");
  t.innerHTML = html;
  localTimes(t.content);
  return t.content.firstElementChild;
}

// localTimes shows times of day as they are where the reader is.
function localTimes(root) {
  for (const t of root.querySelectorAll("time")) t.textContent = new Date(t.dateTime)["day" in t.dataset ? "toLocaleString" : "toLocaleTimeString"]();
}

// call asks the server; an answer that is an error is thrown as its sentence.
async function call(path, form) {
  let r;
  try {
    r = await fetch(path, form ? { method: "POST", body: new URLSearchParams(form), headers: { "Quorate-Key": localStorage.getItem("key") ?? "" } } : {});
  } catch {
    throw new Error(path === "/apply" ? "The console does not answer: whether the change was made is not known. The page shows it once it is back." : "The console does not answer.");
  }
  if (r.ok) return r;
  const error = new Error((await r.text()).trim());
  if ((error.status = r.status) === 401) leave();
  throw error;
}

// --- the live page ---

function draw({ blocks, order }) {
  const focused = document.activeElement?.id;
  for (const [id, html] of Object.entries(blocks)) {
    const now = element(html), old = document.getElementById("block " + id);
    now.id = "block " + id;
    if (old) old.replaceWith(now);
    else document.body.append(now); // until its place is known, below
    if (old) now.classList.add("news");
  }
  for (const [list, ids] of Object.entries(order ?? {})) {
    const place = document.getElementById(list);
    place.replaceChildren(...ids.map((id) => document.getElementById("block " + id)));
  }
  if (focused && document.activeElement?.id !== focused) document.getElementById(focused)?.focus({ preventScroll: true });
  $("#none").hidden = $("#resources").childElementCount > 0;
  filter();
  document.title = `${$("main .bad") ? "▲ " : ""}${$(".lead .name")?.textContent ?? "Quorate"}`;
  // What is explained may have changed, too; it costs the cluster's node a computation.
  refresh ||= setTimeout(() => {
    refresh = 0;
    if (side.open && !editing()) look(looking, true);
  }, 2000);
}

// age tells the reader when what he sees is old.
function age(beat) {
  heard = Date.now();
  const old = beat.age > 5; // negative: the first picture is on its way
  tell(beat.trouble || old ? `${beat.trouble || "the cluster daemon does not answer"}. ${beat.age < 0 ? "There is no picture." : `This picture is ${span(beat.age)} old.`}` : "");
}

function span(s) {
  return s < 90 ? `${Math.round(s)} s` : s < 5400 ? `${Math.round(s / 60)} min` : `${Math.round(s / 3600)} h`;
}

function tell(text) {
  if (stale.textContent !== text) stale.textContent = text;
  stale.hidden = !text;
  document.body.classList.toggle("old", !!text);
}

setInterval(() => {
  if (source && Date.now() - heard > 7000) tell(`The console does not answer. This picture is ${span((Date.now() - heard) / 1000)} old.`);
}, 1000);

function follow() {
  heard = Date.now();
  source = new EventSource("events");
  source.addEventListener("page", (e) => draw(JSON.parse(e.data)));
  source.addEventListener("beat", (e) => age(JSON.parse(e.data)));
  source.addEventListener("end", leave);
  source.addEventListener("error", () => {
    if (source?.readyState === EventSource.CLOSED) setTimeout(enter, 2000);
  });
}

function filter() {
  const word = $("#filter").value.toLowerCase();
  for (const e of $("#resources").children) e.hidden = !!word && !e.textContent.toLowerCase().includes(word);
}
$("#filter").addEventListener("input", filter);

// --- coming and going ---

async function enter() {
  source?.close();
  try {
    const v = await (await call("visitor")).json();
    document.body.classList.toggle("only", v.only);
    $("#who").textContent = v.only ? `read-only until ${new Date(v.until).toLocaleString()}` : "";
    $("#logout").textContent = `Log out ${v.user}`;
    $("#login").hidden = true;
    $("main").hidden = $("nav").hidden = false;
    follow();
  } catch (e) {
    if (e.status === 401) return;
    tell(e.message);
    setTimeout(enter, 3000);
  }
}

// leave ends the visit; one by a link cannot log in again.
function leave() {
  source?.close();
  source = undefined;
  side.close();
  ask.close();
  $("main").hidden = $("nav").hidden = true;
  for (const list of ["cluster", "nodes", "resources"]) document.getElementById(list).replaceChildren();
  if (location.pathname.startsWith("/view/")) return tell("This link has ended.");
  tell("");
  $("#login").hidden = false;
  $("#login input").focus();
}

$("#login").addEventListener("submit", async (e) => {
  e.preventDefault();
  const form = e.target, button = $("button", form), error = $(".error", form);
  button.disabled = true;
  error.textContent = "";
  try {
    localStorage.setItem("key", await (await call("/login", new FormData(form))).json()); // only pages of this very port read it
    form.reset();
    await enter();
  } catch (x) {
    error.textContent = x.message;
  }
  button.disabled = false;
});

$("#logout").addEventListener("click", async () => {
  await call("/logout", {}).catch(() => {});
  leave();
});

// --- questions and wishes ---

function fill(dialog, content) {
  const body = $(".body", dialog);
  if (content instanceof Error) {
    const p = document.createElement("p");
    p.className = "error";
    p.textContent = content.message;
    body.replaceChildren(p);
  } else {
    body.replaceChildren(...(typeof content === "string" ? element(`<div>${content}</div>`).childNodes : [content]));
  }
  dialog.setAttribute("aria-label", $("h2", body)?.textContent ?? "Answer");
  if (!dialog.open) dialog.showModal();
  $("[autofocus]", body)?.focus();
}

const editing = () => $(".options, .editor", side);

// look shows the answer to a question; again leaves the reader's choices as they are.
async function look(question, again) {
  if (!question) return; // the last one had no answer
  looking = question;
  const before = editing();
  try {
    const html = await (await call(question)).text();
    if (looking !== question || (again && !side.open)) return;
    if (again && editing() && !before) return; // a form has arrived meanwhile, and may already hold input
    if (again && document.activeElement?.closest(".act")) $(".explain", side)?.replaceWith($(".explain", element(`<div>${html}</div>`)));
    else {
      const open = again ? [...side.querySelectorAll("details")].map((d) => d.open) : [];
      fill(side, html);
      side.querySelectorAll("details").forEach((d, i) => (d.open = open[i] ?? d.open));
    }
  } catch (e) {
    if (looking !== question || (again && e.status !== 403)) return; // what may no longer be seen is taken away
    looking = "";
    fill(side, e);
  }
}

// changed returns the fields of a form without the settings that the user left alone.
function changed(form) {
  const untouched = (name, value) => form.elements.namedItem(name).dataset.was?.replace(/[\r\n]/g, "") === value;
  return Object.fromEntries([...new FormData(form)].filter(([name, value]) => !untouched(name, value)));
}

async function wish(form, last) {
  try {
    fill(ask, await (await call("/plan", form)).text());
    previewed = form;
    closes = last;
    $("[name=why], .main", ask)?.focus();
  } catch (e) {
    fill(ask, e);
  }
}

document.addEventListener("click", (e) => {
  const b = e.target.closest("button");
  if (b && !b.closest("dialog")) opener = b.id;
  if (b?.dataset.look) look(b.dataset.look + (b.dataset.id ? "?" + new URLSearchParams({ id: b.dataset.id }) : ""));
  else if (b?.dataset.do) wish({ ...b.dataset }, b.dataset.do === "remove");
  else if (e.target.matches("dialog") && !$("[data-closes]", e.target)) e.target.close(); // beside it; not if input would be lost
});

// What opened a dialog has the focus again after it, even if it was drawn anew.
for (const d of [side, ask]) {
  d.addEventListener("close", () => {
    const now = document.activeElement;
    if (!now || now === document.body || d.contains(now)) document.getElementById(opener)?.focus();
  });
}

document.addEventListener("submit", async (e) => {
  const form = e.target;
  if (form.dataset.do) {
    e.preventDefault();
    if (!document.body.classList.contains("only")) wish({ do: form.dataset.do, ...changed(form) }, "closes" in form.dataset);
  } else if (form.dataset.look) {
    e.preventDefault();
    look(form.dataset.look + "?" + new URLSearchParams(new FormData(form)));
  } else if (form.matches(".apply")) {
    e.preventDefault();
    $("button", form).disabled = true;
    try {
      await call("/apply", { ...previewed, ...changed(form) });
      previewed = {};
      ask.close();
      if (closes) side.close();
      if (side.open) look(looking, true);
    } catch (x) {
      fill(ask, x);
    }
  } else if (form.matches(".share")) {
    e.preventDefault();
    try {
      const path = await (await call("/link", new FormData(form))).json();
      const out = document.createElement("input");
      out.readOnly = true;
      out.value = new URL(path, location.origin + "/").href;
      out.setAttribute("aria-label", "The link");
      form.replaceChildren(out);
      out.select();
    } catch (x) {
      fill(ask, x);
    }
  }
});

$("#share").addEventListener("click", () => fill(ask, `<h2>Share a view</h2><p>Whoever has the link sees the cluster as you do and can change nothing.</p>
<form class="share"><label>It holds for <select name="for"><option value="1h">1 hour</option><option value="8h" selected>8 hours</option><option value="168h">1 week</option></select></label> <button class="main">Make a link</button></form>`));

enter();
