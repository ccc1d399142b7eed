// Puts a timeline into an element, with its controls. Below it, one of the other runs of the same
// test can be shown: each has a name, a seed and a payload. `links` are the citations in the text
// of the failure. The element has its final height when the returned promise is fulfilled.
//
// For tests and tools, the element gets a property `timeline`: window() and show(from_us, to_us),
// visible(), select(i), showCitation(citation), selected(), cursor(), logs(), draws(), settled().
const mountTimeline = async (box, options, isBrief = true) => {
  const { name = "this run", others, links } = options;
  const citations = links.map(readCitation);
  const filter = newFilter();
  const stored = await unpack(box.dataset.payload);
  const subjects = failureSubjects(stored);
  const load = (raw, cited = []) =>
    new Timeline(arrangeCalls(raw, subjects, isBrief, cited), filter, cited);
  const line = load(stored, citations);
  const view = new View(line);

  // Drawing, once a frame at most. A cursor that moves leaves the pictures as they are.
  const panels = [];
  let [isAsked, isStale, draws, restTimer] = [false, true, 0, null];
  const rest = () => { restTimer = null; panels.forEach((panel) => panel.rest()); };
  const draw = () => {
    isAsked = false;
    panels.forEach((panel) => panel.fit());
    panels.forEach((panel) => panel.draw(isStale));
    if (isStale) draws += 1;
    isStale = false;
    clearTimeout(restTimer);
    restTimer = setTimeout(rest, 120);
  };
  const follow = () => { if (!isAsked) { isAsked = true; requestAnimationFrame(draw); } };
  const redraw = () => { isStale = true; follow(); };

  const [pictures, logs, lists] = [el("div"), el("div"), el("div")];
  const add = (line, name, title) => {
    const panel = new Panel(line, view, name, title, { redraw, follow });
    pictures.append(panel.top);
    logs.append(panel.logs);
    lists.append(panel.list.box);
    panels.push(panel);
    return panel;
  };
  const first = add(line, name, story(line));

  // The run that the reader has asked for last.
  let asked = null;
  const compare = async (other) => {
    asked = other;
    const line = other === null ? null : load(await unpack(other.payload));
    if (asked !== other) return;
    panels.splice(1).forEach((panel) => panel.remove());
    if (line !== null) add(line, other.name, `${other.name}, seed ${other.seed}: ${story(line)}`);
    view.cover(panels.map((panel) => panel.line));
    view.set(view.from, view.to);
    redraw();
  };

  const bar = timelineBar(line);
  const { selection } = line.raw;
  if (!isBrief || selection?.shown < selection?.total) {
    const textContent = isBrief ? "Show all calls" : "Show fewer calls";
    const toggle = el("button", { type: "button", className: "tl-calls", textContent });
    toggle.addEventListener("click", async () => {
      await mountTimeline(box, options, !isBrief);
      box.querySelector(".tl-calls").focus();
    });
    bar.append(toggle);
  }
  bar.append(timelineComparison(others, compare));
  bar.addEventListener("click", (event) => {
    const name = event.target.closest("button")?.dataset.do;
    if (name) first.move(name);
  });
  const sift = () => {
    panels.forEach((panel) => panel.line.sift(filter));
    redraw();
  };
  const search = timelineSearch((words) => {
    filter.words = words;
    panels.forEach((panel) => { panel.list.box.open = true; });
    sift();
  });
  const tools = el("div", { className: "tl-tools" }, search, lists);
  tools.append(timelineFilter(line, filter, sift), timelineKey());
  box.replaceChildren(bar, pictures, logs, tools);
  first.fit();

  new ResizeObserver(redraw).observe(box);
  onTheme.push(redraw);
  box.timeline = {
    window: () => ({ from_us: view.from, to_us: view.to }),
    show: (from, to) => { view.set(from, to); redraw(); },
    visible: () => line.visible(view.from, view.to),
    select: (i) => first.select(i),
    showCitation: (citation) => {
      first.selectMark(line.locate(citation));
      first.picture.focus({ preventScroll: true });
      first.top.scrollIntoView({ block: "nearest", behavior: linkScrolling() });
    },
    selected: () => line.selected,
    cursor: () => view.cursor,
    logs: () => first.logCanvas.getAttribute("aria-label"),
    draws: () => draws,
    settled: () => !isAsked && restTimer === null,
  };
  redraw();
};
