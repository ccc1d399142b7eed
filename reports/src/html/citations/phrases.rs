//! Lists the phrases with which failures cite events, and the timeline's words for those events.

use std::ops::Range;
use std::sync::LazyLock;

use regex_lite::{Captures, Regex};

use crate::timeline::Kind;

/// An event that a phrase can mean, as its possible kinds and a part of its text in the timeline.
/// `${name}` in the text stands for a number of the phrase.
type Meaning = (&'static [Kind], &'static str);

const REQUESTS: &[Kind] = &[Kind::Append, Kind::Heartbeat, Kind::Idle];
const REPLIES: &[Kind] = &[Kind::Accept, Kind::IdleAnswer];
const CANDIDACY: &[Meaning] =
    &[(&[Kind::Role], "CANDIDATE in term ${term}"), (&[Kind::AskVote], "vote in t${term}")];
const VOTE: &[Meaning] = &[(&[Kind::Vote], "votes for ${other} in t${term}")];
const VICTORY: &[Meaning] = &[(&[Kind::Role], "LEADER in term ${term}")];
const APPLY: &[Meaning] = &[(&[Kind::Apply], "applies ${index}")];
const ACKNOWLEDGEMENT: &[Meaning] = &[(REPLIES, "'s log to ${index}")];
/// A reply to a heartbeat also acknowledges entries, but its text contains no index.
const REPLY: &[Meaning] = &[(REPLIES, "has ${other}'s log"), (REPLIES, "from ${other}")];

/// Regular expressions for the phrases, each with its meanings in order of preference. `{name}`
/// matches a number. The event belongs to `{server}`, or else to the first server in the line. If
/// two phrases start at the same place, the earlier row wins. `an? \w+` matches the name of an RPC
/// method, which a Raft in Go may choose.
const PHRASES: &[(&str, &[Meaning])] = &[
    ("server {server} (crashes|crashed)", &[(&[Kind::Driven], "crash ${server}")]),
    (
        "server {server} (starts$|restarts|(had )?restarted)",
        &[(&[Kind::Driven], "start ${server}")],
    ),
    ("(its last|the|a) restart|it restarted", &[(&[Kind::Driven], "start ${server}")]),
    ("server {server} (request(s|ed) votes|vote[sd] for itself) (in|for) term {term}", CANDIDACY),
    ("server {server} started an election", &[(&[Kind::Role], "CANDIDATE")]),
    ("(server {server} )?vote[sd] for server {other} in (the old )?term {term}", VOTE),
    ("(server {server} )?voted in term {term} for server {other}", VOTE),
    (
        "server {server} (had already )?voted for server {other}",
        &[(&[Kind::Vote], "votes for ${other}")],
    ),
    (
        "server {server} is the leader of term \\d+ and stores index {index}",
        &[(&[Kind::Command], "accepts ${index}")],
    ),
    ("server {server} (becomes|became|is|was) the leader of term {term}", VICTORY),
    ("server {server} won the election for term {term}", VICTORY),
    ("servers {server} and {other} both claim to be the leader of term {term}", VICTORY),
    ("server {server} sends (a request|an AppendEntries|heartbeats)", &[(REQUESTS, "")]),
    (
        "server {server} accept(s a command|ed command .{1,80}?) at index {index}",
        &[(&[Kind::Command], "accepts ${index}")],
    ),
    (
        "server {server} acknowledges the entries up to index {index} of term \\d+ to server \
         {other}",
        REPLY,
    ),
    (
        "(server {server}|the voter) (had )?acknowledged (the entry at )?index {index}",
        ACKNOWLEDGEMENT,
    ),
    ("server {server} lost the entry at index {index}", ACKNOWLEDGEMENT),
    (
        "server {server} (has received the entries|receives a snapshot) up to index {index}",
        &[(REPLIES, "'s log to ${index}"), (REPLIES, "'s snapshot")],
    ),
    ("server {server} accepted an? \\w+ .{1,60}? from server {other}", REPLY),
    (
        "server {server} reject(s|ed) an? \\w+ (.{1,90}? )?from server {other}",
        &[(&[Kind::Refuse], "refuses ${other}")],
    ),
    (
        "server {server} sent server {other} an? \\w+",
        &[(REQUESTS, "→ ${other}: snapshot"), (REQUESTS, ": ${other}): snapshot")],
    ),
    (
        "server {server}(, the leader of term \\d+,)? announce[sd] that index {index} is committed",
        &[(REQUESTS, "commit ${index}")],
    ),
    (
        "server {server}(, a follower,)? applie[sd] (command .{1,80}? at |the entry at )?index \
         {index}",
        APPLY,
    ),
    ("servers {other} and {server} applied different commands at index {index}", APPLY),
    (
        "server {server} restore[sd] a snapshot (up to|of) index {index}",
        &[(&[Kind::Other], "restored at index ${index}")],
    ),
];

static PATTERNS: LazyLock<Vec<Regex>> = LazyLock::new(|| {
    let placeholder = Regex::new(r"\{([a-z]+)\}").expect("a valid regex");
    let compile = |(pattern, _): &(&str, _)| {
        let pattern = placeholder.replace_all(pattern, r"(?<$1>\d+)");
        Regex::new(&format!(r"(?i)\b(?:{pattern})\b")).expect("a valid regex")
    };
    PHRASES.iter().map(compile).collect()
});

static LANE: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"(?i)\b(server|client) (\d+)").expect("a valid regex"));

/// A phrase that cites an event of one server.
pub(super) struct Phrase {
    /// The position of the phrase in its line, in bytes.
    pub(super) range: Range<usize>,
    pub(super) server: i32,
    /// The events that the phrase can mean, in order of preference. Each has its possible kinds and
    /// a part of its text.
    pub(super) meanings: Vec<(&'static [Kind], String)>,
}

/// Returns the phrases in `line`, sorted by their position.
pub(super) fn find(line: &str) -> Vec<Phrase> {
    if !line.contains("erver") {
        return Vec::new();
    }
    let first_server = named_ids("server", line).next();
    let mut phrases = Vec::new();
    for (pattern, (_, meanings)) in PATTERNS.iter().zip(PHRASES) {
        let to_phrase = |found: Captures<'_>| {
            let named = found.name("server").and_then(|digits| digits.as_str().parse().ok());
            let server = named.or(first_server)?;
            let fill_in = |&(kinds, template): &Meaning| {
                let mut text = String::new();
                found.expand(&template.replace("${server}", &server.to_string()), &mut text);
                (kinds, text)
            };
            let meanings = meanings.iter().map(fill_in).collect();
            Some(Phrase { range: found.get(0)?.range(), server, meanings })
        };
        phrases.extend(pattern.captures_iter(line).filter_map(to_phrase));
    }
    phrases.sort_by_key(|phrase| phrase.range.start);
    phrases.dedup_by(|later, earlier| later.range.start < earlier.range.end);
    phrases
}

/// Returns the IDs that follow `noun` in `text`, in order. The noun is `server` or `client`.
pub(super) fn named_ids(noun: &str, text: &str) -> impl Iterator<Item = i32> {
    let named = LANE.captures_iter(text).filter(move |found| found[1].eq_ignore_ascii_case(noun));
    named.filter_map(|found| found[2].parse().ok())
}
