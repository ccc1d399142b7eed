// The window through which runs are seen, and the cursor in it: where they are, how they move.

// Maximum length of the time range that is chosen to show a failure, unless operations are cited.
const LONGEST_US = 2e6;

class View {
  constructor(line) {
    this.line = line;
    this.cursor = line.end;
    this.cover([line]);
    this.toFailure();
    const [jump] = this.line.raw.risk?.windows ?? [];
    if (jump !== undefined) this.toJump(jump);
  }

  // Runs that are compared have one time axis, as long as the longest.
  cover(lines) {
    this.start = Math.min(...lines.map(({ start }) => start));
    this.end = Math.max(...lines.map(({ end }) => end));
    // A little beyond the end, so that the last moment is not at the edge.
    this.last = this.end + Math.max(1, this.end - this.start) * 0.01;
  }

  set(from, to) {
    const width = Math.min(Math.max(to - from, 20), this.last - this.start + 1);
    const start = Math.min(Math.max(from, this.start - width * 0.5), this.last - width * 0.5);
    this.from = start;
    this.to = start + width;
    this.point(this.cursor);
  }

  // Moves the cursor, which never leaves the window nor the runs.
  point(moment) {
    this.preview(moment);
    this.anchor = this.cursor;
  }

  // Moves the cursor while the mouse hovers. The cursor returns to `anchor` when the mouse leaves.
  preview(moment) {
    this.cursor = Math.min(Math.max(moment, this.from, this.start), this.to, this.end);
  }

  whole() {
    this.set(this.start, this.last);
  }

  // Shows the evidence for the failure: the operations or the times that the failure cites, or else
  // the moment at which progress stopped, or else the end of the run.
  toFailure() {
    const { line } = this;
    const cited = line.operations.filter((it) => it.is_blamed || it.is_related);
    // A history fails where its answers contradict each other, long before it is checked.
    const focus = cited.length > 0 || line.count > 0 ? cited : line.operations.slice(-20);
    if (focus.length > 0) {
      // A thread's call that never returns lasts until the end. A client's call may just be lost.
      const endOf = (it) => (line.raw.has_actors ? it.until : it.to_us ?? it.from_us);
      const from = Math.min(...focus.map((it) => it.from_us));
      const to = Math.max(...focus.map(endOf));
      const margin = Math.max(2000, (to - from) * 0.15);
      this.set(Math.max(from - margin, this.start), Math.min(to + margin, this.last));
      this.point(to);
      return;
    }
    const times = line.citedTimes();
    if (times.length === 0 && line.stall !== undefined) {
      this.toStall(line.stall);
      return;
    }
    // A course's own test goes on after a violation, and the report may be about a later failure.
    const isViolation = (text) => text.startsWith("safety violated");
    const isAboutViolation = line.raw.failure === null || isViolation(line.raw.failure[0] ?? "");
    const violation = line.steps.find((step) => isAboutViolation && isViolation(line.words(step)));
    // A violation ends the run at once, unless the trace has a step for the violation.
    const isFatal = line.raw.failure !== null && isAboutViolation;
    const end = line.at[violation] ?? (isFatal ? line.end : times.at(-1) ?? line.end);
    this.leadUpTo(end, times.find((us) => us <= end && end - us <= LONGEST_US) ?? end);
  }

  // Shows the events before `end`: enough to see something, and at least those since `since`.
  leadUpTo(end, since = end) {
    const { line } = this;
    let [i, seen] = [line.firstAfter(end), 0];
    while (i > 0 && seen < this.enough && end - line.at[i - 1] < LONGEST_US) {
      i -= 1;
      seen += line.seen[i];
    }
    const from = i < line.count ? line.at[i] : line.start;
    const width = Math.max(1000, end - from, (end - since) * 1.05);
    this.set(end - width, end + width * 0.06);
    this.point(end);
  }

  // The number of events that make a useful picture.
  get enough() {
    return this.line.raw.is_sequence ? 16 : 30;
  }

  // The moment at which the failure became likely, and some of the run on either side.
  toJump([from, to]) {
    const margin = Math.max(to - from, this.line.raw.is_sequence ? 12 * STRIDE : 5e5);
    this.set(from - margin, Math.min(to + margin, this.line.end + margin / 10));
    this.point(to);
  }

  // The moment at which progress stopped, and some events after that moment.
  toStall(moment) {
    const { line, enough } = this;
    let [i, seen] = [0, 0];
    for (; i < line.count && seen < enough; i += 1) seen += line.at[i] < moment ? 0 : line.seen[i];
    const reach = seen < enough ? LONGEST_US : line.at[i - 1] - moment;
    const width = Math.min(LONGEST_US, Math.max(LONGEST_US / 4, reach));
    this.set(moment - width * 0.25, moment + width);
    this.point(moment);
  }

  pan(us) {
    this.set(this.from + us, this.to + us);
  }

  zoom(factor, around) {
    this.set(around - (around - this.from) * factor, around + (this.to - around) * factor);
  }

  // Moves the cursor to a moment and brings it into sight.
  goTo(moment) {
    if (moment < this.from || moment > this.to) {
      const half = (this.to - this.from) / 2;
      this.set(moment - half, moment + half);
    }
    this.point(moment);
  }
}
