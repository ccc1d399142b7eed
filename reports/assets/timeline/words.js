// What is said of a timeline and of its events.
const seconds = (us) => `${(us / 1e6).toFixed(6)} s`;

// Returns the nodes that show `text`, with the parts between backticks as code.
const prose = (text) => text.split(/`([^`]+)`/)
  .map((part, i) => (i % 2 === 1 ? el("code", { textContent: part }) : part));

const lanePrefix = (line, lane) => (line.laneName(lane) === "" ? "" : `${line.laneName(lane)}: `);

const eventWords = (line, i) => {
  const server = line.server[i];
  const hasLane = server >= 0 && (line.servers > 0 || line.raw.has_actors);
  const who = hasLane ? lanePrefix(line, server) : "";
  return { when: seconds(line.real(line.at[i])), what: `${who}${line.description(i)}` };
};

const callWords = (line, call) => {
  const end = call.to_us === null ? "outcome unknown" : line.when(call.to_us);
  const what = lanePrefix(line, call.lane) + call.text;
  return { when: `${line.when(call.from_us)} – ${end}`, what };
};

// The state of a server at a moment.
const stateWords = ({ raw }, server, moment) => {
  const is = (span) => span.server === server && span.from_us <= moment && moment <= span.to_us;
  const away = raw.absences.findLast(is);
  if (away && away.why !== "disconnected") return away.why;
  const role = raw.roles.findLast(is);
  const term = role?.term ? ` in term ${role.term}` : "";
  return `${role?.name ?? role?.role ?? "not started"}${term}${away ? ", disconnected" : ""}`;
};

const progressWords = ({ commit, applied }) => `commit ${commit}, applied ${applied}`;

// Says which calls are drawn, if some calls are omitted.
const selectionWords = ({ subjects, total, wanted, shown }) => {
  if (shown === total) return "";
  const part = shown < wanted ? `${shown} of the ${wanted}` : "the";
  const about = subjects.length > 0 ? ` that contain “${subjects.join("” or “")}”` : "";
  return ` The timeline shows only ${part} calls${about}.`;
};

// The whole run in a line, and what is missing of it.
const story = (line) => {
  const { raw } = line;
  const many = (number, one, more = `${one}s`) =>
    number === 0 ? [] : [`${number} ${number === 1 ? one : more}`];
  const calls = raw.selection?.total ?? line.operations.length;
  const parts = [
    many(raw.servers, "server"),
    raw.has_actors ? many(calls, "call") : many(line.clients.length, "client"),
    many(raw.roles.filter((span) => span.role === "candidate").length, "election"),
    many(raw.absences.filter((span) => span.why === "crashed").length, "crash", "crashes"),
  ].flat();
  const end = `the run ${raw.failure === null ? "ends" : "fails"} at ${line.when(raw.end_us, 3)}`;
  const left = spaced(raw.left_out);
  const stall = line.stall === undefined ? "" : `progress stops at ${line.when(line.stall, 3)}`;
  const notes = [
    raw.selection === undefined ? "" : selectionWords(raw.selection),
    raw.left_out > 0 ? ` The run has too many events, so the first ${left} are not shown.` : "",
    raw.is_cut ? " The trace is truncated, so the last events are missing." : "",
  ];
  return `${[parts.join(", "), stall, end].filter(Boolean).join("; ")}.${notes.join("")}`;
};
