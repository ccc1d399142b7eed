//! Lists the phrases with which reports cite events, and the evidence that each phrase needs.

use std::sync::LazyLock;

use regex_lite::{Captures, Regex};
use reports::trace::model::{EventKind, Position, Role, TestAction};

use crate::evidence::Evidence;

/// A phrase in a report, whose numbers can be looked up by name.
struct Claim<'a>(Captures<'a>);

impl Claim<'_> {
    /// Returns the number called `name`, or 0 if the phrase omits that number.
    fn get(&self, name: &str) -> u64 {
        self.0.name(name).map_or(0, |digits| digits.as_str().parse().expect("a number"))
    }

    fn server(&self) -> u64 {
        self.get("server")
    }

    fn position(&self) -> Position {
        Position { index: self.get("index"), term: self.get("entry_term") }
    }
}

/// Returns whether the evidence supports a claim.
type Rule = fn(&Claim<'_>, Evidence<'_>) -> bool;

/// Regular expressions for the phrases. `{name}` matches a number, and `{entry}` is short for
/// `index {index} of term {entry_term}`.
const RULES: &[(&str, Rule)] = &[
    ("^server {server} (re)?starts", |claim, trace| {
        trace.has_action(TestAction::Start(claim.server() as usize))
    }),
    ("^server {server} crashes", |claim, trace| {
        trace.has_action(TestAction::Crash(claim.server() as usize))
    }),
    (
        "server {server} requests votes in term {term}, with a log that (is empty|ends with \
         {entry})",
        |claim, trace| {
            let wanted = (claim.get("term"), claim.position());
            trace.vote_requests(claim.server()).any(|request| request == wanted)
        },
    ),
    ("server {server} votes for itself in term {term}", |claim, trace| {
        trace.has_vote(claim.server(), claim.server(), claim.get("term"))
    }),
    ("server {server} vote[sd] for server {candidate} in (the old )?term {term}", has_voted),
    ("server {server} voted in term {term} for server {candidate}", has_voted),
    ("server {server} becomes the leader of term {term}", |claim, trace| {
        let role = EventKind::Role(Role::Leader { term: claim.get("term") });
        trace.at(claim.server()).any(|event| *event == role)
            || trace.sent_by(claim.server()).any(|(_, sent)| sent.term == claim.get("term"))
            || trace.accepted_by(claim.server()).any(|entry| entry.term == claim.get("term"))
    }),
    ("server {server} sends a request as the leader of term {term}", |claim, trace| {
        trace.sent_by(claim.server()).any(|(_, sent)| sent.term == claim.get("term"))
    }),
    (
        "server {server} accepts a command at index {index} as the leader of term {entry_term}",
        |claim, trace| trace.accepted_by(claim.server()).any(|entry| entry == claim.position()),
    ),
    (
        "server {server} acknowledges the entries up to {entry} to server {leader}, the leader of \
         term {term}",
        has_acknowledged_to_leader,
    ),
    (
        "only server {server} acknowledged index {index} to server {leader}, the leader of term \
         {term}",
        has_acknowledged_to_leader,
    ),
    ("server {server} lost the entry at {entry}, which it had acknowledged", has_acknowledged),
    ("server {server} had acknowledged {entry}", has_acknowledged),
    (
        "server {server} has received the entries up to {entry} from server {leader}, the leader \
         of term {term}",
        |claim, trace| was_sent(claim, trace, false),
    ),
    (
        "server {server} receives a snapshot up to {entry} from server {leader}, the leader of \
         term {term}",
        |claim, trace| was_sent(claim, trace, true),
    ),
    (
        "server {leader} sent server {server} an InstallSnapshot( [(]in chunks[)])? up to {entry}",
        |claim, trace| {
            trace.sent_by(claim.get("leader")).any(|(receiver, sent)| {
                (receiver, sent.prev, sent.last) == (claim.server(), None, claim.position())
            })
        },
    ),
    ("server {server} is the leader of term {term} and stores {entry}", |claim, trace| {
        let server = claim.server();
        let index = claim.get("index");
        trace.accepted_by(server).any(|entry| entry.index >= index)
            || trace.sent_by(server).any(|(_, sent)| sent.last.index >= index)
            || trace.vote_requests(server).any(|(_, last)| last.index >= index)
    }),
    (
        "server {server} rejects an AppendEntries [(]prevLogIndex {index}, prevLogTerm \
         {entry_term}[)] from server {leader}",
        |claim, trace| has_replied(claim, trace, false),
    ),
    (
        "server {server} accepted an AppendEntries with prevLogIndex {index} and prevLogTerm \
         {entry_term} from server {leader}",
        |claim, trace| has_replied(claim, trace, true),
    ),
    (
        "server {server} accepted an AppendEntries for the old term {term} from server {leader}",
        has_acknowledged_to_leader,
    ),
    (
        "server {server} announces that index {index} is committed, as the leader of term {term}",
        has_announced_commit,
    ),
    (
        "server {server}, the leader of term {term}, announced that index {index} is committed",
        has_announced_commit,
    ),
    (
        "server {server}(, a follower,)? applie[sd] (command .{1,80}? at |the entry at )?index \
         {index}",
        |claim, trace| trace.has_applied(claim.server(), claim.get("index")),
    ),
    ("server {server} restores a snapshot up to index {index}", |claim, trace| {
        let suffix = format!(" {}", claim.get("index"));
        let is_restore = |text: &str| text.starts_with("restored at") && text.ends_with(&suffix);
        let mut events = trace.at(claim.server());
        events.any(|event| matches!(event, EventKind::Other { text, .. } if is_restore(text)))
    }),
    ("servers {server} and {other} applied different commands at index {index}", |claim, trace| {
        let servers = [claim.server(), claim.get("other")];
        servers.into_iter().all(|server| trace.has_applied(server, claim.get("index")))
    }),
];

