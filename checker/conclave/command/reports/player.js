"use strict";
/* The run player: keys, clicks and a slider select a step, and the panel beside the diagram shows its state. */

function make(name, className, text) {
  const made = document.createElement(name);
  if (className) made.className = className;
  if (text !== undefined) made.textContent = text;
  return made;
}

function codeLine(number, text) {
  const line = make("span", "code-line");
  line.style.setProperty("--indent", text.length - text.trimStart().length);
  line.append(make("span", "number", number), text);
  return line;
}

class Player {
  constructor(root, data, onChange) {
    this.root = root;
    this.data = data;
    this.onChange = onChange || (() => {});
    this.diagram = root.querySelector(".diagram");
    this.panel = root.querySelector(".panel");
    this.step = -1;
    this.build();
    this.listen();
  }

  get last() { return this.data.table.states.length - 1; }
  get end() { return this.data.steps.length; }

  /* Return the nearest step in a direction that has a row. Ticks in a row share that of the last. */
  rowFrom(step, direction) {
    while (this.data.steps[step - 1]?.merged) step += direction;
    return step;
  }

  build() {
    const controls = make("div", "controls");
    const button = (sign, title, go) => {
      const made = make("button", "", sign);
      made.type = "button";
      made.title = title;
      made.setAttribute("aria-label", title);
      made.addEventListener("click", () => this.show(go()));
      controls.append(made);
      return made;
    };
    this.first = button("«", "to the beginning (Home)", () => 0);
    this.back = button("‹", "one step back (left arrow)", () => this.rowFrom(this.step - 1, -1));
    this.slider = make("input");
    Object.assign(this.slider, { type: "range", min: 0, max: this.end, value: 0 });
    this.slider.setAttribute("aria-label", "step");
    this.slider.addEventListener("input", () => this.show(Number(this.slider.value)));
    controls.append(this.slider);
    this.forth = button("›", "one step on (right arrow)", () => this.rowFrom(this.step + 1, 1));
    this.finish = button("»", "to the end (End)", () => this.end);
    this.told = make("div", "told");
    this.told.setAttribute("aria-live", "polite");
    this.panel.replaceChildren(controls, this.told);
    const save = make("div", "save", "Save the picture: ");
    for (const kind of ["svg", "png"]) {
      const made = make("button", "", kind.toUpperCase());
      made.type = "button";
      made.addEventListener("click", () => this.save(kind));
      save.append(made, " ");
    }
    this.diagram.after(save);
  }

  listen() {
    this.diagram.addEventListener("click", (event) => {
      const row = [...this.picture.querySelectorAll(".row")].find((one) => {
        const box = one.querySelector("rect").getBoundingClientRect();
        return event.clientY >= box.top && event.clientY < box.bottom;
      });
      if (row) this.show(Number(row.dataset.step));
    });
    this.diagram.addEventListener("scroll", () => {
      const shift = this.diagram.scrollLeft;
      this.diagram.classList.toggle("shifted", shift > 0);
      this.diagram.style.setProperty("--shift", `${shift}px`);
    });
    const fold = this.root.parentElement.querySelector(".fold-box");
    if (fold) fold.addEventListener("change", () => this.fold(fold.checked));
  }

  /* The visible diagram: the whole run, or the version with folded steps. */
  get picture() {
    const all = [...this.diagram.querySelectorAll(".lanes")];
    return all.find((one) => one.getClientRects().length) || all[0];
  }

  fold(folded) {
    for (const one of this.diagram.querySelectorAll(".whole")) one.hidden = folded;
    for (const one of this.diagram.querySelectorAll(".short")) one.hidden = !folded;
    this.mark(true);
  }

  /* Return the visible diagram as a standalone file. */
  standing() {
    const body = this.picture.cloneNode(true), head = this.picture.previousElementSibling.cloneNode(true);
    for (const one of body.querySelectorAll(".chosen")) one.classList.remove("chosen");
    const width = Number(body.getAttribute("width")), title = this.titleLines(body.namespaceURI, width);
    const titleHeight = 18 * title.length + 14, top = titleHeight + Number(head.getAttribute("height"));
    const height = top + Number(body.getAttribute("height"));
    head.setAttribute("y", titleHeight);
    body.setAttribute("y", top);
    const whole = body.cloneNode(false);
    for (const [name, value] of Object.entries({ class: "sequence", y: 0, width, height, viewBox: `0 0 ${width} ${height}` })) {
      whole.setAttribute(name, value);
    }
    const style = document.createElementNS(whole.namespaceURI, "style");
    style.textContent = [...document.querySelectorAll("style")].map((one) => one.textContent).join("");
    const paper = document.createElementNS(whole.namespaceURI, "rect");
    for (const [name, value] of Object.entries({ class: "paper", width, height })) paper.setAttribute(name, value);
    whole.append(style, paper, ...title, head, body);
    return { text: new XMLSerializer().serializeToString(whole), width, height };
  }

