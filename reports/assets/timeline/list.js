// Lists events as text, the latest first: the events of the window, or the results of a search in
// the whole run. The failure comes first if it is in the window.
const MAX_LISTED_EVENTS = 200;

class EventList {
  constructor(line, view, name, choose) {
    Object.assign(this, { line, view, listed: null });
    this.heading = el("summary", { textContent: "Events" });
    this.items = el("ol");
    this.items.setAttribute("aria-label", `Events of ${name}`);
    this.box = el("details", { className: "tl-list" }, this.heading, this.items);
    this.box.addEventListener("toggle", () => this.fill());
    this.items.addEventListener("click", (event) => {
      const button = event.target.closest("button");
      if (button !== null) choose(Number(button.dataset.event));
    });
  }

  fill() {
    const { line, view } = this;
    const [from, to] = line.isSearched ? [line.start, line.end] : [view.from, view.to];
    const total = line.visible(from, to);
    this.heading.textContent = `Events ${line.isSearched ? "found" : "in view"}: ${spaced(total)}`;
    if (!this.box.open) return;
    const events = [];
    const first = line.firstAt(from);
    for (let i = line.firstAfter(to) - 1; i >= first && events.length < MAX_LISTED_EVENTS; i -= 1)
      if (line.seen[i]) events.push(i);
    const hasFailure = line.raw.failure !== null && line.end <= to && !line.isSearched;
    // Unchanged rows stay, so that they keep the keyboard focus.
    const listed = [hasFailure, total, ...events].join();
    if (listed !== this.listed) this.replaceRows(events, hasFailure, total - events.length);
    this.listed = listed;
    for (const button of this.items.querySelectorAll("button"))
      button.ariaCurrent = Number(button.dataset.event) === line.selected ? "true" : null;
  }

  replaceRows(events, hasFailure, omitted) {
    const { line, items } = this;
    const focused = items.querySelector(":focus")?.dataset.event;
    items.replaceChildren(...events.map((i) => this.row(i)));
    if (hasFailure) {
      const text = `${seconds(line.real(line.end))}  ✗ ${line.raw.failure[0]}`;
      items.prepend(el("li", { className: "tl-fails" }, ...prose(text)));
    }
    if (omitted > 0) items.append(el("li", {}, `… earlier events: ${spaced(omitted)}`));
    if (focused === undefined) return;
    const successor = items.querySelector(`[data-event="${focused}"]`) ?? this.heading;
    successor.focus({ preventScroll: true });
  }

  row(i) {
    const { when, what } = eventWords(this.line, i);
    const button = el("button", { type: "button" }, ...prose(`${when}  ${what}`));
    button.dataset.event = i;
    return el("li", {}, button);
  }
}
