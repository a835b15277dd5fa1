/* Handles the page's requests in the browser, with the protocol that conclave/command/reports/live/session.py implements for the server. */
function told(step) {
  const { one, rule, state, after, taken } = step, sent = SENT[step.k] ? SENT[step.k](state) : [];
  step.sent = sent.map(([net, source, target, packed, arrives]) => {
    const { ends } = about.networks[net];
    return { net, from: ends[source], to: ends[target], text: contentOf(net, packed, step.from), arrives: !!arrives };
  });
  step.changes = after ? changes(valuesOf(state, step.from), valuesOf(after, step.next = raised(step.k, state, step.from))) : [];
  const args = one.a;
  if (one.who) step.words = `${one.who}: ${one.words}${taken ? ` ${messageWords(rule, taken)}` : ""}`;
  else if (!taken) step.words = one.words ?? `${rule.name}(${args.join(", ")})`;
  else if (rule.action === "method") step.words = `${rule.name}(${[args[0], ...args.slice(2)].join(", ")}) takes ${taken.text} from ${party(taken.from)[1]}`;
  else step.words = `${rule.name}: ${taken.text} from ${party(taken.from)[1]} to ${party(taken.to)[1]}`;
  step.events = step.sent.map((m) => `sends ${m.text} to ${party(m.to)[1]}${m.arrives ? "" : " (lost: the receiver is down or unreachable)"}`);
  step.fault = after ? undefined : one.faults[Math.max(FAILS[step.k](state), 0)];
  return step;
}
function messageWords(rule, { text, from, to }) {
  const words = `${text} from ${party(from)[0]}`;
  if (rule.action !== "method") return `${words} to ${party(to)[0]}`;
  return rule.kind === "fault" ? `on ${words}` : words;
}
function changes(old, now) {
  return about.variables.flatMap(([title, of, isHidden], k) => isHidden ? [] : differences(of, old[k], now[k], title));
}
/* Return the enabled step with this name. A wait, such as tick(ticks=3), repeats the tick. */
function stepNamed(name, state, from) {
  const all = possible(state, from), tick = all.find(isTick), [, rule, ticks] = name.match(/^(\w+)\(ticks=([1-9]\d*)\)$/) ?? [];
  if (!tick || tick.rule.name !== rule) return all.find((one) => one.name === name);
  for (let k = 1; k < ticks; k++) if (STEP[tick.k](tick.after.slice(), tick.after) !== 1) return undefined;
  return { ...tick, name, ticks: Number(ticks), one: { ...tick.one, a: [`ticks=${ticks}`] } };
}
function replay({ initial, steps }) {
  if (!about.initial[initial]) throw new Error(`there is no initial state ${initial}`);
  const run = { initial, steps: [], states: [Row.from(encode(about.initial[initial]))], bases: [{}] };
  steps.forEach((wanted, k) => {
    if (run.fault) throw new Error(`step ${k + 1}, ${wanted}, comes after a model error`);
    const found = stepNamed(wanted, run.states[k], run.bases[k]);
    if (!found || found.k >= HORIZON) throw new Error(`step ${k + 1}, ${wanted}, is not possible there`);
    run.steps.push(told(found));
    if (found.after) run.states.push(found.after), run.bases.push(found.next);
    else run.fault = found.fault;
  });
  if (about.rules.some((rule) => rule.time)) addTimes(run);
  return run;
}
/* Return how a run ends: in a model error, a violation, or a repeated state. */
function endingOf(run) {
  const first = loopStart(run) + 1, last = run.steps.length, wrong = violatedIn(run.states[run.states.length - 1]);
  if (run.fault) return "✗ model error";
  if (wrong.length) return `✗ ${wrong.join(", ")} violated here`;
  return first ? `the state is that ${first > 1 ? `after step ${first - 1}` : "at the start"}: ${first === last ? `step ${first}` : `steps ${first} to ${last}`} can repeat forever` : "";
}
function tableOf({ states, bases }) {
  const texts = states.map((state, k) => tableTexts(valuesOf(state, bases[k])));
  const shown = about.rows.map((_, r) => r).filter((r) => about.rows[r].own || texts.some((all) => all[r].join("\0") !== about.rows[r].first.join("\0")));
  let last = [];
  return {
    columns: about.columns,
    rows: shown.map((r) => ({ ...about.rows[r] })),
    states: texts.map((all) => {
      const cells = shown.flatMap((r) => all[r]), differ = cells.map((text, k) => [k, text]).filter(([k, text]) => last[k] !== text);
      last = cells;
      return differ;
    }),
  };
}
/* Whether a property applies in a state. Agreement, for example, applies only in quiescent states. */
const spare = Row.from(about.initial[0], () => 0);
function isAsked(scope, state) {
  if (scope === "always") return true;
  const column = scope === "stuck" ? 1 : 0;
  return STEP.every((step, k) => BESIDE[k][column] || !step(state, spare));
}
const grouped = (number) => number.toLocaleString("en").replace(/,/g, " ");
const violatedIn = (state) => about.properties.filter(([, scope], k) => isAsked(scope, state) && PROPERTY[k](state) === 0).map(([title]) => title);
const VIEWS = [["leads", (lane, state) => answers(is_leader, lane, state)], ["is up", (lane, state) => answers(is_alive, lane, state)]];
const questions = {
  start() {
    const first = Row.from(encode(about.initial[0]));
    this.truths = about.properties.map(([title, scope], k) => [title, (state) => isAsked(scope, state) ? PROPERTY[k](state) : undefined]);
    for (const [words, view] of VIEWS) about.parties.forEach(([, brief], lane) => {
      if (view(lane, first) !== undefined) this.truths.push([`${brief} ${words}`, (state) => view(lane, state)]);
    });
    return { initial: about.initialWords, predicates: this.truths.map(([title]) => title), places: about.rows.flatMap((row) => row.cells.map((cell) => cell[2])), checks: "at once" };
  },
  run(asked) {
    const run = replay(asked), arrows = arrowsOf(run), ending = endingOf(run);
    const methods = about.rules.map((rule) => rule.source);
    const data = {
      steps: run.steps.map((step) => ({ words: step.words, kind: step.rule.kind === "fault" ? "fault" : "", doc: step.rule.doc, events: step.events, fault: step.fault, time: step.time, merged: step.merged, source: methods[step.one.r] ? [[step.one.r, []]] : [] })),
      table: tableOf(run),
      messages: arrows.map((one) => ({ from: party(one.from)[1], to: party(one.to)[1], text: one.text, network: about.networks.length > 1 ? about.networks[one.net].name : "", start: one.doubled || one.sent, end: one.end, title: titleOf(one) })),
      methods, ending: ending.startsWith("✗") ? "" : ending,
    };
    return { picture: draw(run, arrows, asked.room || 860, ending), data };
  },
  async next(asked) {
    const run = replay(asked), state = run.states[run.states.length - 1];
    if (run.fault) return { possible: [], true: [], violated: [], election: null };
    const all = possible(state, run.bases[run.bases.length - 1]), beyond = all.some((one) => one.k >= HORIZON);
    const found = all.filter((one) => one.k < HORIZON).map(told).map((step) => ({
      name: step.name, words: step.words, kind: step.rule.kind === "fault" ? "fault" : "", doc: step.rule.doc, error: !!step.fault,
      effects: [...step.events, ...(step.one.words ? [] : step.changes).map(([place, old, now]) => `${place}: ${old} → ${now}`), ...(step.fault ? [`model error: ${step.fault}`] : [])],
    }));
    const truths = this.truths.filter(([, holds]) => holds(state) === 1).map(([title]) => title);
    if (beyond) truths.push(`the model goes no further here, though the algorithm does: ${about.horizon.join(", ")}`);
    return { possible: found, true: truths, violated: violatedIn(state), election: is_leader.some((view) => view) ? await ask("search", { what: "election", ms: 250, from: decode(state) }, "glance") : null };
  },
  search(asked) {
    const run = replay(asked);
    if (run.fault) throw new Error("nothing follows a model error");
    return ask("search", { ...asked, ms: 20000, from: decode(run.states[run.states.length - 1]) });
  },
  check({ seconds }) { return ask("check", { ms: 1000 * seconds }); },
};
/* The worker's tasks: find the nearest state that satisfies a condition, and check all properties in all states. */
const work = {
  search({ what, ms, from, name: title, value, place, text }) {
    questions.start();
    const start = Row.from(encode(from)), before = about.parties.map((_, lane) => leads(lane, start));
    const truth = (questions.truths.find(([one]) => one === title) || [])[1];
    const wanted = { election: (state) => before.some((led, lane) => !led && leads(lane, state)), predicate: (state) => truth(state) === (value ? 1 : 0), cell: (state) => tableTexts(valuesOf(state)).flat()[place] === text }[what];
    const search = new Search([from].map(encode)), found = goOn(search, ms, wanted);
    const whole = found < 0 && search.next === search.count && !search.cut;
    return { steps: found < 0 || search.fault === found ? null : search.way(found).steps, looked: search.count, whole, depth: search.depth };
  },
  check({ ms }) {
    const known = about.verdicts.map((one) => one.property), open = about.properties.map((one, k) => [...one, k]).filter(([property]) => !known.includes(property));
    if (!open.length) return { verdicts: about.verdicts };
    const search = new Search(about.initial.map(encode)), first = about.properties.map(() => -1), asked = about.properties.map((one) => one[1]);
    const look = (scopes) => (state, number) => {
      asked.forEach((scope, k) => { if (first[k] < 0 && scopes.includes(scope) && PROPERTY[k](state) !== 1) first[k] = number; });
      return false;
    };
    for (let n = 0; n < search.count; n++) look(["always"])(search.stateOf(n), n);
    const always = look(["always"]), quiet = look(["quiescent"]), stuck = look(["quiescent", "stuck"]), seen = { always: true };
    const found = goOn(search, ms, always, (state, number, isStuck) => {
      Object.assign(seen, isStuck ? { quiescent: true, stuck: true } : { quiescent: true });
      return (isStuck ? stuck : quiet)(state, number);
    });
    const vacuous = (scope) => seen[scope] ? "" : `vacuously: no ${scope === "stuck" ? "terminal" : scope} state is reachable. `;
    const isAll = found < 0 && search.next === search.count, extent = isAll ? "All" : "The nearest";
    const size = [search.count === 1 ? "1 state was explored" : `${extent} ${grouped(search.count)} states were explored`,
      ...(search.cut ? [`up to the horizon: ${about.horizon.join(", ")}`] : []), ...(about.more ? [`from the first ${about.initial.length} initial states`] : [])].join(", ");
    const qualifiers = (scope) => isAll && !about.more ? ["in the states of this page", search.cut && `while ${about.horizon.join(" and ")}`, !seen[scope] && "vacuously"].filter(Boolean).join(", ") : "";
    const verdicts = open.map(([property, scope, doc, k]) => first[k] >= 0 ? { property, outcome: "violated", reason: `A shortest counterexample to: ${doc}`, ...search.way(first[k]) }
      : { property, outcome: isAll && !about.more ? "holds" : "unknown", qualifiers: qualifiers(scope), reason: `${isAll ? vacuous(scope) : ""}${size}.` });
    if (search.fault !== undefined && !known.includes("no model error")) {
      const way = search.way(search.fault), bad = possible(search.stateOf(search.fault)).find((one) => !one.after);
      verdicts.unshift({ property: "no model error", outcome: "model error", reason: bad.name, ...way, steps: [...way.steps, bad.name] });
    }
    return { verdicts: [...verdicts, ...about.verdicts], more: found < 0 && !isAll };
  },
};
const goOn = (search, ms, wanted, atRest) => search.run(performance.now() + ms, 5e6, wanted, atRest);
/* Long tasks run in their own workers, so that the user can take steps meanwhile. */
let asked = 0;
const workers = {}, waiting = new Map();
function ask(question, data, name = question) {
  if (!workers[name]) {
    workers[name] = new Worker(URL.createObjectURL(new Blob([document.querySelector("script").textContent], { type: "text/javascript" })));
    workers[name].onmessage = ({ data: [ticket, answer] }) => { waiting.get(ticket)(answer); waiting.delete(ticket); };
  }
  return new Promise((done) => { waiting.set(++asked, done); workers[name].postMessage([asked, question, data]); });
}
async function answered(answer) {
  try {
    return await answer();
  } catch (trouble) {
    return { problem: trouble instanceof RangeError ? "The browser has too little memory for so many states." : trouble.message };
  }
}
const askModel = (question, data) => answered(() => questions[question](data));
if (typeof self !== "undefined" && typeof document === "undefined") {
  self.onmessage = async ({ data: [ticket, question, data] }) => self.postMessage([ticket, await answered(() => work[question](data))]);
}
