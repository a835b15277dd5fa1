/* The player of a timeline: a click or a key selects an entry, and the panel shows the source at that time. */

class TimelinePlayer {
  /* first: 0 if the state before the first entry can be selected. */
  constructor(root, data, onChange, first = 1) {
    Object.assign(this, { root, data, onChange, first, step: -1, end: data.entries.length, panel: root.querySelector(".panel") });
    const controls = make("div", "controls");
    for (const [sign, title, by] of [["‹", "one line back (left arrow)", -1], ["›", "one line on (right arrow)", 1]]) {
      const button = make("button", "", sign);
      button.setAttribute("aria-label", button.title = title);
      button.addEventListener("click", () => this.show(this.step + by, true));
      controls.append(button);
    }
    controls.append(this.title = make("span", "where"));
    this.panel.append(controls, this.source = make("div", "source"));
    root.addEventListener("click", (event) => {
      const row = event.target.closest("[data-entry]");
      if (row) this.show(Number(row.dataset.entry));
    });
  }

  /* The step of the model up to which the selected entry reaches. */
  get modelStep() { return this.data.entries[this.step - 1]?.step ?? 0; }

  key(event) {
    const go = { ArrowRight: this.step + 1, ArrowLeft: this.step - 1, Home: this.first, End: this.end }[event.key];
    if (go === undefined || event.ctrlKey || event.metaKey || event.altKey) return;
    event.preventDefault();
    this.show(go, true);
  }

  show(number, scrolls) {
    this.step = Math.min(Math.max(number, this.first), this.end);
    const entry = this.data.entries[this.step - 1];
    this.root.querySelector(".entry.chosen")?.classList.remove("chosen");
    if (!entry) {
      this.title.textContent = "The initial state";
      this.source.replaceChildren();
      return this.onChange(0);
    }
    const row = this.root.querySelector(`[data-entry="${this.step}"]`);
    row.classList.add("chosen");
    if (row.parentElement.matches("details")) row.parentElement.open = true;
    if (scrolls) row.scrollIntoView({ block: "nearest" });

    this.title.textContent = entry.title;
    const files = new Set([entry.at, ...entry.threads].filter(Boolean).map(([file]) => file));
    this.source.replaceChildren(...[...files].flatMap((file) => this.listing(file, entry)));
    for (const listing of this.source.querySelectorAll("pre")) {
      const line = listing.querySelector(".here") || listing.querySelector(".waits");
      if (line) listing.scrollTop = line.offsetTop - listing.clientHeight / 2;
    }
    this.onChange(this.step);
  }

  listing(file, entry) {
    const listing = make("pre");
    this.data.files[file].lines.forEach((text, k) => {
      const isThis = (place) => place && place[0] === file && place[1] === k + 1;
      const line = codeLine(k + 1, text);
      line.classList.toggle("ran", entry.ran.some(isThis));
      line.classList.toggle("here", Boolean(isThis(entry.at)));
      listing.append(line);
      const threads = entry.threads.filter(isThis).map((thread) => thread[2]);
      if (threads.length) listing.append(make("span", "code-line waits", `▲ waiting here: ${threads.join(", ")}`));
    });
    return [make("p", "muted", this.data.files[file].name), listing];
  }
}
