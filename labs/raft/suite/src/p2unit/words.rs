//! States, messages and replies in words.
//!
//! A log is written down by the terms of its entries, from index 1 on: `[2 2 3]`.

use std::fmt::Display;

use raft_api::{
    AppendEntriesArgs, AppendEntriesReply, Entry, LogIndex, RequestVoteArgs, RequestVoteReply,
    Role, ServerId, State, Term,
};

/// The size of a cluster that goes without saying.
const USUAL_SERVERS: usize = 3;

/// Something that a failure names.
pub(super) trait Words {
    /// It in a few words.
    fn words(&self) -> String;
}

impl Words for u64 {
    fn words(&self) -> String {
        self.to_string()
    }
}

impl Words for (Role, Term) {
    fn words(&self) -> String {
        format!("{}, term {}", role(self.0), self.1)
    }
}

/// A vote.
impl Words for Option<ServerId> {
    fn words(&self) -> String {
        self.map_or_else(|| "nobody".to_owned(), |id| format!("server {id}"))
    }
}

impl Words for AppendEntriesReply {
    fn words(&self) -> String {
        let Self { term, success, next_index } = self;
        format!("{} (term {term}, next index {next_index})", success_or_refusal(*success))
    }
}

impl Words for RequestVoteReply {
    fn words(&self) -> String {
        let what = if self.vote_granted { "a vote" } else { "a refusal" };
        format!("{what} (term {})", self.term)
    }
}

impl Words for RequestVoteArgs {
    fn words(&self) -> String {
        let Self { term, candidate_id, last_log_index, last_log_term } = self;
        let last = place(*last_log_index, *last_log_term);
        format!("RequestVote term {term}, candidate {candidate_id}, last entry {last}")
    }
}

impl Words for AppendEntriesArgs {
    fn words(&self) -> String {
        let entries = match &*self.entries {
            [] => "no entries".to_owned(),
            entries => format!("entries {}", terms(entries)),
        };
        let prev = place(self.prev_log_index, self.prev_log_term);
        format!(
            "AppendEntries term {}, prev {prev}, {entries}, commit {}",
            self.term, self.leader_commit
        )
    }
}

impl Words for State {
    fn words(&self) -> String {
        let mut parts = vec![(self.role, self.current_term).words()];
        if let Some(id) = self.voted_for.filter(|id| *id != self.me) {
            parts.push(format!("voted for {id}"));
        }
        parts.push(format!("log {}", terms(&self.log)));
        parts.push(format!("commit {}", self.commit_index));
        if self.role == Role::Leader {
            parts.push(format!("next {}", list(self.followers.iter().map(|f| f.next_index))));
            parts.push(format!("match {}", list(self.followers.iter().map(|f| f.match_index))));
        }
        let servers = self.followers.len() + 1;
        if servers != USUAL_SERVERS {
            parts.push(format!("{servers} servers"));
        }
        parts.join(", ")
    }
}

/// The answer to AppendEntries, in words.
pub(super) fn success_or_refusal(success: bool) -> &'static str {
    if success { "success" } else { "a refusal" }
}

/// The terms of these entries.
pub(super) fn terms(log: &[Entry]) -> String {
    list(log.iter().map(|entry| entry.term))
}

fn role(role: Role) -> &'static str {
    match role {
        Role::Follower => "follower",
        Role::Candidate => "candidate",
        Role::Leader => "leader",
    }
}

/// An entry by its index and term.
fn place(index: LogIndex, term: Term) -> String {
    match (index, term) {
        (0, 0) => "0".to_owned(),
        _ => format!("{index} (term {term})"),
    }
}

/// As in `[1 2 2]`.
pub(super) fn list(items: impl IntoIterator<Item = impl Display>) -> String {
    let items: Vec<String> = items.into_iter().map(|item| item.to_string()).collect();
    format!("[{}]", items.join(" "))
}

#[cfg(test)]
mod tests {
    use super::super::given;
    use super::*;

    #[test]
    fn a_state_is_described_in_one_line() {
        let state = State { log: given::log(&[2, 2, 3]), ..given::leader() };
        let expected = "leader, term 22, log [2 2 3], commit 0, next [1 1], match [0 0]";
        assert_eq!(state.words(), expected);
        let state = State { voted_for: Some(0), commit_index: 2, ..given::follower() };
        assert_eq!(state.words(), "follower, term 22, voted for 0, log [], commit 2");
    }

    #[test]
    fn messages_are_described_by_what_decides_about_them() {
        let append = given::append(22, (9, 6), &[], 10);
        assert_eq!(append.words(), "AppendEntries term 22, prev 9 (term 6), no entries, commit 10");
        let append = given::append(22, (0, 0), &[3, 3], 0);
        assert_eq!(append.words(), "AppendEntries term 22, prev 0, entries [3 3], commit 0");
        let ballot = given::ask(23, (3, 2));
        assert_eq!(ballot.words(), "RequestVote term 23, candidate 2, last entry 3 (term 2)");
    }
}
