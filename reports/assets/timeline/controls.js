// The controls of a timeline. For tests and tools they have data-do (in, out, left, right, whole,
// failure, end, previous, next), data-compare, data-topic, data-server, data-level,
// data-log-topic, data-lost, data-find.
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
    control("failure", line.raw.failure === null ? "Go to end" : "Go to failure", "Shortcut: f"),
    line.stall === undefined ? "" : control("end", "Go to end", "Show the last events of the run"),
    control("whole", "Whole run", "Shortcut: 0"),
    control("out", "−", "Zoom out (-)"),
    control("in", "+", "Zoom in (+)"),
    control("left", "←", "Show earlier events (left arrow)"),
    control("right", "→", "Show later events (right arrow)"),
    control("previous", "Previous event", "Shortcut: p"),
    control("next", "Next event", "Shortcut: n"),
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
  return el("label", {}, "Minimum log level", select);
};

const timelineSearch = (onInput) => {
  const find = el("input", {
    type: "search",
    placeholder: "Find events: server 1, 0.25 s",
    autocomplete: "off",
    spellcheck: false,
  });
  find.dataset.find = "";
  find.setAttribute("aria-label", "Find events by their server, time or text");
  find.addEventListener("input", () => onInput(find.value));
  return find;
};

// What a reader can leave out. A submission may have any number of topics.
const timelineFilter = (line, filter, onChange) => {
  const MOST_TOPICS = 30;
  const laneLabel = (i) => (line.raw.has_actors && line.laneName(i)) || `${i}`;
  const servers = Array.from({ length: line.lanes }, (_, i) =>
    check("server", i, true, laneLabel(i)));
  const logTopics = line.topics.slice(0, MOST_TOPICS);
  const box = el(
    "details",
    { className: "tl-filter" },
    el("summary", { textContent: "Filter the events" }),
    checks("Show", TOPICS.map(({ name, isOn }, i) => check("topic", i, isOn, name))),
    checks(line.raw.has_actors ? "Rows" : "Servers and clients", servers),
    checks("Log topics", logTopics.map((name, i) => check("logTopic", i, true, name))),
    el("div", {}, levels(), check("lost", "", false, "only lost messages")),
  );
  const show = (hidden, what, isShown) => (isShown ? hidden.delete(what) : hidden.add(what));
  box.addEventListener("input", ({ target }) => {
    const { topic, server, logTopic, level, lost } = target.dataset;
    if (topic !== undefined) filter.topics[topic] = target.checked;
    if (server !== undefined) show(filter.hiddenServers, Number(server), target.checked);
    if (logTopic !== undefined) show(filter.hiddenLogTopics, logTopics[logTopic], target.checked);
    if (level !== undefined) filter.level = Number(target.value);
    if (lost !== undefined) filter.onlyLost = target.checked;
    onChange();
  });
  return box;
};

const timelineKey = () =>
  el(
    "details",
    { className: "tl-key" },
    el("summary", { textContent: "How to read the timeline" }),
    el("p", {
      textContent:
        "Each server has one row, and time runs from left to right. The letters show the " +
        "server's role: F is follower, C is candidate (dashed border), and L is leader (thick " +
        "border). A cross-hatched area means that the server has crashed. A hatched area means " +
        "that the server is disconnected or partitioned. Labs without Raft have no Raft roles or " +
        "Raft logs, and their events may be evenly spaced instead of drawn to scale.",
    }),
    el("p", {
      textContent:
        "A solid arrow is a request, and a dotted arrow is a reply. A dashed arrow that ends in " +
        "a cross is a message that did not arrive. ▼ means that the server accepts a command. ▲ " +
        "means that the server applies a command. ▮ is a log message from the submission. A pink " +
        "ring marks an event that the failure cites.",
    }),
    el("p", {
      textContent:
        "In a client's row, each bar is one operation, from its call to its return. The red bars " +
        "are the operations that together show the violation. A dashed bar is an operation whose " +
        "outcome is unknown. In a test without a cluster, the rows show the calls of threads or " +
        "processes. If there are many threads, they share rows, and the last row marks their " +
        "events.",
    }),
    el("p", {
      textContent:
        "The Raft logs are drawn below the timeline. Each box is a log entry and shows the " +
        "entry's term, or ? if the term is unknown. The indices are above the boxes. The green " +
        "line ends at the commit index, and ▲ marks the last applied entry.",
    }),
    el("p", {
      textContent:
        "The Raft logs are reconstructed from the servers' messages. The timeline assumes that a " +
        "follower updates its commit index from the leader's messages (Figure 2 of the Raft " +
        "paper). After a restart, a server's older entries are pale until its messages show that " +
        "it still has them.",
    }),
    el("p", {
      textContent:
        "With a mouse, point at the timeline to see the Raft logs at that time, and click to " +
        "keep the cursor there. Drag to scroll. Hold Ctrl and turn the wheel to zoom. On a touch " +
        "screen, use one finger to point, and two fingers to scroll and zoom.",
    }),
  );
