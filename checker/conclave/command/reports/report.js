"use strict";
/* The report page: shows one piece of evidence at a time, and keeps the selected step in the URL. */

const players = new Map();
let current = null;

/* Packed sections are built when first shown. A bundle holds the content of several sections. */
const bundles = new Map();

async function textOf(id) {
  const packed = document.querySelector(`#${id} .packed`);
  const bytes = Uint8Array.from(atob(packed.textContent), (sign) => sign.charCodeAt(0));
  return new Response(new Blob([bytes]).stream().pipeThrough(new DecompressionStream("deflate"))).text();
}

async function unpacked(id) {
  const holder = make("div");
  holder.innerHTML = await textOf(id);
  return [...holder.children];
}

async function unpack(section) {
  const id = section.dataset.bundle;
  if (!bundles.has(id)) bundles.set(id, unpacked(id));
  const part = (await bundles.get(id)).find((one) => one.dataset.of === section.id);
  section.append(...part.childNodes);
  delete section.dataset.bundle;
}

function playerOf(section) {
  const root = section.querySelector(".player");
  if (!root) return null;
  if (!players.has(section.id)) {
    const data = JSON.parse(document.getElementById(root.dataset.source).textContent);
    const kind = data.entries ? TimelinePlayer : section.dataset.answers ? AskingPlayer : Player;
    players.set(section.id, new kind(root, data, (step) => note(section.id, step)));
    if (data.explorer) addExit(players.get(section.id), data.explorer);
  }
  return players.get(section.id);
}

/* Add a link to the page that explores the model from the current step, or the command that opens that page. */
function addExit(player, { page, initial, steps, command }) {
  const place = make("p", "exit");
  if (page) {
    const button = make("button", "", "Go on from here");
    button.type = "button";
    button.title = "take other steps than this run";
    button.addEventListener("click", () => explore(page, `#${player.modelStep ?? player.step}/${initial}/${steps.map(encodeURIComponent).join("/")}`));
    place.append(button);
  } else place.append("To take other steps: ", make("code", "", command));
  player.panel.querySelector(".controls").after(place);
}

async function explore(id, position) {
  const dialog = make("dialog", "explorer"), frame = make("iframe"), back = make("button", "", "Back to the report");
  const address = URL.createObjectURL(new Blob([await textOf(id)], { type: "text/html" }));
  frame.title = "the model, to explore";
  frame.src = address + position;
  frame.addEventListener("load", () => frame.contentWindow.focus());
  back.type = "button";
  back.addEventListener("click", () => dialog.close());
  dialog.addEventListener("close", () => { dialog.remove(); URL.revokeObjectURL(address); });
  dialog.append(back, frame);
  document.body.append(dialog);
  dialog.showModal();
}

function note(id, step) {
  try {
    history.replaceState(null, "", `#${id}:${step}`);
  } catch (refused) {
    /* Some attachment viewers forbid changing the URL. */
  }
}

function choose(id, step, scroll) {
  const sections = [...document.querySelectorAll(".evidence")];
  const chosen = sections.find((section) => section.id === id);
  if (!chosen) return;
  current = chosen;
  for (const section of sections) section.hidden = section !== chosen;
  for (const row of document.querySelectorAll("[data-evidence]")) {
    row.classList.toggle("current", row.dataset.evidence === id);
  }
  const show = () => {
    const player = playerOf(chosen);
    if (player && current === chosen) player.show(step === null ? player.end : step);
    if (scroll) (step !== null && chosen.querySelector(".player") || chosen).scrollIntoView();
    document.documentElement.dataset.ready = "yes";
  };
  if (chosen.dataset.bundle) unpack(chosen).then(show);
  else show();
}

function follow(scroll) {
  const [id, step] = decodeURIComponent(location.hash.slice(1)).split(":");
  choose(id, step === undefined ? null : Number(step) || 0, scroll);
}

window.addEventListener("hashchange", () => follow(true));
/* A link to the step that is already selected does not change the URL. */
document.addEventListener("click", (event) => {
  if (event.target.closest(".deciding-lines a")?.hash === location.hash) follow(true);
});
document.addEventListener("keydown", (event) => {
  const player = current && playerOf(current);
  if (player) player.key(event);
});
window.addEventListener("beforeprint", () => {
  for (const section of document.querySelectorAll(".evidence")) {
    const player = playerOf(section);
    if (player && player.step < 0) player.show(player.end, false);
  }
  for (const details of document.querySelectorAll("details.for-print")) details.open = true;
});
if (location.hash.length > 1) follow(false);
if (!current) {
  const first = document.querySelector(".evidence[data-first]") || document.querySelector(".evidence");
  if (first) {
    const kept = location.hash;
    choose(first.id, null, false);
    if (!kept && players.has(first.id)) note(first.id, players.get(first.id).step);
  }
}
if (!current) document.documentElement.dataset.ready = "yes";
