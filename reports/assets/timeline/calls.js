// Selects and arranges the calls of a test without a cluster, so that the calls that the failure
// mentions come first. All functions take and return timelines in their stored form.

// Maximum number of shared rows in the overview of the calls, and when all calls are shown.
const [BRIEF_ROWS, MAX_ROWS] = [12, 200];
// Maximum number of calls in shared rows, because arranging the calls takes quadratic time.
const MAX_SHOWN_CALLS = 20_000;
// Maximum number of related calls that the initial time range covers.
const MAX_RELATED_CALLS = 24;

// Matches a call with its arguments, such as `balance(3)`.
const CALL = /\w+\([^()]*\)/g;
// Matches a named number, such as `account 3`.
const NAMED_NUMBER = /\b[a-z]+ \d+\b(?!\.\d)/g;

const subjectsIn = (text) => [CALL, NAMED_NUMBER].flatMap((pattern) => text.match(pattern) ?? []);

const sharesRows = (raw) => Boolean(raw.has_actors) && !raw.names;

// In shared rows, the text of a call ends with its thread's name in brackets.
const callText = (raw, call) => (sharesRows(raw) ? call.text.replace(/ \[[^[]*$/, "") : call.text);

// Returns what the failure is about: the named numbers of the blamed calls, or otherwise the calls
// and named numbers that occur both in the failure's message and in a call.
// oxlint-disable-next-line no-unused-vars -- The page joins this file with mount.js.
const failureSubjects = (raw) => {
  if (!raw.has_actors || raw.failure === null) return [];
  const texts = (calls) => calls.map((call) => callText(raw, call));
  const calls = raw.operations ?? [];
  const ofBlamed = texts(calls.filter((call) => call.is_blamed))
    .flatMap((text) => text.match(NAMED_NUMBER) ?? []);
  const known = new Set(texts(calls).flatMap(subjectsIn));
  const ofMessage = subjectsIn(raw.failure[0] ?? "").filter((subject) => known.has(subject));
  return [...new Set(ofBlamed.length > 0 ? ofBlamed : ofMessage)];
};

// Sorts calls by how close to the failure they return. Blamed calls come first. If no call is
// blamed, the calls that never return come first.
const byRelevance = (raw, calls) => {
  const blamed = calls.findLast((call) => call.is_blamed);
  const moment = blamed?.to_us ?? raw.end_us;
  const distance = (call) => {
    if (call.is_blamed) return -1;
    if (call.to_us === null) return blamed === undefined ? 0 : raw.end_us;
    return Math.abs(call.to_us - moment);
  };
  return calls.toSorted((a, b) => distance(a) - distance(b));
};

// Puts each call into the first row that has room for it, and omits calls that fit in no row.
// Blamed calls share a row only with each other, because their labels may exceed their bars.
const intoRows = (calls, maxRows) => {
  const rows = [];
  const isBefore = (a, b) => a.to_us !== null && a.to_us < b.from_us;
  for (const call of calls) {
    const fits = (other) =>
      other.is_blamed === call.is_blamed && (isBefore(call, other) || isBefore(other, call));
    const row = rows.find((others) => others.findLast((other) => !fits(other)) === undefined);
    if (row !== undefined) row.push(call);
    else if (rows.length < maxRows) rows.push([call]);
  }
  return rows;
};

// Returns the events for which `isKept(index)` is true, all in the row `row`.
const eventsInRow = (events, isKept, row) => {
  const [indices, after_us] = [[], []];
  let elapsed = 0;
  for (const [i, us] of events.after_us.entries()) {
    elapsed += us;
    if (!isKept(i)) continue;
    indices.push(i);
    after_us.push(elapsed);
    elapsed = 0;
  }
  const columns = ["takes_us", "peer", "kind", "fate", "text", "topic"]
    .filter((name) => events[name] !== undefined)
    .map((name) => [name, indices.map((i) => events[name][i])]);
  const server = indices.map((i) => (events.server[i] < 0 ? -1 : row));
  return { ...events, ...Object.fromEntries(columns), after_us, server, stored_index: indices };
};

// Sets `is_related` on the calls that mention one of `subjects` and are closest to the failure.
// If threads share rows, also arranges the calls so that no two overlap. With `isBrief`, only the
// calls that mention a subject remain, in a few rows. `selection` then says what was omitted.
// The calls and events of `citations` always remain.
// oxlint-disable-next-line no-unused-vars -- The page joins this file with mount.js.
const arrangeCalls = (raw, subjects, isBrief, citations) => {
  const calls = (raw.operations ?? []).map((call, stored_index) => ({ ...call, stored_index }));
  if (!raw.has_actors) return { ...raw, operations: calls };
  const citedCalls = new Set(citations.map(({ operation }) => operation));
  const citedEvents = new Set(citations.map(({ event }) => event));
  const mentions = (text) => subjectsIn(text).some((subject) => subjects.includes(subject));
  const isAboutFailure = (call) =>
    call.is_blamed || citedCalls.has(call.stored_index) || mentions(callText(raw, call));
  const isFiltered = isBrief && subjects.length > 0;
  const wanted = byRelevance(raw, isFiltered ? calls.filter(isAboutFailure) : calls);
  for (const call of wanted.filter(isAboutFailure).slice(0, MAX_RELATED_CALLS))
    call.is_related = true;
  if (!sharesRows(raw)) return { ...raw, operations: calls };

  const shown = intoRows(wanted.slice(0, MAX_SHOWN_CALLS), isBrief ? BRIEF_ROWS : MAX_ROWS).flat();
  const inOrder = shown.toSorted((a, b) => b.is_blamed - a.is_blamed || a.from_us - b.from_us);
  const rows = intoRows(inOrder, Infinity);
  const { kind, text, texts } = raw.events;
  const isKept = (i) => !isFiltered || kind[i] !== Kind.other || texts[text[i]].startsWith("✗")
    || mentions(texts[text[i]]) || citedEvents.has(i);
  const selection = { total: calls.length, wanted: wanted.length, shown: shown.length };
  return {
    ...raw,
    // The last row contains the marks of the events.
    clients: Array.from({ length: rows.length + 1 }, (_, row) => row),
    operations: rows.flatMap((row, client) => row.map((call) => ({ ...call, client }))),
    events: eventsInRow(raw.events, isKept, rows.length),
    selection: { ...selection, subjects: isFiltered ? subjects : [] },
  };
};