  /* Return the headings of the page and of this run as lines of SVG, like those of svg_image in markup.py. */
  titleLines(namespace, width) {
    const headings = [document.querySelector("h1"), this.root.closest(".evidence")?.querySelector("h2")].filter(Boolean);
    const fitting = new RegExp(`\\S.{0,${Math.floor((width - 24) / 8.6) - 1}}(?=\\s|$)|\\S+`, "g");
    return headings.flatMap((one) => one.textContent.match(fitting) ?? []).map((line, k) => {
      const text = document.createElementNS(namespace, "text");
      const style = "font: 700 13px system-ui, 'DejaVu Sans', sans-serif";
      for (const [name, value] of Object.entries({ x: 12, y: 22 + 18 * k, style })) text.setAttribute(name, value);
      text.textContent = line;
      return text;
    });
  }

  async save(kind) {
    const { text, width, height } = this.standing();
    let file = new Blob([text], { type: "image/svg+xml" });
    if (kind === "png") {
      const image = new Image(), canvas = make("canvas");
      image.src = `data:image/svg+xml,${encodeURIComponent(text)}`;
      await image.decode();
      Object.assign(canvas, { width: 2 * width, height: 2 * height });
      canvas.getContext("2d").drawImage(image, 0, 0, canvas.width, canvas.height);
      file = await new Promise((done) => canvas.toBlob(done));
    }
    const link = make("a");
    link.download = `${document.title.split(":")[0].replace(/[^\w=.-]+/g, "-")}.${kind}`;
    link.href = URL.createObjectURL(file);
    link.click();
    this.saved = { name: link.download, size: file.size };
  }

  key(event) {
    const next = this.rowFrom(this.step + 1, 1), previous = this.rowFrom(this.step - 1, -1);
    const go = { ArrowRight: next, l: next, ArrowLeft: previous, h: previous, Home: 0, End: this.end }[event.key];
    if (go === undefined || event.ctrlKey || event.metaKey || event.altKey) return;
    if (event.target.matches("input, textarea, select") && event.target !== this.slider) return;
    event.preventDefault();
    this.show(go);
  }

  show(wanted, scroll) {
    const step = Math.max(0, Math.min(this.end, wanted));
    if (step === this.step) return;
    this.step = step;
    this.slider.value = step;
    this.first.disabled = this.back.disabled = step === 0;
    this.forth.disabled = this.finish.disabled = step === this.end;
    this.mark(scroll !== false);
    this.tell();
    this.onChange(step);
  }

  mark(scroll) {
    for (const marked of this.diagram.querySelectorAll(".chosen")) marked.classList.remove("chosen");
    for (const found of this.diagram.querySelectorAll(`[data-step="${this.rowFrom(this.step, 1)}"]`)) found.classList.add("chosen");
    for (const arrow of this.diagram.querySelectorAll(".arrow")) {
      const touches = Number(arrow.dataset.sent) === this.step || Number(arrow.dataset.end) === this.step;
      if (this.step > 0 && touches) arrow.classList.add("chosen");
    }
    if (scroll) this.reveal();
  }

  /* Scroll only the diagram, until the selected step and its neighbors are visible. */
  reveal() {
    const frame = this.diagram.getBoundingClientRect();
    const box = this.picture.querySelector(".box.chosen");
    if (box) {
      const at = box.getBoundingClientRect();
      if (at.left < frame.left + 60) this.diagram.scrollLeft -= frame.left - at.left + 80;
      else if (at.right > frame.right) this.diagram.scrollLeft += at.right - frame.right + 24;
    }
    const row = this.picture.querySelector(".row.chosen rect").getBoundingClientRect();
    const head = frame.top + this.picture.previousElementSibling.getBoundingClientRect().height;
    const rest = this.step === this.end ? 100 : 50;
    /* The diagram may extend below the window, and on a phone the controls cover the window's lower edge. */
    const seen = innerHeight - (innerWidth <= 820 ? 60 : 0);
    const floor = frame.top + 250 < seen ? Math.min(frame.bottom, seen) : frame.bottom;
    if (row.top - 50 < head) this.diagram.scrollTop -= head - row.top + 50;
    else if (row.bottom + rest > floor) this.diagram.scrollTop += row.bottom + rest - floor;
  }

  cells(step) {
    const cells = [];
    for (let k = 0; k <= step; k++) for (const [at, text] of this.data.table.states[k]) cells[at] = text;
    return cells;
  }

