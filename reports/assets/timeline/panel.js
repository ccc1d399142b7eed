// One run: its picture, its logs, and its events for who reads rather than looks. Runs that are
// compared have one view, and so one time axis and one cursor.
const pictureOf = (name, canvas, cursor, overview) => {
  const picture = el("div", { className: "tl-picture", tabIndex: 0 }, canvas, cursor, overview);
  picture.setAttribute("role", "group");
  picture.setAttribute(
    "aria-label",
    `Timeline of ${name}. Press the left and right arrow keys to scroll, and plus or minus to ` +
      "zoom. Press n for the next event, p for the previous event, f for the failure or the end " +
      "of the run, and 0 for the whole run.",
  );
  canvas.setAttribute("aria-hidden", "true");
  overview.setAttribute("aria-hidden", "true");
  return picture;
};

// Gives a canvas its size, with as many pixels as the screen has.
const resize = (canvas, width, height) => {
  const ratio = Math.min(2, devicePixelRatio || 1);
  canvas.width = width * ratio; canvas.height = height * ratio;
  canvas.style.height = `${height}px`;
  canvas.getContext("2d").setTransform(ratio, 0, 0, ratio, 0, 0);
};

const KEYS = {
  ArrowLeft: "left",
  ArrowRight: "right",
  "+": "in",
  "=": "in",
  "-": "out",
  0: "whole",
  Home: "whole",
  End: "failure",
  f: "failure",
  n: "next",
  p: "previous",
};

// Returns the actions of the buttons and keys.
const movesOf = (panel) => {
  const { line, view } = panel;
  const part = (fraction) => (view.to - view.from) * fraction;
  const step = (from, direction) => panel.select(line.next(panel.chosen ?? from, direction));
  const deselect = () => Object.assign(line, { selected: null, selectedMark: null });
  return {
    in: () => view.zoom(0.5, view.cursor),
    out: () => view.zoom(2, view.cursor),
    left: () => view.pan(-part(0.25)),
    right: () => view.pan(part(0.25)),
    whole: () => view.whole(),
    failure: () => { deselect(); view.toFailure(); },
    end: () => { deselect(); view.leadUpTo(line.end); },
    // Without a chosen event, both directions start with an event at the cursor.
    next: () => step(line.firstAt(view.cursor) - 1, 1),
    previous: () => step(line.firstAfter(view.cursor), -1),
  };
};

class Panel {
  // `redraw` asks for all panels to be drawn, `follow` only for their cursors.
  constructor(line, view, name, title, { redraw, follow }) {
    Object.assign(this, { line, view, redraw, follow, width: 0, told: null, hovered: null });
    this.canvas = el("canvas");
    this.overview = el("canvas", { className: "tl-overview" });
    this.cursor = el("div", { className: "tl-cursor" });
    this.picture = pictureOf(name, this.canvas, this.cursor, this.overview);
    this.painter = new Painter(this.canvas.getContext("2d"), line, view);
    this.detail = el("p", { className: "tl-detail", tabIndex: 0 });
    this.detail.setAttribute("aria-live", "polite");
    const about = el("p", { className: "tl-story", textContent: title });
    this.top = el("div", {}, about, this.picture, this.detail);
    this.list = new EventList(line, view, name, (i) => this.select(i));
    this.logs = el("div", {}, ...this.logParts(name));
    this.moves = movesOf(this);
    this.listen();
  }

  logParts(name) {
    if (this.line.servers === 0 || this.line.raw.is_sequence) return [];
    if (this.line.raw.logs === null) return [`The Raft logs are not available for ${name}.`];
    this.logCanvas = el("canvas", { className: "tl-logs" });
    this.logCanvas.setAttribute("role", "img");
    this.logCanvas.setAttribute("aria-label", `Raft logs of the servers in ${name}`);
    this.logPainter = new LogPainter(this.logCanvas.getContext("2d"), this.line);
    return ["Raft logs at the cursor:", this.logCanvas];
  }

  remove() { for (const part of [this.top, this.logs, this.list.box]) part.remove(); }

