//! Describes server states, requests and replies for failure messages.
//!
//! A log is written as the terms of its entries, starting at index 1, for example `[2 2 3]`.

use std::fmt::Display;

use raft_api::{
    AppendEntriesArgs, AppendEntriesReply, Entry, LogIndex, RequestVoteArgs, RequestVoteReply,
    Role, ServerId, State, Term,
};

/// Default cluster size. The description of a state mentions the size only if it differs from this
/// value.
const DEFAULT_CLUSTER_SIZE: usize = 3;

/// A value that can be described in a failure message.
pub(super) trait Describe {
    /// Returns a short description of the value.
    fn describe(&self) -> String;
}

impl Describe for u64 {
    fn describe(&self) -> String {
        self.to_string()
    }
}

impl Describe for (Role, Term) {
    fn describe(&self) -> String {
        format!("a {} in term {}", role_name(self.0), self.1)
    }
}

/// Describes a server's `voted_for` field.
impl Describe for Option<ServerId> {
    fn describe(&self) -> String {
        self.map_or_else(|| "`None`".to_owned(), |id| format!("server {id}"))
    }
}

impl Describe for AppendEntriesReply {
    fn describe(&self) -> String {
        let Self { term, success, next_index } = self;
        format!("{} (term {term}, next_index {next_index})", success_or_refusal(*success))
    }
}

impl Describe for RequestVoteReply {
    fn describe(&self) -> String {
        let outcome = if self.vote_granted { "a vote" } else { "a refusal" };
        format!("{outcome} (term {})", self.term)
    }
}

impl Describe for RequestVoteArgs {
    fn describe(&self) -> String {
        let Self { term, candidate_id, last_log_index, last_log_term } = self;
        let last = format_position(*last_log_index, *last_log_term);
        format!(
            "RequestVote from candidate {candidate_id} in term {term}, with last_log_index {last}"
        )
    }
}

impl Describe for AppendEntriesArgs {
    fn describe(&self) -> String {
        let entries = match &*self.entries {
            [] => "no entries".to_owned(),
            entries => format!("entries of terms {}", format_terms(entries)),
        };
        let prev = format_position(self.prev_log_index, self.prev_log_term);
        format!(
            "AppendEntries with term {}, prev_log_index {prev}, {entries}, leader_commit {}",
            self.term, self.leader_commit
        )
    }
}

impl Describe for State {
    fn describe(&self) -> String {
        let mut parts = vec![(self.role, self.current_term).describe()];
        if let Some(id) = self.voted_for.filter(|id| *id != self.me) {
            parts.push(format!("voted for server {id}"));
        }
        parts.push(format!("log terms {}", format_terms(&self.log)));
        parts.push(format!("commit index {}", self.commit_index));
        if self.role == Role::Leader {
            parts.push(format!(
                "next indices {}",
                format_list(self.followers.iter().map(|follower| follower.next_index))
            ));
            parts.push(format!(
                "match indices {}",
                format_list(self.followers.iter().map(|follower| follower.match_index))
            ));
        }
        let servers = self.followers.len() + 1;
        if servers != DEFAULT_CLUSTER_SIZE {
            parts.push(format!("{servers} servers"));
        }
        parts.join(", ")
    }
}

/// Describes the `success` field of an AppendEntries reply.
pub(super) fn success_or_refusal(success: bool) -> &'static str {
    if success { "a success" } else { "a refusal" }
}

/// Formats the terms of the entries in `log` as a list, such as `[2 2 3]`.
pub(super) fn format_terms(log: &[Entry]) -> String {
    format_list(log.iter().map(|entry| entry.term))
}

fn role_name(role: Role) -> &'static str {
    match role {
        Role::Follower => "follower",
        Role::Candidate => "candidate",
        Role::Leader => "leader",
    }
}

/// Formats the index and term of a log entry.
fn format_position(index: LogIndex, term: Term) -> String {
    match (index, term) {
        (0, 0) => "0".to_owned(),
        _ => format!("{index} (term {term})"),
    }
}

/// Formats `items` as a space-separated list in brackets, such as `[1 2 2]`.
pub(super) fn format_list(items: impl IntoIterator<Item = impl Display>) -> String {
    let items: Vec<String> = items.into_iter().map(|item| item.to_string()).collect();
    format!("[{}]", items.join(" "))
}

#[cfg(test)]
mod tests {
    use super::super::fixtures;
    use super::*;

    #[test]
    fn server_state_is_described_in_one_line() {
        let state = State { log: fixtures::log(&[2, 2, 3]), ..fixtures::leader() };
        let expected = "a leader in term 22, log terms [2 2 3], commit index 0, next indices [1 \
                        1], match indices [0 0]";
        assert_eq!(state.describe(), expected);
        let state = State { voted_for: Some(0), commit_index: 2, ..fixtures::follower() };
        assert_eq!(
            state.describe(),
            "a follower in term 22, voted for server 0, log terms [], commit index 2"
        );
    }

    #[test]
    fn request_description_shows_the_terms_and_indices() {
        let append = fixtures::append_args(22, (9, 6), &[], 10);
        assert_eq!(
            append.describe(),
            "AppendEntries with term 22, prev_log_index 9 (term 6), no entries, leader_commit 10"
        );
        let append = fixtures::append_args(22, (0, 0), &[3, 3], 0);
        assert_eq!(
            append.describe(),
            "AppendEntries with term 22, prev_log_index 0, entries of terms [3 3], leader_commit 0"
        );
        let ballot = fixtures::vote_args(23, (3, 2));
        assert_eq!(
            ballot.describe(),
            "RequestVote from candidate 2 in term 23, with last_log_index 3 (term 2)"
        );
    }
}