  tell() {
    const told = [], time = this.data.steps[this.step - 1]?.time, when = time === undefined ? "" : `, at time ${time}`;
    told.push(make("div", "where", this.step ? `Step ${this.step} of ${this.end}${when}` : "The initial state"));
    if (this.step) told.push(...this.stepTold(this.data.steps[this.step - 1]));
    if (this.step <= this.last) {
      if (this.data.table.rows.length) told.push(make("h3", "", this.step ? "State after this step" : "State"), this.stateTable());
      told.push(...this.underway());
    }
    if (this.step === this.end && this.data.ending) told.push(make("p", "step-words", `${this.data.ending}.`));
    if (this.step) told.push(...this.source(this.data.steps[this.step - 1]));
    this.told.replaceChildren(...told);
    const changed = this.told.querySelector(".state .changed");
    if (changed) {
      const wide = changed.closest(".wide");
      wide.scrollLeft = changed.offsetLeft + changed.offsetWidth + 8 - wide.clientWidth;
    }
  }

  stepTold(step) {
    const words = make("p", "step-words");
    if (step.kind) words.append(make("span", "fault-tag", `${step.kind}: `));
    words.append(step.words);
    const parts = [words];
    if (step.doc) parts.push(make("p", "muted", step.doc));
    if (step.events.length) {
      const list = make("ul", "events");
      for (const event of step.events) list.append(make("li", "", event));
      parts.push(list);
    }
    if (step.fault) parts.push(make("p", "model-error-words", `model error: ${step.fault}`));
    return parts;
  }

  /* Build the state table: a column per node, or a row per node if there are many. Other tables follow below. */
  stateTable() {
    const { columns, rows } = this.data.table;
    const now = this.cells(this.step), before = this.step ? this.cells(this.step - 1) : now;
    let at = 0;
    const told = rows.map((row) => ({
      row,
      isIdle: row.first.every((first, k) => now[at + k] === first && before[at + k] === first),
      cells: row.first.map((first) => this.cell(first, now[at], before[at++])),
    }));
    const near = told.filter((one) => !one.row.apart), each = near.filter((one) => one.row.heads.length);
    const turned = columns.length > 4 && each.length < columns.length;
    const heads = turned ? each.map((one) => one.row.name) : columns;
    const lines = turned
      ? columns.map((name, k) => [name, each.map((one) => one.cells[k])])
      : each.map((one) => [one.row.name, one.cells]);
    let table = this.table(each.length ? heads : [], lines), under = "";
    const wide = make("div", "wide");
    if (near.length) wide.append(table);
    for (const { row, cells, isIdle } of told) {
      if (row.apart && isIdle && (this.step || !row.own)) continue;
      if (row.apart && under !== row.heads.join()) {
        under = row.heads.join();
        wide.append(table = this.table(row.heads, []));
      }
      if (!row.heads.length) cells[0].colSpan = Math.max(heads.length, 1);
      if (row.apart || !row.heads.length) table.append(this.line(row.name, cells, row.budget ? "budget" : row.expression ? "expression" : ""));
    }
    return wide;
  }

  table(heads, lines) {
    const table = make("table", "state"), top = make("thead");
    if (heads.length) top.append(this.line("", heads.map((name) => make("th", "", name))));
    table.append(top, ...lines.map(([name, cells]) => this.line(name, cells)));
    return table;
  }

  cell(first, now, before) {
    const cell = make("td", now === first ? "plain" : "");
    if (now !== before) {
      cell.className = "changed";
      if (before) cell.append(make("s", "", before), " ");
    }
    if (now.length > 24 || (before || "").length > 24) cell.classList.add("long");
    cell.append(now);
    return cell;
  }

  line(name, cells, className) {
    const line = make("tr", className);
    line.append(make("th", "", name), ...cells);
    return line;
  }

  underway() {
    const messages = this.data.messages.filter((m) => m.start <= this.step && (m.end === null || m.end > this.step));
    if (!this.data.messages.length) return [];
    const list = make("ul", "underway-list mono");
    for (const message of messages) {
      const network = message.network ? `${message.network} ` : "";
      const fresh = this.step && message.start === this.step ? "new" : "";
      const item = make("li", fresh, `${network}${message.from} → ${message.to}: ${message.text}`);
      item.title = message.title;
      list.append(item);
    }
    const title = make("h3", "", "In transit");
    return messages.length ? [title, list] : [title, make("p", "muted", "nothing")];
  }

  /* Show the source of the rule in full, and the methods that it called folded. */
  source(step) {
    const parts = step.source.map(([number, ran], k) => {
      const method = this.data.methods[number];
      const block = make(k ? "details" : "div", "source");
      block.append(make(k ? "summary" : "div", "muted mono", `${method.place} ${method.name}`));
      const pre = make("pre", "mono");
      method.lines.forEach((text, at) => {
        const line = codeLine(method.first + at, text);
        line.classList.toggle("ran", ran.includes(method.first + at));
        pre.append(line);
      });
      block.append(pre);
      return block;
    });
    const isTraced = step.source.some(([, ran]) => ran.length);
    return parts.length ? [make("h3", "", isTraced ? "The lines that ran" : "The rule"), ...parts] : [];
  }
}
