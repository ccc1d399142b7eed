// The controls of a timeline. For tests and tools they have data-do (in, out, left, right, whole,
// failure, previous, next), data-compare, data-topic, data-server, data-level, data-log-topic,
// data-lost, data-find.
const el = (tag, properties = {}, ...children) => {
  const element = Object.assign(document.createElement(tag), properties);
  element.append(...children);
  return element;
};

const control = (name, label, title) => {
  const button = el("button", { type: "button", textContent: label, title });
  button.dataset.do = name;
  // A mere sign has no name of its own.
  if (label.length === 1) button.setAttribute("aria-label", title);
  return button;
};

const timelineBar = (line) =>
  el(
    "div",
    { className: "tl-bar" },
    control("failure", line.raw.failure === null ? "End" : "Failure", "Or press f"),
    control("whole", "Whole run", "Or press 0"),
    control("out", "−", "Zoom out (-)"),
    control("in", "+", "Zoom in (+)"),
    control("left", "←", "Earlier (left arrow)"),
    control("right", "→", "Later (right arrow)"),
    control("previous", "Previous event", "Or press p"),
    control("next", "Next event", "Or press n"),
  );

// A choice among other runs, each with its name.
const timelineComparison = (others, onChoice) => {
  if (others.length === 0) return "";
  const names = ["no other run", ...others.map(({ name }) => name)];
  const options = names.map((textContent, value) => el("option", { value, textContent }));
  const select = el("select", {}, ...options);
  select.dataset.compare = "";
  select.addEventListener("change", () => onChoice(others[select.value - 1] ?? null));
  return el("label", { className: "tl-compare" }, "Compare with", select);
};

const check = (name, value, isOn, label) => {
  const input = el("input", { type: "checkbox", checked: isOn });
  input.dataset[name] = value;
  return el("label", {}, input, label);
};

const checks = (legend, boxes) =>
  boxes.length === 0 ? "" : el("fieldset", {}, el("legend", { textContent: legend }), ...boxes);

const levels = () => {
  const names = LEVELS.map((textContent, value) => el("option", { value, textContent }));
  const select = el("select", {}, ...names);
  select.value = 3;
  select.dataset.level = "";
  return el("label", {}, "Log from level", select);
};

const finder = () => {
  const find = el("input", {
    type: "search",
    placeholder: "text of an event",
    autocomplete: "off",
    spellcheck: false,
  });
  find.dataset.find = "";
  find.setAttribute("aria-label", "Find events by their text");
  return find;
};

// What a reader can leave out. A submission may have any number of topics.
const timelineFilter = (line, filter, onChange) => {
  const MOST_TOPICS = 30;
  const servers = Array.from({ length: line.lanes }, (_, i) => check("server", i, true, `${i}`));
  const logTopics = line.topics.slice(0, MOST_TOPICS);
  const box = el(
    "details",
    { className: "tl-filter" },
    el("summary", { textContent: "Filter the events" }),
    checks("Show", TOPICS.map(({ name, isOn }, i) => check("topic", i, isOn, name))),
    checks("Servers", servers),
    checks("Topics of the log", logTopics.map((name, i) => check("logTopic", i, true, name))),
    el("div", {}, levels(), check("lost", "", false, "only lost messages"), finder()),
  );
  const show = (hidden, what, isShown) => (isShown ? hidden.delete(what) : hidden.add(what));
  box.addEventListener("input", ({ target }) => {
    const { topic, server, logTopic, level, lost, find } = target.dataset;
    if (topic !== undefined) filter.topics[topic] = target.checked;
    if (server !== undefined) show(filter.hiddenServers, Number(server), target.checked);
    if (logTopic !== undefined) show(filter.hiddenLogTopics, logTopics[logTopic], target.checked);
    if (level !== undefined) filter.level = Number(target.value);
    if (lost !== undefined) filter.onlyLost = target.checked;
    if (find !== undefined) filter.words = target.value;
    onChange();
  });
  return box;
};

const timelineKey = () =>
  el(
    "details",
    { className: "tl-key" },
    el("summary", { textContent: "How to read it" }),
    el("p", {
      textContent:
        "Other labs than Raft have their events at equal distances, and neither roles nor logs. " +
        "Lanes: F follower, C candidate (dashed), L leader (thick). Solid arrows are requests, " +
        "dotted ones answers; dashed ones with a cross did not arrive. ▲ applies a command, ▼ " +
        "accepts one, ▮ log. Cross-hatched: crashed; hatched: disconnected or partitioned.",
    }),
    el("p", {
      textContent:
        "A client's lane has a bar from each call to its return. Red bars together show a " +
        "violation; a dashed one has an unknown outcome.",
    }),
    el("p", {
      textContent:
        "Logs: a box is an entry, with its term; the index is above. The green line goes to the " +
        "commit index, ▲ marks the last entry applied. This is what messages show: a follower " +
        "is taken to commit what its leader tells it (Figure 2), and entries from before a " +
        "restart are pale until the server shows them again. ? is a term that is not known.",
    }),
    el("p", {
      textContent:
        "Mouse: point to see the logs at that moment, drag to move, zoom with Ctrl and the " +
        "wheel. Touch: one finger points, two move and zoom.",
    }),
  );
