// A timeline as it is drawn: columns of numbers, and quick ways to find what lies in a window of
// time. The numbers are those of `timeline/events.rs`, and a test there compares them.
const Kind = {
  step: 0,
  driven: 1,
  role: 2,
  askVote: 3,
  append: 4,
  heartbeat: 5,
  idle: 6,
  ask: 7,
  vote: 8,
  noVote: 9,
  accept: 10,
  refuse: 11,
  idleAnswer: 12,
  answer: 13,
  callEnd: 14,
  command: 15,
  apply: 16,
  agreed: 17,
  logError: 18,
  logWarn: 19,
  logInfo: 20,
  logDebug: 21,
  logTrace: 22,
  other: 23,
};
const Fate = { none: 0, arrives: 1, lost: 2, unreachable: 3, cutOff: 4, tooLate: 5, open: 6 };

const LOGS = [Kind.logError, Kind.logWarn, Kind.logInfo, Kind.logDebug, Kind.logTrace];

// Kinds that the reader switches on and off together.
const TOPICS = [
  { name: "elections", kinds: [Kind.role, Kind.askVote, Kind.vote, Kind.noVote], isOn: true },
  {
    name: "log replication",
    kinds: [Kind.append, Kind.accept, Kind.refuse, Kind.heartbeat],
    isOn: true,
  },
  { name: "idle heartbeats", kinds: [Kind.idle, Kind.idleAnswer], isOn: false },
  { name: "other RPCs", kinds: [Kind.ask, Kind.answer], isOn: true },
  { name: "RPC results", kinds: [Kind.callEnd], isOn: false },
  {
    name: "accepted and applied commands",
    kinds: [Kind.command, Kind.apply, Kind.agreed],
    isOn: true,
  },
  { name: "log messages and other events", kinds: LOGS.concat(Kind.other), isOn: true },
];
const LEVELS = ["error", "warn", "info", "debug", "trace"];

// What a reader has left out, of all runs that are shown.
const newFilter = () => ({
  topics: TOPICS.map((topic) => topic.isOn),
  hiddenServers: new Set(),
  hiddenLogTopics: new Set(),
  level: 3,
  onlyLost: false,
  words: "",
});

// The distance of two events in a sequence diagram, in place of microseconds.
const STRIDE = 1000;

// A run as a sequence diagram, since bursts of messages seconds apart show nothing on an axis of
// time. `real` turns a place in it back into a time.
const asSequence = (raw) => {
  const { after_us: after, takes_us: takes, kind } = raw.events;
  const hidden = [Kind.callEnd, Kind.idle, Kind.idleAnswer, Kind.logTrace];
  const strides = kind.map((it) => (hidden.includes(it) ? 0 : STRIDE));
  const sums = (parts, sum) => parts.map((part) => (sum += part));
  const [times, places] = [sums(after, raw.start_us), sums(strides, 0)];
  const end = (places.at(-1) ?? 0) + STRIDE;
  const first = (sorted, value) => {
    let [low, high] = [0, sorted.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      [low, high] = sorted[middle] < value ? [middle + 1, high] : [low, middle];
    }
    return low;
  };
  const place = (us) => (us >= raw.end_us ? end : places[first(times, us)] ?? end);
  const moved = (span) => ({ ...span, from_us: place(span.from_us), to_us: place(span.to_us) });
  const takes_us = takes.map((us, i) => (us && Math.max(0, place(times[i] + us) - places[i])));
  const spans = [raw.roles, raw.absences, raw.network];
  const [roles, absences, network] = spans.map((all) => all.map(moved));
  const operations = raw.operations?.map((it) => (it.to_us === null
    ? { ...it, from_us: place(it.from_us) } : moved(it)));
  const events = { ...raw.events, after_us: strides, takes_us };
  const real = (at) => times[first(places, at)] ?? raw.end_us;
  const risk = raw.risk && {
    points: raw.risk.points.map(([at, ...counts]) => [place(at), ...counts]),
    windows: raw.risk.windows.map((bounds) => bounds.map(place)),
  };
  const moments = { roles, absences, network, operations, risk };
  return { ...raw, start_us: 0, end_us: end, ...moments, events, real, place };
};

// Matches the text of an action that the test performs on one server.
const ACTION = /^(start|crash|stop|connect|disconnect) (\d+)$/;

class Timeline {
  constructor(stored, filter, citations = []) {
    const raw = stored.is_sequence ? asSequence(stored) : stored;
    const { events } = raw;
    this.real = raw.real ?? ((us) => us);
    const count = events.kind.length;
    this.raw = raw;
    this.count = count;
    this.servers = raw.servers;
    // Clients have their lanes below those of the servers.
    this.clients = raw.clients ?? [];
    this.lanes = this.servers + this.clients.length;
    this.operations = (raw.operations ?? []).map((it) => ({
      ...it,
      lane: this.servers + this.clients.indexOf(it.client),
      until: it.to_us ?? raw.end_us,
    }));
    this.start = raw.start_us;
    this.end = raw.end_us;
    // The time at which the run stopped making progress, if that is why the run failed.
    this.stall = raw.is_sequence ? undefined : raw.stalled_us;
    this.at = new Float64Array(count);
    this.until = new Float64Array(count);
    let now = raw.start_us;
    let longest = 0;
    for (let i = 0; i < count; i += 1) {
      now += events.after_us[i];
      this.at[i] = now;
      this.until[i] = now + events.takes_us[i];
      longest = Math.max(longest, events.takes_us[i]);
    }
    this.longest = longest;
    this.server = Int16Array.from(events.server);
    // A run without servers or actors has one lane for everything.
    if (raw.servers === 0 && !raw.has_actors) this.server.fill(0);
    this.peer = Int16Array.from(events.peer);
    this.kind = Uint8Array.from(events.kind);
    this.fate = Uint8Array.from(events.fate);
    this.text = events.text;
    this.texts = events.texts;
    this.topics = events.topics;
    this.topic = events.topic;
    this.steps = [];
    for (let i = 0; i < count; i += 1) {
      if (this.kind[i] === Kind.step) this.steps.push(i);
      const server = this.kind[i] === Kind.driven ? this.words(i).match(ACTION)?.[2] : undefined;
      if (server < this.lanes) this.server[i] = server;
    }
    this.cited = citations.map((citation) => ({ ...citation, ...this.locate(citation) }));
    // The index of the selected event, or else the selected citation that has no event.
    this.selected = null;
    this.selectedMark = null;
    this.seen = new Uint8Array(count);
    this.sift(filter);
  }

