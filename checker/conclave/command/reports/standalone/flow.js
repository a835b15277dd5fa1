/* The content of a run's diagram, before layout: arrows, and which nodes lead or are down, paused or partitioned. */
const party = (lane) => about.parties[lane];
const answers = (view, lane, state) => view[lane] ? view[lane](state) : undefined;
const leads = (lane, state) => answers(is_leader, lane, state) === 1 && answers(is_alive, lane, state) !== 0;
const isDown = (lane, state) => answers(is_up, lane, state) === 0;
const isPaused = (lane, state) => answers(is_paused, lane, state) === 1 && !isDown(lane, state);

/* Return the fate of each message: { net, from, to, text, sent, end, fate, doubled }. Links are tracked by their length. */
function arrowsOf(run) {
  const made = [], links = new Map();
  const link = (one) => {
    const key = `${one.net} ${one.from} ${one.to}`;
    return links.get(key) || links.set(key, []).get(key);
  };
  const settle = (number) => {
    const values = valuesOf(run.states[number], run.bases[number]);
    about.networks.forEach((network, net) => {
      const ends = network.ends, held = values[about.variables.findIndex(([name]) => name === network.name)];
      ends.forEach((from, s) => ends.forEach((to, t) => {
        const waiting = link({ net, from, to }), there = held[s][t];
        while (waiting.length > there.length && !network.stays) Object.assign(waiting.shift(), { end: number, fate: "dropped" });
        for (const value of there.slice(waiting.length)) {
          const arrow = { net, from, to, text: contentWords(network.shown ?? network.carries, value), sent: number, end: null, fate: "underway" };
          waiting.push(arrow);
          made.push(arrow);
        }
      }));
    });
  };
  settle(0);
  run.steps.forEach((step, k) => {
    const number = k + 1, taken = step.taken;
    if (taken) {
      const waiting = link(taken), at = Math.max(waiting.findIndex((one) => one.text === taken.text && one.end === null), 0), arrow = waiting[at];
      if (step.rule.action === "duplicate" && arrow) {
        const copy = { ...arrow, doubled: number, of: arrow };
        waiting.splice(at + 1, 0, copy);
        made.push(copy);
      } else if (arrow) {
        Object.assign(arrow, { end: number, fate: step.rule.action === "lose" ? "lost" : "received", text: taken.text });
        if (!step.rule.stays) waiting.splice(at, 1);
      }
    }
    for (const one of step.sent) {
      const arrow = { ...one, sent: number, end: one.arrives ? null : number, fate: one.arrives ? "underway" : "vanished" };
      made.push(arrow);
      if (one.arrives) link(one).push(arrow);
    }
    if (step.after) settle(number);
  });
  return made;
}
function titleOf(one) {
  const ended = { received: `received in step ${one.end}`, lost: `lost in step ${one.end}`, dropped: `dropped in step ${one.end}`, vanished: "lost, because its target cannot be reached", underway: "still on its way at the end" }[one.fate];
  return `${one.text}: ${party(one.from)[0]} to ${party(one.to)[0]}, ${one.sent ? `sent in step ${one.sent}` : "on its way from the beginning"}${one.doubled ? `, duplicated in step ${one.doubled}` : ""}, ${ended}`;
}
/* Return the maximal spans [label, first, last] of states with the same label. "" and undefined mean no label. */
function spansOf(run, say) {
  const spans = [];
  run.states.forEach((state, k) => {
    const what = say(state), last = spans[spans.length - 1];
    if (last && last[0] === what && last[2] === k - 1) last[2] = k;
    else if (what) spans.push([what, k, k]);
  });
  return spans;
}
/* Return the spans [lane, first, last] in which a predicate holds, for each lane. */
const laneSpans = (run, holds) => about.parties.flatMap((_, lane) => spansOf(run, (state) => holds(lane, state)).map(([, first, last]) => [lane, first, last]));

/* Describe the network faults: "0 | 1, 2" for a partition, "0–2" and "0→2" for single links. */
function cutWords(state) {
  const count = about.parties.length, name = (lane) => party(lane)[1];
  const gets = (from, to) => answers(reaches, from * count + to, state) !== 0;
  const nodes = about.parties.map((_, lane) => lane).filter((lane) => reaches.slice(lane * count, lane * count + count).some((view) => view));
  const pairs = nodes.flatMap((i) => nodes.filter((j) => i < j).map((j) => [i, j, gets(i, j), gets(j, i)]));
  let parts = nodes.map((node) => [node]);
  for (const [i, j, there, back] of pairs) {
    const joined = parts.filter((part) => part.includes(i) || part.includes(j));
    if ((there || back) && joined.length === 2) parts = parts.map((part) => part === joined[0] ? joined.flat() : part).filter((part) => part !== joined[1]);
  }
  const partOf = (node) => parts.find((part) => part.includes(node));
  if (parts.length > 1 && pairs.every(([i, j, there, back]) => (there && back) === (partOf(i) === partOf(j)))) {
    return parts.map((part) => part.sort((a, b) => a - b).map(name).join(", ")).join(" | ");
  }
  return pairs.filter(([, , there, back]) => !there || !back).map(([i, j, there, back]) =>
    there ? `${name(j)}→${name(i)}` : back ? `${name(i)}→${name(j)}` : `${name(i)}–${name(j)}`).join(", ");
}
/* Return the index of the earlier state that the run has returned to, or undefined. */
function loopStart({ states, fault }) {
  const last = states[states.length - 1];
  const found = fault ? -1 : states.findIndex((state, k) => k < states.length - 1 && state.every((value, at) => value === last[at]));
  return found < 0 ? undefined : found;
}
/* Give each step its time, and merge ticks in a row into the last one, as explaining/time_axis.py does. */
const isTick = (step) => step?.rule.time > 0 && step.rule.kind !== "fault";
function addTimes(run) {
  const loop = loopStart(run);
  run.steps.forEach((step, k) => {
    step.time = Number(((k ? run.steps[k - 1].time : 0) + step.rule.time * (step.ticks ?? 1)).toPrecision(12));
    if (!isTick(step) || !isTick(run.steps[k + 1]) || k + 1 === loop) return;
    step.merged = step.changes.every(([, , now]) => now !== "0") && about.parties.every((_, lane) => leads(lane, step.state) === leads(lane, step.after));
  });
}
