// Connects the links in a failure's text with the timeline, and marks the cited events. The Rust
// module `html::citations` has already found the target of each link.

// Returns the time of a link's target, and the index of the event or operation if there is one.
const readCitation = ({ dataset: { at, event, operation, timed } }) => ({
  at_us: Number(at),
  event: event === undefined ? undefined : Number(event),
  operation: operation === undefined ? undefined : Number(operation),
  isTimed: timed !== undefined,
});

// oxlint-disable-next-line no-unused-vars -- The page joins this file with page.js.
const followCitations = (links, box) => {
  for (const link of links) {
    link.addEventListener("click", (event) => {
      event.preventDefault();
      for (const other of links) other.ariaCurrent = other === link ? "true" : null;
      box.timeline.showCitation(readCitation(link));
    });
  }
};

// Draws a mark of constant size for each cited event and for the selected event, so that these
// events are visible at every zoom and with every filter.
// oxlint-disable-next-line no-unused-vars -- The page joins this file with draw.js.
const paintCitations = (painter) => {
  const { ctx, line, place } = painter;
  const pin = ({ moment, lane, event }, isSelected) => {
    const x = painter.x(moment);
    if (x < GUTTER - 1 || x > place.width + 1) return;
    ctx.strokeStyle = ctx.fillStyle = ink("cited");
    ctx.lineWidth = isSelected ? 4 : 2;
    ctx.beginPath();
    if (lane < 0) {
      ctx.lineWidth /= 2;
      ctx.moveTo(x, place.top);
      ctx.lineTo(x, place.top + place.lanes);
    } else ctx.arc(x, place.y(lane), isSelected ? 11 : 7, 0, 2 * Math.PI);
    ctx.stroke();
    if (line.action(event) !== "crash") return;
    const y = place.y(lane) + 19;
    const room = ctx.measureText("crash").width;
    const left = x + 8 + room < place.width ? x + 8 : x - 8 - room;
    painter.labels.unshift({ text: "crash", x: left, y, room, color: ctx.fillStyle });
  };
  for (const mark of line.cited) pin(mark, false);
  if (line.selected !== null) pin(line.locateEvent(line.selected), true);
  else if (line.selectedMark !== null) pin(line.selectedMark, true);
};