  // Returns the name of a lane, or an empty string if several actors share the lane.
  laneName(lane) {
    if (this.raw.has_actors) return this.raw.names?.[lane] ?? "";
    if (lane < this.servers) return `server ${lane}`;
    return `client ${this.clients[lane - this.servers] ?? lane}`;
  }

  words(i) { return this.texts[this.text[i]]; }

  // A moment in words.
  when(us, digits = 6) {
    if (this.raw.is_in_lines) return `line ${Math.round(us / 1000)}`;
    return `${(this.real(us) / 1e6).toFixed(digits)} s`;
  }

  // Returns the verb if event `i` is an action of the test on one server, such as `crash`.
  action(i) { return this.kind[i] === Kind.driven ? this.words(i).match(ACTION)?.[1] : undefined; }

  // Returns the text of an event, as it follows the name of the event's lane.
  description(i) {
    const verb = this.server[i] < 0 ? undefined : this.action(i);
    const special = { crash: "crashes", connect: "is connected", disconnect: "is disconnected" };
    return verb === undefined ? this.words(i) : special[verb] ?? `${verb}s`;
  }

  locateEvent(event) { return { moment: this.at[event], lane: this.server[event], event }; }

  // Returns where a citation is drawn. The indices of a citation refer to the stored timeline.
  locate({ at_us, event, operation }) {
    const index = this.raw.events.stored_index?.indexOf(event) ?? event;
    if (index >= 0) return this.locateEvent(index);
    const call = this.operations.find((it) => it.stored_index === (operation ?? -1));
    const moment = this.raw.place?.(at_us) ?? at_us;
    return { moment, lane: call?.lane ?? -1, event: undefined, call };
  }

  // Returns the times that the failure states, in ascending order.
  citedTimes() {
    if (this.raw.is_sequence) return [];
    return this.cited.filter((it) => it.isTimed).map((it) => it.moment).sort((a, b) => a - b);
  }

  isLost(i) { return this.fate[i] >= Fate.lost && this.fate[i] <= Fate.tooLate; }

  // Settles which events are seen.
  sift({ topics, hiddenServers, hiddenLogTopics, level, onlyLost, words }) {
    const query = parseQuery(words);
    const isOn = new Uint8Array(24).fill(1);
    TOPICS.forEach((topic, i) =>
      topic.kinds.forEach((kind) => {
        // A search for a time also finds the kinds of events that are switched off.
        isOn[kind] = topics[i] || query?.hasTime ? 1 : 0;
      }),
    );
    for (let kind = Kind.logError + level + 1; kind <= Kind.logTrace; kind += 1) isOn[kind] = 0;
    const isFound = (lane, text, moment) => {
      const laneName = lane < 0 ? "" : this.laneName(lane).toLowerCase();
      return query.matches(laneName, text.toLowerCase(), this.real(moment));
    };
    for (const operation of this.operations) {
      const { lane, text, from_us: from, until, is_blamed: isBlamed } = operation;
      operation.isShown =
        isBlamed || query === null || [from, until].some((moment) => isFound(lane, text, moment));
    }
    const isHidden = this.topics.map((name) => hiddenLogTopics.has(name));
    for (let i = 0; i < this.count; i += 1) {
      this.seen[i] = isOn[this.kind[i]]
        && !hiddenServers.has(this.server[i]) && !hiddenServers.has(this.peer[i])
        && !isHidden[this.topic[i]]
        && (!onlyLost || this.fate[i] === Fate.none ? 1 : this.isLost(i))
        && (query === null || isFound(this.server[i], this.description(i), this.at[i])) ? 1 : 0;
    }
    if (!this.seen[this.selected]) this.selected = null;
    this.isSearched = query !== null;
  }

  // The first event at or after a moment.
  firstAt(moment) {
    let [low, high] = [0, this.count];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.at[middle] < moment) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  // The first event after a moment. Times are whole numbers.
  firstAfter(moment) { return this.firstAt(Math.floor(moment) + 1); }

  // Indices of what may be seen between two moments: messages may have begun before.
  range(from, to) { return [this.firstAt(from - this.longest), this.firstAfter(to)]; }

  // How many events that are seen lie between two moments.
  visible(from, to) {
    let visible = 0;
    for (let [i, end] = [this.firstAt(from), this.firstAfter(to)]; i < end; i += 1)
      visible += this.seen[i];
    return visible;
  }

  // The next event that is seen, in a direction.
  next(i, step) {
    for (let next = i + step; next >= 0 && next < this.count; next += step)
      if (this.seen[next]) return next;
    return null;
  }
}
