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

// What buttons and keys do.
const movesOf = (line, view, select) => {
  const part = (fraction) => (view.to - view.from) * fraction;
  // The chosen event, unless the cursor has left it.
  const chosen = () => (line.at[line.selected] === view.cursor ? line.selected : null);
  return {
    in: () => view.zoom(0.5, view.cursor),
    out: () => view.zoom(2, view.cursor),
    left: () => view.pan(-part(0.25)),
    right: () => view.pan(part(0.25)),
    whole: () => view.whole(),
    failure: () => view.toFailure(),
    end: () => view.leadUpTo(line.end),
    next: () => select(line.next(chosen() ?? line.firstAt(view.cursor) - 1, 1)),
    previous: () => select(line.next(chosen() ?? line.firstAt(view.cursor), -1)),
  };
};

class Panel {
  // `redraw` asks for all panels to be drawn, `follow` only for their cursors.
  constructor(line, view, name, title, { redraw, follow }) {
    Object.assign(this, { line, view, redraw, follow, width: 0, told: null, toldAt: null });
    this.canvas = el("canvas");
    this.overview = el("canvas", { className: "tl-overview" });
    this.cursor = el("div", { className: "tl-cursor" });
    this.picture = pictureOf(name, this.canvas, this.cursor, this.overview);
    this.painter = new Painter(this.canvas.getContext("2d"), line, view);
    this.detail = el("p", { className: "tl-detail" });
    this.detail.setAttribute("aria-live", "polite");
    const about = el("p", { className: "tl-story", textContent: title });
    this.top = el("div", {}, about, this.picture, this.detail);
    this.list = new EventList(line, view, name, (i) => this.select(i));
    this.logs = el("div", {}, ...this.logParts(name));
    this.moves = movesOf(line, view, (i) => this.select(i));
    this.listen();
  }

  logParts(name) {
    if (this.line.servers === 0 || this.line.raw.is_sequence) return [];
    if (this.line.raw.logs === null) return [`The Raft logs are not available for ${name}.`];
    this.logCanvas = el("canvas", { className: "tl-logs" });
    this.logCanvas.setAttribute("role", "img");
    this.logCanvas.setAttribute("aria-label", `Raft logs of the servers in ${name}`);
    this.logPainter = new LogPainter(this.logCanvas.getContext("2d"), this.line);
    return [`Raft logs of the servers in ${name}, at the time of the cursor:`, this.logCanvas];
  }

  remove() { for (const part of [this.top, this.logs, this.list.box]) part.remove(); }

  // After the end of a run nothing changes any more.
  get moment() { return Math.min(this.view.cursor, this.line.end); }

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
    if (this.toldAt !== view.cursor || !(this.told !== null || this.operation)) this.tell(null);
  }

  // What is not needed for each frame.
  rest() {
    this.list.fill();
    this.logCanvas?.setAttribute("aria-label", this.logPainter.words(this.moment));
  }

  // Says what an event is, or what could be done.
  tell(i, operation = null) {
    const { line, view, painter } = this;
    [this.told, this.toldAt, this.operation] = [i, view.cursor, operation];
    const hint = painter.isDense
      ? "There are too many events to draw separately. Zoom in to see each event."
      : "Point at an event to see its details.";
    const { when, what } = operation
      ?? (i === null ? { when: line.when(view.cursor), what: hint } : eventWords(line, i));
    this.detail.replaceChildren(el("b", { textContent: when }), ...prose(` ${what}`));
  }

  select(i) {
    if (i === null) return;
    this.line.selected = i;
    this.view.goTo(this.line.at[i]);
    this.tell(i);
    this.redraw();
  }

  move(name) { this.moves[name](); this.redraw(); }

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
      choose: (event, reach) => this.select(near(event, reach)),
      point: (event, reach) => {
        view.point(moment(event));
        const y = event.clientY - canvas.getBoundingClientRect().top;
        this.tell(near(event, reach), operationWords(painter, moment(event), y));
        this.follow();
      },
    });
    canvas.addEventListener("pointerleave", (event) => {
      // Whoever has chosen an event reads about it.
      if (event.pointerType === "mouse") this.select(this.line.selected);
    });
    followJumps(this.overview, view, redraw);
  }
}