static COMPILED_RULES: LazyLock<Vec<(Regex, Rule)>> = LazyLock::new(|| {
    let placeholder = Regex::new(r"\{([a-z_]+)\}").expect("a valid regex");
    let compile = |pattern: &str| {
        let pattern = pattern.replace("{entry}", "index {index} of term {entry_term}");
        let pattern = placeholder.replace_all(&pattern, r"(?<$1>\d+)");
        Regex::new(&format!("(?i){pattern}")).expect("a valid regex")
    };
    RULES.iter().map(|(pattern, rule)| (compile(pattern), *rule)).collect()
});

/// Returns each citation in `text`, and whether `trace` supports the citation.
pub(crate) fn verify(text: &str, trace: Evidence<'_>) -> Vec<(String, bool)> {
    let mut results = Vec::new();
    for (pattern, rule) in COMPILED_RULES.iter() {
        for claim in pattern.captures_iter(text).map(Claim) {
            results.push((claim.0[0].to_owned(), rule(&claim, trace)));
        }
    }
    results
}

fn has_voted(claim: &Claim<'_>, trace: Evidence<'_>) -> bool {
    trace.has_vote(claim.server(), claim.get("candidate"), claim.get("term"))
}

fn has_acknowledged(claim: &Claim<'_>, trace: Evidence<'_>) -> bool {
    trace.replies_of(claim.server()).any(|reply| reply.acknowledges(claim.get("index")))
}

fn has_acknowledged_to_leader(claim: &Claim<'_>, trace: Evidence<'_>) -> bool {
    trace.replies_of(claim.server()).any(|reply| {
        (reply.leader, reply.request.term) == (claim.get("leader"), claim.get("term"))
            && reply.acknowledges(claim.get("index"))
    })
}

fn has_replied(claim: &Claim<'_>, trace: Evidence<'_>, is_accepted: bool) -> bool {
    trace.replies_of(claim.server()).any(|reply| {
        (reply.leader, reply.is_accepted) == (claim.get("leader"), is_accepted)
            && reply.request.prev == Some(claim.position())
    })
}

fn was_sent(claim: &Claim<'_>, trace: Evidence<'_>, needs_snapshot: bool) -> bool {
    trace.sent_by(claim.get("leader")).any(|(receiver, sent)| {
        (receiver, sent.term) == (claim.server(), claim.get("term"))
            && sent.last.index >= claim.get("index")
            && (sent.prev.is_none() || !needs_snapshot)
    })
}

fn has_announced_commit(claim: &Claim<'_>, trace: Evidence<'_>) -> bool {
    let mut requests = trace.sent_by(claim.server());
    requests.any(|(_, sent)| sent.term == claim.get("term") && sent.commit >= claim.get("index"))
}
