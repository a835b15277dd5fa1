"use strict";
/* The live page: a run that grows step by step and is kept in the URL, the enabled steps, and searches. */

const live = {
  initial: 0,
  steps: [],
  at: 0,
  player: null,
  asked: 0,
  about: null,
  possible: [],
};

/* Show a status line above the run: the result of a search or, in red, an error. */
function say(words, isProblem) {
  const place = document.querySelector(".said");
  place.textContent = words || "";
  place.hidden = !words;
  place.classList.toggle("problem", !!isProblem);
}
const complain = (words) => say(words, true);

/* Encode the position for the URL: the initial state, the steps, and the selected step. */
function written() {
  return `#${live.at}/${live.initial}/${live.steps.map(encodeURIComponent).join("/")}`;
}

function readAddress() {
  const [at, initial, ...steps] = location.hash.slice(1).split("/");
  live.initial = Number(initial) || 0;
  live.steps = steps.filter((step) => step).map(decodeURIComponent);
  live.at = at === "" ? live.steps.length : Math.max(0, Math.min(Number(at) || 0, live.steps.length));
}

function note(isNewRun) {
  if (location.hash === written()) return;
  try {
    if (isNewRun) history.pushState(null, "", written());
    else history.replaceState(null, "", written());
  } catch (refused) {
    /* In a notebook, the page has no URL to change. */
  }
}

async function goTo(initial, steps, at) {
  const ticket = ++live.asked;
  /* The width that live.css keeps from the diagram: none on a phone, else the step list and any panel beside it. */
  const beside = innerWidth > 1150 ? 680 : innerWidth > 820 ? 360 : 2;
  const answer = await askModel("run", { initial, steps, room: document.querySelector(".live").clientWidth - beside });
  if (ticket !== live.asked) return;
  if (answer.problem) {
    complain(answer.problem);
    if (!live.player && !answer.failed) goTo(0, [], 0);
    return;
  }
  say("");
  Object.assign(live, { initial, steps });
  const choice = document.querySelector(".start select");
  if (choice) choice.value = initial;
  const root = make("div", answer.timeline ? "player timeline" : "player");
  if (answer.timeline) root.innerHTML = answer.timeline;
  else root.append(diagramOf(answer.picture));
  root.append(make("div", "panel"));
  document.querySelector(".run").replaceChildren(root);
  live.player = answer.timeline ? new TimelinePlayer(root, answer.data, shown, 0) : new Player(root, answer.data, shown);
  live.at = Math.min(at, steps.length);
  note(location.hash.length > 1);
  live.player.show(live.at, true);
}

function diagramOf(picture) {
  const diagram = make("div", "diagram"), whole = make("div", "whole");
  diagram.tabIndex = 0;
  whole.innerHTML = picture;
  diagram.append(whole);
  return diagram;
}

function shown(step) {
  live.at = step;
  note();
  tellNext();
}

async function tellNext() {
  const ticket = ++live.asked;
  const before = live.steps.slice(0, live.at);
  const answer = await askModel("next", { initial: live.initial, steps: before });
  if (ticket !== live.asked) return;
  if (answer.problem) return complain(answer.problem);
  live.possible = answer.possible;
  const place = document.querySelector(".next");
  const head = make("h2", "", live.possible.length ? "Enabled steps" : "No step is enabled"), undo = tool("Undo", back);
  undo.disabled = !live.at;
  head.append(undo);
  const parts = [head];
  if (!live.steps.length) parts.push(make("p", "muted", "Choose what happens first. The run is drawn as it grows."));
  const list = make("ol");
  answer.possible.forEach((one, k) => list.append(stepItem(one, k)));
  parts.push(list, ...electionTold(answer.election));
  if (answer.violated.length) parts.push(make("h3", "", "Violated here"), make("p", "violated", answer.violated.join(", ")));
  if (answer.true.length) parts.push(make("h3", "", "True here"), make("p", "muted", answer.true.join(", ")));
  place.replaceChildren(...parts);
  document.documentElement.dataset.shown = `${live.at}/${live.steps.length}`;
}

function stepItem(one, k) {
  const button = make("button", `step ${one.kind} ${one.error ? "error" : ""}`.trim());
  button.type = "button";
  if (one.name === live.steps[live.at]) button.classList.add("taken");
  button.append(make("span", "number", k < 9 ? String(k + 1) : " "), one.kind ? `${one.kind}: ` : "", one.words);
  for (const effect of one.effects) button.append(make("span", "effect", effect));
  button.title = one.doc;
  button.dataset.name = one.name;
  button.addEventListener("click", () => take(one.name));
  const item = make("li");
  item.append(button);
  return item;
}

function take(name) {
  const steps = live.steps[live.at] === name ? live.steps : [...live.steps.slice(0, live.at), name];
  if (steps === live.steps) return live.player.show(live.at + 1);
  return goTo(live.initial, steps, live.at + 1);
}

function electionTold(found) {
  if (!found || found.problem) return [];
  const title = make("h3", "", "The next election");
  const words = make("p", "election");
  if (found.steps) {
    words.append(`${countOf(found.steps.length, "step")} away `);
    words.append(tool("Go there", () => goTo(live.initial, [...live.steps.slice(0, live.at), ...found.steps], live.at + found.steps.length)));
  } else if (found.whole) {
    words.append("never comes: no other node is elected in any reachable state");
  } else {
    words.append(`more than ${countOf(found.depth, "step")} away `);
    words.append(tool("Search further", () => search({ what: "election" }, "another election")));
  }
  return [title, words];
}

