// The curve of a search with `--why`, above the lanes: the share of continuations that fail. Its
// jumps are shaded across all lanes.
const RISK_BAND = 64;

// oxlint-disable-next-line no-unused-vars -- The page joins this file with draw.js.
const paintRisk = (painter) => {
  const { ctx, line, place } = painter;
  const { risk } = line.raw;
  if (risk === undefined) return;
  const top = place.top - RISK_BAND;
  const y = (share) => top + 8 + (1 - share) * (RISK_BAND - 18);
  ctx.fillStyle = ink("soft");
  painter.label("chance of failure, 0 to 100 %", GUTTER + 4, y(0.5), place.width - GUTTER);

  ctx.save();
  ctx.beginPath();
  ctx.rect(GUTTER, top, place.width - GUTTER, RISK_BAND + place.lanes);
  ctx.clip();
  ctx.globalAlpha = 0.25;
  for (const share of [0, 1]) ctx.fillRect(GUTTER, y(share), place.width, 1);
  ctx.fillStyle = ink("fail");
  for (const [from, to] of risk.windows) {
    const width = Math.max(4, painter.x(to) - painter.x(from));
    ctx.fillRect(painter.x(from), top, width, RISK_BAND + place.lanes);
  }
  ctx.globalAlpha = 1;
  ctx.strokeStyle = ink("fail");
  ctx.lineWidth = 2;
  ctx.beginPath();
  for (const [at, failed, runs] of risk.points) ctx.lineTo(painter.x(at), y(failed / runs));
  ctx.lineTo(painter.x(line.end), y(1));
  ctx.stroke();
  ctx.restore();
};