  // After the end of a run nothing changes any more.
  get moment() { return Math.min(this.view.cursor, this.line.end); }

  // The selected event, unless the cursor has left it.
  get chosen() {
    return this.line.at[this.line.selected] === this.view.cursor ? this.line.selected : null;
  }

  fit() {
    const width = Math.max(200, Math.floor(this.picture.clientWidth));
    if (width === this.width) return;
    this.width = width;
    this.place = layout(this.line, width);
    this.band = Math.max(24, Math.min(48, this.line.lanes * 7));
    resize(this.canvas, width, this.place.height);
    resize(this.overview, width, this.band);
    if (this.logPainter) resize(this.logCanvas, width, this.logPainter.height);
  }

  draw(isStale) {
    const { line, view, place, painter, cursor, width } = this;
    if (isStale) {
      painter.paint(place);
      paintOverview(this.overview.getContext("2d"), line, view, width, this.band);
    }
    cursor.style.height = `${place.top + place.lanes - BAND}px`;
    cursor.style.left = `${painter.x(view.cursor)}px`;
    this.logPainter?.paint(this.moment, width);
    this.tell();
  }

  // What is not needed for each frame.
  rest() {
    this.list.fill();
    this.logCanvas?.setAttribute("aria-label", this.logPainter.words(this.moment));
  }

  // Describes the hovered event or operation, or else the selection at the cursor.
  tell() {
    const { line, view, painter, chosen } = this;
    const { moment, call } = line.selectedMark ?? {};
    const hint = painter.isDense ? "Zoom in to see each event." : "";
    const { when, what } = this.hovered
      ?? (chosen === null ? null : eventWords(line, chosen))
      ?? (call && moment === view.cursor ? callWords(line, call) : null)
      ?? { when: line.when(view.cursor), what: hint };
    // A screen reader reads the text again whenever it is replaced.
    if (this.told === `${when} ${what}`) return;
    this.told = `${when} ${what}`;
    this.detail.replaceChildren(el("b", { textContent: when }), ...prose(` ${what}`));
  }

  select(i) { if (i !== null) this.selectMark(this.line.locateEvent(i)); }

  // Selects a place that `Timeline.locate` has returned, and moves the cursor there.
  selectMark(mark) {
    this.line.selected = mark.event ?? null;
    this.line.selectedMark = mark.event === undefined ? mark : null;
    this.hovered = null;
    this.view.goTo(mark.moment);
    this.redraw();
  }

  move(name) {
    this.hovered = null;
    this.moves[name]();
    this.redraw();
  }

  listen() {
    const { canvas, picture, painter, view, redraw } = this;
    picture.addEventListener("keydown", (event) => {
      const name = KEYS[event.key];
      if (name === undefined || event.ctrlKey || event.metaKey || event.altKey) return;
      event.preventDefault();
      this.move(name);
    });
    const moment = ({ clientX }) => {
      const { left } = canvas.getBoundingClientRect();
      const part = (clientX - left - GUTTER) / (this.width - GUTTER);
      return view.from + part * (view.to - view.from);
    };
    const near = (event, reach) => {
      const { left, top } = canvas.getBoundingClientRect();
      return painter.at(event.clientX - left, event.clientY - top, reach);
    };
    followPointers(canvas, view, {
      moment,
      redraw,
      choose: (event, reach) => {
        view.point(moment(event));
        this.select(near(event, reach));
        this.follow();
      },
      point: (event, reach) => {
        if (event.pointerType === "touch") view.point(moment(event));
        else view.preview(moment(event));
        const y = event.clientY - canvas.getBoundingClientRect().top;
        const i = near(event, reach);
        this.hovered = operationWords(painter, moment(event), y)
          ?? (i === null ? null : eventWords(this.line, i));
        this.follow();
      },
    });
    canvas.addEventListener("pointerleave", (event) => {
      if (event.pointerType === "touch") return;
      this.hovered = null;
      view.point(view.anchor);
      this.follow();
    });
    followJumps(this.overview, view, redraw);
  }
}
