// The search for events. A query may contain a server, a time and words: `server 1 0.25 vote`.
const QUERY_LANE = /\b(?:server|client) \d+\b/;
const QUERY_TIME = /(?<![\w.])(?:\d+\.(\d+)(?: ?s)?|\d+ ?s)(?![\w.])/;

// Returns `null` for an empty query. Otherwise returns `hasTime`, and a function that tells whether
// an event matches, given its lane's name, its text and its time in microseconds.
// oxlint-disable-next-line no-unused-vars -- The page joins this file with data.js.
const parseQuery = (query) => {
  const whole = query.trim().toLowerCase();
  if (whole === "") return null;
  const [lane] = whole.match(QUERY_LANE) ?? [];
  const [time, decimals = ""] = whole.match(QUERY_TIME) ?? [];
  const words = whole.replace(QUERY_LANE, "").replace(QUERY_TIME, "").split(/\s+/);
  const wantedUs = Math.round(parseFloat(time) * 1e6);
  const unitUs = 10 ** (6 - decimals.length);
  // The query may have rounded the time, or may have cut off its last digits.
  const isAtTime = (us) => wantedUs - unitUs / 2 <= us && us < wantedUs + unitUs;
  const isInText = (part, text) => new RegExp(`${part}\\b`).test(text);
  const matches = (laneName, text, us) => {
    if (time !== undefined && !isAtTime(us) && !text.includes(time)) return false;
    if (lane !== undefined && laneName !== lane && !(text.includes(lane) && isInText(lane, text)))
      return false;
    return words.every((word) => text.includes(word) || laneName.includes(word));
  };
  return { hasTime: time !== undefined, matches };
};
