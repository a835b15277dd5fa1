/* Diagram layout, as in command/reports/sequence/layout.py: lanes shrink to the available width, and rows grow until all labels fit.
   It is repeated here because runs that users build in the browser never reach Python. */
const SIZES = { gutter: 58, row: 44, time: 28, top: 30, box: 26, dot: 13, tail: 30, foot: 34, band: 14, boxLetter: 7.3, sign: 16 };
const short = (text, most) => text.length <= most ? text : `${text.slice(0, Math.max(most - 1, 1))}…`;
const boxWords = (step) => step.one.words ?? [step.rule.name, step.one.v.filter((_, k) => step.taken ? k > 1 : k !== step.one.about).join(", ")].filter((text) => text).join(" ");
const acrossWords = (step) => isTick(step) ? `time ${step.time}` : `${step.rule.time ? `time ${step.time}: ` : ""}${boxWords(step)}`;
const rowHeight = (step) => step.merged ? 0 : isTick(step) ? SIZES.time : SIZES.row;
/* Return the lanes to draw: all of them or, if space is short, only those with events. */
function lanesOf(run, arrows, spans, room) {
  const all = about.parties.map((_, lane) => lane), busy = new Set(spans.map(([lane]) => lane));
  for (const step of run.steps) busy.add(step.one.lane);
  for (const one of arrows) busy.add(one.from).add(one.to);
  const some = all.filter((lane) => busy.has(lane));
  return SIZES.gutter + 76 * all.length > room && some.length ? some : all;
}
function layoutOf(run, arrows, room) {
  const leading = laneSpans(run, leads), down = laneSpans(run, isDown), paused = laneSpans(run, isPaused);
  const lanes = lanesOf(run, arrows, [...leading, ...down, ...paused], room), columns = Math.max(lanes.length, 1), { gutter } = SIZES;
  const cuts = spansOf(run, cutWords).map(([text, first, last]) => {
    const sides = text.split(/(?<= \|) /);
    const lines = [14, 16, 20, 24].map((most) => text.length > most && sides.length === 2 ? sides.flatMap((side) => wrapped(side, 24)) : wrapped(text, most));
    return { text, first, last, lines: lines.find((one) => one.length <= 3 * (last - first + 1)) || lines[3] };
  });
  const edge = cuts.length && Math.max(7, ...cuts.flatMap((one) => one.lines.map((line) => line.length))) * LETTER + 20;
  const longest = (texts, least) => Math.max(least, ...texts.map((text) => text.length));
  const wanted = Math.min(longest(run.steps.map(boxWords), 6), 19) * SIZES.boxLetter / 2 + (longest(arrows.map((one) => one.text), 0) + 6) * LETTER + 40;
  const spacing = Math.max(Math.min(wanted, (room - gutter - edge) / columns, 320), 76), cutX = gutter + spacing * columns;
  const flow = { run, arrows, leading, down, paused, lanes, cuts, spacing, cutX, width: cutX + edge };
  const heights = [SIZES.top, ...run.steps.map(rowHeight)];
  for (let left = 3; ; left--) {
    const layout = arranged(flow, heights, !left);
    if (!layout.crowded.size || !left) return layout;
    for (const number of layout.crowded) heights[number] += LINE;
  }
}
/* Lay out the diagram with the given row heights. `crowded` lists the steps whose labels do not fit their rows. */
function arranged(flow, heights, mayHide) {
  const { run, arrows, leading, down, lanes, spacing, cutX } = flow, { gutter, dot, tail } = SIZES;
  const tops = [0], crowded = new Set(), width = spacing - 10;
  for (const height of heights) tops.push(tops[tops.length - 1] + height);
  const bottom = tops[tops.length - 1] + tail, x = (lane) => gutter + spacing * (Math.max(lanes.indexOf(lane), 0) + .5);
  const y = (number) => tops[number] + (number ? rowHeight(run.steps[number - 1]) : SIZES.top) / 2;
  const extent = (first, last) => [first ? y(first) : 0, last >= run.states.length - 1 ? bottom : y(last + 1)];
  const ground = new Ground([gutter, 0, cutX, bottom], lanes.map(x));
  const boxes = run.steps.map((step, k) => boxOf(step, k + 1));
  const areas = boxes.filter((box) => box).map((box) => box.area);
  ground.areas.push(...areas, ...leading.map(([lane, ...span]) => [x(lane) - 7, extent(...span)[0], x(lane) + 7, extent(...span)[1]]));
  const side = (one) => x(one.to) >= x(one.from) ? 1 : -1, lines = [], across = [], doublings = [];
  for (const one of [...arrows].sort((a, b) => (a.doubled || 0) - (b.doubled || 0))) {
    if (one.fate !== "underway") lines.push({ arrows: [one], path: pathOf(one) });
  }
  for (const { path, arrows: [one] } of lines) {
    ground.draw(path);
    ground.areas.push(around(path[path.length - 1], one.fate === "received" ? 1.4 : 5));
  }
  run.steps.forEach((step, k) => {
    if (boxes[k] || step.merged || step.rule.action !== "method") return;
    const at = y(k + 1), places = lanes.slice(1).map((lane) => x(lane) - spacing / 2).concat(Array.from({ length: Math.floor((cutX - gutter) / 20) }, (_, j) => gutter + j * 20));
    const labels = places.map((place) => label([short(acrossWords(step), Math.max(30, Math.floor((cutX - gutter - 30) / LETTER)))], place, at + 4, "middle"));
    if (isTick(step)) labels.unshift(label([acrossWords(step)], gutter + 1, at + 4));
    const found = ground.place(labels, mayHide);
    ground.draw([[gutter, at], [cutX, at]]);
    if (!found) crowded.add(k + 1);
    across.push({ step, number: k + 1, y: at, label: { ...(found || labels[0]), hides: found?.hides || boxWords(step).includes("|") } });
  });
  for (const one of arrows.filter((arrow) => arrow.doubled)) {
    const point = doubledAt(one), near = [4, 12, 20].flatMap((by) => [1, -1].flatMap((to) => beside(around(point, by), "doubled", 60, to)));
    doublings.push({ point, number: one.doubled, label: ground.place(near, mayHide) });
  }
  const words = (one) => one.fate === "lost" ? `lost: ${one.text}` : one.text, furthest = new Map();
  for (const line of lines.filter((one) => one.arrows[0].fate === "vanished")) {  // only one of several identical arrows gets a label
    const [one] = line.arrows, key = `${one.sent} ${side(one)} ${one.text}`, far = Math.abs(x(one.to) - x(one.from));
    if (far > (furthest.get(key) || [0])[0]) furthest.set(key, [far, line]);
  }
  for (const line of lines) {
    const [one] = line.arrows;
    if (one.fate === "vanished" && furthest.get(`${one.sent} ${side(one)} ${one.text}`)[1] !== line) continue;
    const places = (text) => [...along(line.path, text, width), ...(one.fate === "received" && boxes[one.end - 1] ? beside(boxes[one.end - 1].area, text, width, side(one)) : [])];
    line.label = ground.place(places(words(one)), mayHide) || (mayHide ? ground.place(places(short(words(one), 12)), true) : undefined);
    if (!line.label) crowded.add(one.end);
  }
  for (const group of underway()) {
    const from = senderOf(group[0]), stubs = stubsOf(from, side(group[0])), byStub = new Map();
    for (const text of openWords(group)) for (const stub of stubs) {
      if (ground.isFree(frame(...stub), true)) for (const one of beside(around(stub[1], 2), text, width, Math.sign(stub[1][0] - stub[0][0]) || 1)) byStub.set(one, stub);
    }
    const found = ground.place(byStub.keys(), mayHide);
    lines.push({ arrows: group, path: found ? byStub.get(found) : stubs[0], label: found });
    if (!found) crowded.add(group[0].doubled || group[0].sent);
  }
  return { ...flow, tops, bottom, x, y, extent, boxes, lines, across, doublings, crowded };

  /* Return the box of a step on its lane. It shrinks to a dot if a message from another lane needs the space. */
  function boxOf(step, number) {
    const lane = about.parties.length ? step.one.lane ?? null : 0;
    if (step.rule.action !== "method" || lane === null || isTick(step)) return null;
    const begins = (spans) => spans.some(([at, first]) => at === lane && first === number);
    const sign = begins(leading) ? "star" : begins(down) ? "down" : step.after ? "" : "error-sign", more = sign ? SIZES.sign : 0;
    const most = Math.min(Math.floor((spacing - 8 - more) / SIZES.boxLetter), 19), full = boxWords(step);
    const parts = wrapped(full.replace(/_/g, "_ "), most + 1).map((line) => line.replace(/_ /g, "_"));
    let words = full.length > most && parts.length === 2 && parts.every((line) => line.length <= most) ? parts : [short(full, most)];
    let wide = Math.min(Math.max(Math.max(...words.map((line) => line.length)) * SIZES.boxLetter + 18 + more, Math.min(78, spacing - 12)), spacing - 2);
    const apart = step.taken && step.after ? Math.abs(x(step.taken.to) - x(step.taken.from)) : 0;
    if (apart && Math.min(apart, spacing) - wide / 2 - 12 < step.taken.text.length * LETTER) [words, wide] = [[], sign ? SIZES.box : dot];
    const high = words.length ? SIZES.box + 11 * (words.length - 1) : dot, at = [x(lane), y(number)];
    return { lane, sign, words, at, number, step, area: [at[0] - wide / 2, at[1] - high / 2, at[0] + wide / 2, at[1] + high / 2] };
  }
  /* Return an arrow's path, from the bottom of the sending box to the receiving box. A lost message ends on the way. */
  function pathOf(one) {
    const to = side(one), into = boxes[one.end - 1], half = into && into.lane === one.to ? (into.area[2] - into.area[0]) / 2 : dot / 2;
    const box = boxes[one.sent - 1], own = box && box.lane === one.from, target = x(one.to), at = y(one.end);
    const start = one.doubled ? doubledAt(one) : !one.sent ? [x(one.from), SIZES.top / 2] : own
      ? [x(one.from) + to * Math.max((box.area[2] - box.area[0]) / 2 - 10, 0), box.area[3]] : [x(one.from), y(one.sent) + SIZES.box / 2];
    if (one.from === one.to) {
      const bulge = Math.max(start[0], target + half) + 24;
      return [start, [bulge, start[1] + 8], [bulge, at], ...(one.fate === "lost" ? [] : [[target + half, at]])];
    }
    const end = { vanished: [target - to * 9, start[1] + Math.abs(target - start[0]) * .02], dropped: [target - to * (half + 9), at - 8], lost: [target - to * spacing / 2, at] }[one.fate]
      || [target - to * half, at - (into && into.words.length ? 6 : 0)];
    return route(start, end, boxes.filter((other) => other && other !== box && other !== into).map((other) => other.area));
  }
  /* Return the point at which a message is duplicated: on its arrow, or halfway if the arrow has no such point. */
  function doubledAt(one) {
    const at = y(one.doubled), line = lines.find((other) => other.arrows[0] === one.of), path = line ? line.path : [];
    for (let k = 1; k < path.length; k++) {
      const [[x1, y1], [x2, y2]] = [path[k - 1], path[k]];
      if (y1 <= at && at <= y2 && y1 < y2) return [x1 + (x2 - x1) * (at - y1) / (y2 - y1), at];
    }
    return [one.from === one.to ? x(one.from) + 30 : (x(one.from) + x(one.to)) / 2, at];
  }
  function underway() {
    const groups = new Map();
    for (const one of arrows.filter((arrow) => arrow.fate === "underway")) {
      const key = `${one.sent} ${one.doubled} ${one.from}`;
      groups.set(key, [...groups.get(key) || [], one]);
    }
    return groups.values();
  }
  function senderOf(one) {
    const box = boxes[one.sent - 1];
    return one.doubled ? around(doubledAt(one), 4) : box && box.lane === one.from ? box.area : around([x(one.from), y(one.sent)], dot / 2);
  }
}
const frame = ([x1, y1], [x2, y2]) => [Math.min(x1, x2), Math.min(y1, y2), Math.max(x1, x2), Math.max(y1, y2)];
/* Return candidate stubs that leave a step: sideways, toward the target first, then further and further down. */
function stubsOf([left, top, right, bottom], to) {
  const inside = Math.max(0, Math.min((right - left - SIZES.band) / 2 - 1, 10));
  return [[0, 14], [12, 14], [12, 4], [24, 14], [24, 4], [36, 14], [36, 4]].flatMap(([down, aside]) => [to, -to].map((side) => {
    const start = [(side > 0 ? right : left) - (down ? side * inside : 0), down ? bottom : (top + bottom) / 2];
    return [start, [start[0] + side * aside, start[1] + down]];
  }));
}
/* Describe the messages in transit: in full ("to 0, 2: VOTE, term=1"), and by recipients only in case space is short. */
function openWords(arrows) {
  const told = new Map();
  for (const one of arrows) told.set(one.text, [...told.get(one.text) || [], party(one.to)[1]]);
  const names = new Set([...told.values()].flat());
  return [[...told].map(([text, to]) => `to ${to.join(", ")}: ${text}`).join("; "), `to ${[...names].join(", ")}`];
}
