// The servers' logs as they were at a moment, with as many columns as there are entries to compare.
const BOX = 26;
const ROW = 44;
const SHADES = 6;

class Logs {
  constructor(raw) {
    this.raw = raw.logs;
    this.start = raw.start_us;
    this.servers = raw.servers;
    this.rewind();
  }

  rewind() {
    const empty = () => ({ terms: [], length: 0, shown: 0, commit: 0, applied: 0 });
    this.logs = Array.from({ length: this.servers }, empty);
    [this.next, this.term, this.now] = [0, 0, this.start];
  }

  // Replays the changes up to a moment. There may be very many, so no array is made or cut.
  at(moment) {
    const { raw } = this;
    if (moment < this.now) this.rewind();
    while (this.next < raw.server.length && this.now + raw.after_us[this.next] <= moment) {
      const i = this.next;
      const log = this.logs[raw.server[i]];
      log.length = raw.keeps[i];
      for (const end = this.term + raw.adds[i]; this.term < end; this.term += 1) {
        log.terms[log.length] = raw.terms[this.term];
        log.length += 1;
      }
      log.shown = raw.shown[i]; log.commit = raw.commit[i]; log.applied = raw.applied[i];
      this.now += raw.after_us[i];
      this.next += 1;
    }
    return this.logs;
  }
}

// Entries side by side that look the same: [first index, last index, term, whether they are shown].
const runsOf = ({ terms, length, shown }, first) => {
  const runs = [];
  for (let index = first; index <= length; index += 1) {
    const [term, isShown] = [terms[index - 1], index <= shown];
    const run = runs.at(-1);
    if (run?.[2] === term && run[3] === isShown) run[1] = index;
    else runs.push([index, index, term, isShown]);
  }
  return runs;
};

// Which entries are drawn, and how wide: from where the logs differ, if there is no room for all.
const columnsOf = (logs, width) => {
  const longest = Math.max(1, ...logs.map(({ length }) => length));
  const [{ terms }] = logs;
  const shortest = Math.min(...logs.map(({ length }) => length));
  let same = 0;
  while (same < shortest && logs.every((log) => log.terms[same] === terms[same])) same += 1;
  const box = Math.min(BOX, Math.max(5, width / Math.min(longest, longest - same + 3)));
  return { box, longest, first: Math.max(1, longest - Math.floor(width / box) + 1) };
};

class LogPainter {
  constructor(ctx, line) {
    this.ctx = ctx;
    this.line = line;
    this.logs = new Logs(line.raw);
  }

  get height() { return 18 + this.line.servers * ROW; }

  paint(moment, width) {
    const { ctx, line } = this;
    const logs = this.logs.at(moment);
    this.columns = columnsOf(logs, width - 12);
    ctx.clearRect(0, 0, width, this.height);
    ctx.textBaseline = "middle";
    this.indices();
    logs.forEach((log, server) => {
      const y = 18 + server * ROW;
      ctx.fillStyle = ink("ink");
      ctx.font = "bold 13px system-ui, sans-serif";
      ctx.fillText(`S${server}`, 6, y + 8);
      ctx.font = "12px system-ui, sans-serif";
      const words = `${stateWords(line, server, moment)}, ${progressWords(log)}`;
      ctx.fillText(words, 30, y + 8, width - 36);
      runsOf(log, this.columns.first).forEach((run) => this.run(run, y + 17));
      this.committed(log, y + 37);
    });
  }

  x(index) { return 6 + (index - this.columns.first) * this.columns.box; }

  indices() {
    const { ctx, columns: { first, longest, box } } = this;
    const step = [1, 2, 5, 10, 20, 50, 100].find((step) => step * box >= 26) ?? 200;
    ctx.font = "11px system-ui, sans-serif";
    ctx.fillStyle = ink("soft");
    for (let index = Math.ceil(first / step) * step; index <= longest; index += step)
      ctx.fillText(index, this.x(index) + 2, 9);
  }

  run([first, last, term, isShown], y) {
    const { ctx, columns: { box } } = this;
    const [x, width] = [this.x(first), (last - first + 1) * box];
    ctx.fillStyle = ink(term === 0 ? "paper" : `term-${term % SHADES}`);
    ctx.globalAlpha = isShown ? 1 : 0.4;
    ctx.fillRect(x, y, width - 1, 18);
    ctx.globalAlpha = 1;
    ctx.strokeStyle = ink(isShown ? "soft" : "line");
    ctx.lineWidth = 1;
    for (let index = first; index <= last && box >= 8; index += 1)
      ctx.strokeRect(this.x(index) + 0.5, y + 0.5, box - 2, 17);
    ctx.fillStyle = ink("ink");
    const name = term === 0 ? "?" : String(term);
    const room = ctx.measureText(name).width + 3;
    for (let index = first; index <= last; index += Math.max(1, Math.ceil(room / box)))
      if (this.x(index) + room <= x + width && (box >= room || index === first))
        ctx.fillText(name, this.x(index) + 3, y + 9.5);
  }

  // A line below what is committed, and a mark below what was applied last.
  committed({ commit, applied }, y) {
    const { ctx, columns: { first, box } } = this;
    ctx.fillStyle = ink("pass");
    if (commit >= first) ctx.fillRect(6, y, (commit - first + 1) * box - 1, 3);
    if (applied < first) return;
    const x = this.x(applied) + box / 2;
    ctx.fillStyle = ink("apply");
    ctx.beginPath();
    ctx.moveTo(x, y - 2); ctx.lineTo(x + 4, y + 6); ctx.lineTo(x - 4, y + 6);
    ctx.fill();
  }

  // The same in words: what is drawn, for who does not see it.
  words(moment) {
    // A panel that was just added may be asked before its first frame.
    const from = this.columns?.first ?? 1;
    const logs = this.logs.at(moment).map((log, server) => {
      const terms = runsOf(log, from).map(([first, last, term]) =>
        `${first === last ? first : `${first}–${last}`} of term ${term || "unknown"}`);
      const entries = terms.length === 0 ? "empty log" : `entries ${terms.join(", ")}`;
      return `server ${server}: ${stateWords(this.line, server, moment)}, ${entries}, ` +
        progressWords(log);
    });
    return logs.join("; ");
  }
}