function countOf(number, noun) {
  return `${number} ${noun}${number === 1 ? "" : "s"}`;
}

function tool(words, act) {
  const button = make("button", "", words);
  button.type = "button";
  button.addEventListener("click", act);
  return button;
}

async function search(wanted, words) {
  say("searching …");
  const from = { initial: live.initial, steps: live.steps.slice(0, live.at) };
  const found = await askModel("search", { ...wanted, ...from });
  if (found.problem) complain(found.problem);
  else if (found.steps) {
    await goTo(from.initial, [...from.steps, ...found.steps], from.steps.length + found.steps.length);
  } else if (found.whole) say(`No reachable state has ${words}; ${found.looked === 1 ? "the only one was" : `all ${found.looked} were`} explored.`);
  else say(`Among the ${countOf(found.looked, "nearest state")}, up to ${countOf(found.depth, "step")} from here, none has ${words}.`);
}

function select(options, title) {
  const made = make("select");
  made.setAttribute("aria-label", title);
  options.forEach((text, k) => {
    const option = make("option", "", text);
    option.value = k;
    made.append(option);
  });
  return made;
}

function group(label, ...parts) {
  const made = make("span", "tool");
  made.append(label, ...parts);
  return made;
}

function buildTools(about) {
  if (about.initial.length > 1) {
    const choice = select(about.initial, "initial state");
    choice.value = live.initial;
    choice.addEventListener("change", () => goTo(Number(choice.value), [], 0));
    document.querySelector(".start").append(group("Initial state", choice));
  }
  const parts = [];
  if (about.predicates.length) {
    const name = select(about.predicates, "predicate");
    const value = select(["true", "false"], "value");
    name.className = "wanted-predicate";
    value.value = "1"; // properties come first, and users search for their violations
    const go = () => {
      const is = value.value === "0";
      search({ what: "predicate", name: about.predicates[name.value], value: is }, `"${about.predicates[name.value]}" ${is ? "true" : "false"}`);
    };
    parts.push(group("The nearest in which", name, "is", value, tool("Search", go)));
  }
  if (about.places.length) parts.push(cellSearch(about));
  document.querySelector(".tools").append(...parts);
  if (about.checks === "at once") check(3);
  else if (about.checks) document.querySelector(".chips").append(tool("Check all properties", () => check()));
}

function cellSearch(about) {
  const place = select(about.places, "variable");
  const text = make("input");
  Object.assign(text, { type: "text", size: 8 });
  text.setAttribute("aria-label", "value");
  const go = () => search({ what: "cell", place: Number(place.value), text: text.value.trim() }, `${about.places[place.value]} = ${text.value}`);
  text.addEventListener("keydown", (event) => event.key === "Enter" && go());
  return group(about.predicates.length ? "or" : "The nearest in which", place, "is", text, tool("Search", go));
}

function back() {
  if (live.at === 0) return;
  goTo(live.initial, live.steps.slice(0, live.at - 1), live.at - 1);
}

/* Show the verdict on each property. Clicking a violated one shows its counterexample. */
async function check(seconds) {
  const place = document.querySelector(".chips");
  place.replaceChildren(make("span", "muted", "checking all properties …"));
  const found = await askModel("check", { seconds });
  place.replaceChildren(...(found.verdicts || []).map(chip));
  place.append(...(found.warnings || []).map((words) => make("p", "warning", words)));
  if (found.problem) complain(found.problem);
  if (found.problem || found.more) place.append(tool("Check further", () => check(60)));
}
/* A verdict without a sign is from the page's own search, which covers only the states of this page. */
const SIGNS = { holds: "◐", violated: "✗", unknown: "?", "model error": "!" };
function chip(one) {
  const isVacuous = (one.qualifiers || "").endsWith("vacuously");
  const made = tool(`${isVacuous ? "○" : one.sign || SIGNS[one.outcome]} ${one.property}${one.qualifiers ? ` (${one.qualifiers})` : ""}`, async () => {
    /* The counterexample of a program is shown as text, since this page may lack its steps. */
    Object.assign(document.querySelector(".counterexample"), { textContent: one.timeline || "", hidden: !one.timeline });
    if (one.steps) await goTo(one.initial, one.steps, one.steps.length);
    say(`${one.property}: ${one.outcome}${one.reason.startsWith("vacuously") ? ", but" : "."} ${one.reason}`);
  });
  made.className = `mark ${one.outcome.replace(" ", "-")}${isVacuous ? " vacuous" : ""}`;
  made.dataset.property = one.property;
  made.title = one.steps ? `${one.outcome}: show the run` : one.outcome;
  return made;
}

window.addEventListener("hashchange", () => {
  if (location.hash === written()) return;
  readAddress();
  goTo(live.initial, live.steps, live.at);
});
document.addEventListener("keydown", (event) => {
  if (!live.player || event.target.matches("input[type=text], select")) return;
  if (event.key === "Backspace") {
    event.preventDefault();
    return back();
  }
  const number = Number(event.key);
  if (number >= 1 && number <= live.possible.length && !event.ctrlKey && !event.metaKey && !event.altKey) {
    return take(live.possible[number - 1].name);
  }
  return live.player.key(event);
});

(async () => {
  readAddress();
  live.about = await askModel("start", {});
  if (live.about.problem) return complain(live.about.problem);
  buildTools(live.about);
  await goTo(live.initial, live.steps, live.at);
  document.documentElement.dataset.ready = "yes";
})();
