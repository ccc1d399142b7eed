// The operations of clients: a bar from each call to its return, in the client's lane. Those that
// show a violation are red, and keep their words however short their bars are.
const paintOperations = (painter) => {
  const { ctx, line, place } = painter;
  const blamed = [];
  for (const it of line.operations) {
    if (!it.isShown || it.until < painter.view.from || it.from_us > painter.view.to) continue;
    const x = Math.max(GUTTER, painter.x(it.from_us));
    const width = Math.max(2, Math.min(place.width + 2, painter.x(it.until)) - x);
    const y = place.y(it.lane);
    ctx.fillStyle = ink(it.is_blamed ? "fail-paper" : "follower-paper");
    ctx.strokeStyle = ink(it.is_blamed ? "fail" : "soft");
    ctx.lineWidth = it.is_blamed ? 2.5 : 1;
    ctx.setLineDash(it.to_us === null ? [3, 3] : []);
    if (it.to_us !== null) ctx.fillRect(x, y - 10, width, 20);
    ctx.strokeRect(x, y - 10, width, 20);
    ctx.setLineDash([]);
    ctx.fillStyle = ink(it.is_blamed ? "fail" : it.to_us === null ? "soft" : "ink");
    const text = it.to_us === null ? `${it.text}?` : it.text;
    if (it.is_blamed) {
      const room = ctx.measureText(text).width + 2;
      // In a shared row, the space before a blamed call is free for a label that exceeds the bar.
      const wanted = sharesRows(line.raw) && room > width ? x - room - 4 : x + 4;
      const from = Math.max(GUTTER, Math.min(wanted, place.width - room));
      blamed.push({ text, x: from, y, room: place.width - from, color: ctx.fillStyle });
    } else painter.label(text, x + 4, y, width - 6);
  }
  painter.labels.unshift(...blamed);
};

// The operation at a point of the canvas, in words; none where there is none.
const operationWords = ({ line, place, view }, moment, y) => {
  const reach = (view.to - view.from) / 300;
  const found = line.operations.findLast((it) => it.isShown
    && Math.abs(place.y(it.lane) - y) <= 10
    && it.from_us - reach <= moment && moment <= it.until + reach);
  return found === undefined ? null : callWords(line, found);
};
