"use strict";
/* A player whose values are buttons: each shows what `--why` answers for the selected step. See answer_markup.py. */

const answersById = new Map();

class AskingPlayer extends Player {
  constructor(root, data, onChange) {
    super(root, data, onChange);
    this.section = root.closest(".evidence");
    this.store = document.getElementById(this.section.dataset.answers);
    this.topics = [...this.store.querySelectorAll("span")].map((one) => one.textContent);
    this.asked = null;
    this.box = make("div", "answer");
  }

  /* The table asks for its cells in the order of the topics. */
  stateTable() {
    this.made = 0;
    const whole = make("div");
    whole.append(super.stateTable(), this.box);
    return whole;
  }

  cell(first, now, before) {
    const cell = super.cell(first, now, before), number = this.made++;
    if (!this.topics[number]) return cell;
    const button = make("button", "ask");
    Object.assign(button, { type: "button", title: `why ${this.topics[number]}?` });
    button.dataset.number = number;
    button.setAttribute("aria-label", `${this.topics[number]}: ${now}. Why?`);
    button.append(...cell.childNodes);
    cell.append(button);
    cell.classList.add("askable");
    cell.addEventListener("click", () => this.ask(this.asked === number ? null : number));
    return cell;
  }

  button(number) { return this.told.querySelector(`.ask[data-number="${number}"]`); }

  tell() {
    const focused = this.told.contains(document.activeElement) ? document.activeElement.dataset.number : undefined;
    super.tell();
    this.button(focused)?.focus({ preventScroll: true });
    this.answer();
  }

  key(event) {
    if (event.key !== "Escape" || this.asked === null) return super.key(event);
    this.button(this.asked)?.focus();
    this.ask(null);
  }

  async ask(number) {
    this.asked = number;
    await this.answer();
    if (number === null) return;
    this.box.scrollIntoView({ block: "nearest" });
    this.button(number)?.scrollIntoView({ block: "nearest" });
  }

  async answer() {
    const { asked, step } = this, topic = this.topics[asked];
    for (const button of this.told.querySelectorAll(".ask")) {
      button.setAttribute("aria-expanded", Number(button.dataset.number) === asked);
    }
    if (asked === null) return this.box.replaceChildren(make("p", "muted hint", "Select a value to ask why."));
    if (!answersById.has(this.store.id)) answersById.set(this.store.id, unpacked(this.store.id));
    const all = await answersById.get(this.store.id);
    if (asked !== this.asked || step !== this.step || step > this.last) return;

    const fitting = all.filter(({ dataset }) => dataset.topic === topic && dataset.since <= step && step <= dataset.step);
    const nearest = fitting.sort((one, other) => one.dataset.step - other.dataset.step)[0];
    const title = make("h3", "", "Why ");
    title.append(make("code", "", topic), step ? ` after step ${step}` : " at the start");
    const command = make("p", "muted", nearest && !("partial" in nearest.dataset) ? "In the terminal: " : "The whole answer: ");
    command.append(make("code", "", `--why '${topic.replaceAll("'", "'\\''")}@${step}'`));
    this.box.replaceChildren(title, ...(nearest ? this.prepared(nearest) : this.unprepared()), command);
  }

  prepared(answer) {
    const copy = answer.cloneNode(true), until = Number(answer.dataset.step);
    for (const link of copy.querySelectorAll("a")) link.hash = `${this.section.id}:${link.hash.split(":")[1]}`;
    if (until === this.step) return [copy];
    return [make("p", "muted", `This is the answer for step ${until}, the nearest that the page holds.`), copy];
  }

  unprepared() {
    const changes = this.data.table.states.slice(0, this.step + 1);
    const since = changes.findLastIndex((cells) => cells.some(([number]) => number === this.asked));
    const link = make("a", "", since ? `step ${since}` : "the start"), words = make("p", "", "It has this value since ");
    link.href = `#${this.section.id}:${since}`;
    words.append(link, ". The run is too long for the page to hold every answer.");
    return [words, ...[...this.store.querySelectorAll("p")].map((note) => note.cloneNode(true))];
  }
}
