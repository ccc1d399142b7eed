// The events of the window as text, the latest first. If the failure is in sight, it leads.
class EventList {
  constructor(line, view, name, choose) {
    [this.line, this.view, this.name] = [line, view, name];
    this.heading = el("summary", { textContent: "Events" });
    this.items = el("ol");
    this.box = el("details", { className: "tl-list" }, this.heading, this.items);
    this.box.addEventListener("toggle", () => this.fill());
    this.items.addEventListener("click", (event) => {
      const button = event.target.closest("button");
      if (button !== null) choose(Number(button.dataset.event));
    });
  }

  fill() {
    const MOST = 200;
    const { line, view } = this;
    const total = line.visible(view.from, view.to);
    const many = spaced(total);
    const part = total > MOST ? ` (only the last ${MOST} are listed)` : "";
    this.heading.textContent = `Events of ${this.name} in the visible time range: ${many}${part}`;
    if (!this.box.open) return;
    const rows = [];
    if (line.raw.failure !== null && line.end <= view.to) {
      const text = `${seconds(line.real(line.end))}  ✗ ${line.raw.failure[0]}`;
      rows.push(el("li", { className: "tl-fails" }, ...prose(text)));
    }
    const first = line.firstAt(view.from);
    for (let i = line.firstAt(view.to + 1e-9) - 1; i >= first && rows.length < MOST; i -= 1)
      if (line.seen[i]) rows.push(this.row(i));
    this.items.replaceChildren(...rows);
  }

  row(i) {
    const { when, what } = eventWords(this.line, i);
    const button = el("button", { type: "button" }, ...prose(`${when}  ${what}`));
    button.dataset.event = i;
    if (i === this.line.selected) button.setAttribute("aria-current", "true");
    return el("li", {}, button);
  }
}
