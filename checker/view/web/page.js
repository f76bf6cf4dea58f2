// The script refreshes each element with data-every after that many seconds. Without it the page is complete but static.
const bar = document.querySelector(".bar");
const stale = document.querySelector(".stale");
const icon = document.querySelector("link[rel=icon]");
const pageName = document.querySelector("title").dataset.page;

// A report that is older than this many seconds no longer describes the present.
const maxAge = 5;

// reportedAt is when the newest report was made, by the clock of the browser. The agent's clock may differ.
let reportedAt = 0;

function noteReport() {
  reportedAt = Date.now() - 1000 * bar.firstElementChild.dataset.age;
}

function duration(seconds) {
  if (seconds < 100) return `${Math.round(seconds)} s`;
  if (seconds < 7200) return `${Math.round(seconds / 60)} min`;
  return `${Math.round(seconds / 3600)} h`;
}

// showState puts the state of the cluster into the tab. If the agent is gone, it shows the age of the page instead, with the name.
function showState() {
  const age = (Date.now() - reportedAt) / 1000;
  const state = bar.firstElementChild.dataset;

  stale.hidden = age < maxAge;
  stale.firstElementChild.textContent = duration(age);
  document.title = (stale.hidden ? state.tab : `? No update for ${duration(age)} – ${state.name}`) + pageName;

  const href = stale.hidden ? state.iconHref : icon.dataset.staleHref;
  if (icon.getAttribute("href") !== href) icon.setAttribute("href", href);
}

// update makes the children of an element equal to those of another. It changes only what differs, so that a selection,
// the focus, a scroll position and a click that has begun all survive.
function update(element, model) {
  const wanted = [...model.childNodes];
  while (element.childNodes.length > wanted.length) element.lastChild.remove();

  wanted.forEach((fresh, i) => {
    const old = element.childNodes[i];
    if (!old) return element.append(fresh);
    if (old.isEqualNode(fresh)) return;
    if (old.nodeName !== fresh.nodeName || old.id !== fresh.id || !old.attributes) return old.replaceWith(fresh);

    for (const name of old.getAttributeNames()) {
      if (!fresh.hasAttribute(name)) old.removeAttribute(name);
    }
    for (const { name, value } of fresh.attributes) {
      if (old.getAttribute(name) !== value) old.setAttribute(name, value);
    }
    if (!old.dataset.every) update(old, fresh); // A part within a part refreshes itself.
  });
}

// replace gives a part new content. What was open stays open.
function replace(part, html) {
  const model = document.createElement("template");
  model.innerHTML = html;
  for (const open of part.querySelectorAll("details[open]")) model.content.getElementById(open.id)?.setAttribute("open", "");

  update(part, model.content);
  if (part === bar) noteReport();
}

// refresh fetches a part. In a hidden tab it fetches only the bar, which has the state that the tab shows.
async function refresh(part) {
  if (document.hidden && part !== bar) return;

  try {
    const answer = await fetch(part.dataset.from, { signal: AbortSignal.timeout(1000 * maxAge) });
    if (answer.ok) replace(part, await answer.text());
  } catch {
    // The age of the page grows, and showState says so.
  }

  if (part === bar) showState();
}

async function keepFresh(part) {
  for (;;) {
    await new Promise(done => setTimeout(done, 1000 * part.dataset.every));
    await refresh(part);
  }
}

const parts = document.querySelectorAll("[data-every]");
noteReport();
parts.forEach(keepFresh);
document.addEventListener("visibilitychange", () => parts.forEach(refresh));

// describe shows the details of the path under the mouse or with the focus beside the matrix.
function describe(event) {
  const title = event.target.closest?.(".matrix a")?.querySelector("title");
  if (title) document.getElementById("pointed").textContent = title.textContent;
}
for (const kind of ["pointerover", "focusin"]) addEventListener(kind, describe);

// copy puts the command beside a button on the clipboard. Browsers give the clipboard API only to https and localhost,
// and an agent is mostly reached by plain http, so this copies a selection.
function copy(event) {
  const button = event.target.closest?.("button.copy");
  if (!button) return;

  getSelection().selectAllChildren(button.previousElementSibling);
  button.textContent = document.execCommand("copy") ? "Copied" : "Selected";
}
document.documentElement.classList.add("scripted");
addEventListener("click", copy);
