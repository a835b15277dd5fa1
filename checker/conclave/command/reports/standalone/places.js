/* Placement of arrows and labels around the step boxes, without overlap. A point is [x, y], an area [left, top, right, bottom]. */
const LETTER = 6.7, LINE = 13;
const grown = ([left, top, right, bottom], by) => [left - by, top - by, right + by, bottom + by];
const around = ([x, y], by) => [x - by, y - by, x + by, y + by];
const overlap = (a, b) => a[0] < b[2] && b[0] < a[2] && a[1] < b[3] && b[1] < a[3];
function isCrossed([left, top, right, bottom], [x1, y1], [x2, y2]) {
  let first = 0, last = 1;
  for (const [a, b, low, high] of [[x1, x2, left, right], [y1, y2, top, bottom]]) {
    if (a === b && (a <= low || a >= high)) return false;
    if (a === b) continue;
    const [enters, leaves] = [(low - a) / (b - a), (high - a) / (b - a)].sort((p, q) => p - q);
    first = Math.max(first, enters);
    last = Math.min(last, leaves);
  }
  return first < last;
}
/* Return the points of a line that avoids the boxes, or a straight line if that takes too many bends. */
function route(start, end, boxes) {
  const way = (from, to, most) => {
    const hit = boxes.filter((box) => isCrossed(box, from, to));
    if (!hit.length || !most) return hit.length ? null : [from, to];
    const [left, top, right, bottom] = grown(hit.sort((a, b) => Math.abs(a[0] + a[2] - 2 * from[0]) - Math.abs(b[0] + b[2] - 2 * from[0]))[0], 4);
    const dx = to[0] - from[0], dy = to[1] - from[1], off = ([x, y]) => dx * (y - from[1]) - dy * (x - from[0]);
    const corners = [[left, top], [left, bottom], [right, top], [right, bottom]], detour = (side) => Math.max(...side.map((one) => Math.abs(off(one))));
    const sides = [corners.filter((one) => off(one) > 0), corners.filter((one) => off(one) <= 0)].filter((side) => side.length);
    const turns = sides.sort((a, b) => detour(a) - detour(b))[0].sort((a, b) => dx * (a[0] - b[0]) + dy * (a[1] - b[1]));
    const before = way(from, turns[0], most - 1), after = before && way(turns[turns.length - 1], to, most - 1);
    return after && [...before, ...turns.slice(1, -1), ...after];
  };
  const path = way(start, end, 8) || [start, end], kept = [start];
  for (let k = 1; k < path.length - 1; k++) {
    if (boxes.some((box) => isCrossed(box, kept[kept.length - 1], path[k + 1]))) kept.push(path[k]);
  }
  return [...kept, end];
}
/* Wrap text into lines of at most `most` characters, without splitting words. */
function wrapped(text, most) {
  const lines = [""];
  for (const word of text.split(" ")) {
    const last = lines[lines.length - 1];
    if (last && last.length + word.length >= most) lines.push(word);
    else lines[lines.length - 1] = last ? `${last} ${word}` : word;
  }
  return lines;
}
function label(lines, x, y, anchor = "start") {
  const width = Math.max(...lines.map((line) => line.length)) * LETTER, left = x - { start: 0, middle: width / 2, end: width }[anchor];
  return { lines, x, y, anchor, area: [left, y - 9, left + width, y + (lines.length - 1) * LINE + 2] };
}
/* Return the layouts of a text: on one line, wrapped to `width`, and wrapped to half of it. */
function forms(text, width) {
  const several = [width, width / 2].map((one) => wrapped(text, Math.floor(one / LETTER))).filter((lines) => lines.length > 1 && lines.length < 5);
  return [[text], ...several];
}
/* Return candidate labels beside an area, to the right (1) or to the left (-1). */
const beside = ([left, top, right, bottom], text, width, side) => forms(text, width).map((lines) =>
  label(lines, side > 0 ? right + 4 : left - 4, (top + bottom) / 2 + 4, side > 0 ? "start" : "end"));
/* Yield candidate labels along a line, starting from its tip, below and above it. */
function* along(path, text, width) {
  for (const lines of forms(text, width)) {
    for (let k = path.length - 1; k > 0; k--) {
      const [x, y] = path[k], dx = path[k - 1][0] - x, dy = path[k - 1][1] - y, count = Math.max(Math.floor(Math.hypot(dx, dy) / 14), 1);
      const fallsRight = dx * dy > 0 || (dy === 0 && dx < 0), before = [-7, "end"], after = [7, "start"];
      const [low, high] = fallsRight ? [before, after] : [after, before];
      for (let j = 0; j < count; j++) {
        const at = [x + dx * j / count, y + dy * j / count];
        yield label(lines, at[0] + low[0], at[1] + 13, low[1]);
        yield label(lines, at[0] + high[0], at[1] - 6 - (lines.length - 1) * LINE, high[1]);
      }
    }
  }
}
/* The occupied parts of a drawing. */
class Ground {
  constructor(within, lanes) { Object.assign(this, { within, lanes, areas: [], lines: [] }); }
  draw(path) { for (let k = 1; k < path.length; k++) this.lines.push([path[k - 1], path[k]]); }
  isFree(area, mayHide) { return !this.areas.some((one) => overlap(one, area)) && (mayHide || !this.lines.some((line) => isCrossed(area, ...line))); }
  /* Place the first label that fits, preferably one that covers no lane. As a last resort, it may cover an arrow. */
  place(labels, mayHide) {
    const [left, top, right, bottom] = this.within, rest = [], room = (one) => grown(one.area, 2.5);
    let found;
    for (const one of labels) {
      if (one.area[0] < left || one.area[1] < top || one.area[2] > right || one.area[3] > bottom) continue;
      const covers = this.lanes.some((x) => room(one)[0] < x && x < room(one)[2]);
      if (!covers && this.isFree(room(one))) { found = one; break; }
      rest.push(one);
    }
    found ||= rest.find((one) => this.isFree(room(one)));
    if (!found && mayHide && (found = rest.find((one) => this.isFree(room(one), true)))) found.hides = true;
    if (found) this.areas.push(found.area);
    return found;
  }
}
