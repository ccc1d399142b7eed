//! Property tests that record the same cluster history in randomly generated dialects. A dialect is
//! the way in which a Raft implementation names and encodes the fields of its messages.

use proptest::prelude::*;
use serde_json::{Value, json};

use super::RecordingBuilder;

/// The message format of a Raft implementation. Fields have arbitrary one-letter names, so a name
/// does not reveal the meaning of its field.
#[derive(Clone, Debug)]
struct Dialect {
    /// The one-letter name of each message field, in field order.
    field_names: Vec<char>,
    /// The last log index of an empty log. `initial_commit` is the commit index before any entry is
    /// committed.
    empty_log_index: i64,
    initial_commit: i64,
    /// The values with which a reply encodes "no" and "yes", in that order.
    reply_values: [Value; 2],
    is_nested: bool,
    /// The RPC method names of the pre-vote and of the real vote, in that order.
    vote_methods: [&'static str; 2],
    /// The position of the server's ID among the return values of `GetState`.
    id_position: usize,
}

fn dialect_strategy() -> impl Strategy<Value = Dialect> {
    let reply_values = vec![
        [json!(false), json!(true)],
        [json!(true), json!(false)],
        [json!(0), json!(2)],
        [json!("no"), json!("fine")],
    ];
    let vote_methods =
        vec![["PreRequestVote", "RequestVote"], ["RequestVote", "Confirm"], ["Vote", "Vote"]];
    let field_names = Just(('a'..='f').collect::<Vec<_>>()).prop_shuffle();
    let (reply_values, vote_methods) =
        (prop::sample::select(reply_values), prop::sample::select(vote_methods));
    (field_names, -1..=1_i64, -1..=1_i64, reply_values, any::<bool>(), vote_methods, 0..2_usize)
        .prop_map(
            |(
                field_names,
                empty_log_index,
                initial_commit,
                reply_values,
                is_nested,
                vote_methods,
                id_position,
            )| Dialect {
                field_names,
                empty_log_index,
                initial_commit,
                reply_values,
                is_nested,
                vote_methods,
                id_position,
            },
        )
}

/// A scripted cluster of three servers that writes a recording. `log` contains the term of each
/// entry in the leader's log.
struct Cluster {
    dialect: Dialect,
    tape: RecordingBuilder,
    log: Vec<i64>,
    leader: u64,
    term: i64,
    commit: usize,
    applied: [usize; 3],
}

fn raft_address(server: u64) -> u64 {
    100 + 10 * server
}

impl Cluster {
    fn message(&self, values: &[Value]) -> Value {
        let mut message = json!({});
        for (position, value) in values.iter().enumerate() {
            let is_inner = self.dialect.is_nested && position > 0;
            let outer = if is_inner { &mut message["Z"] } else { &mut message };
            outer[self.dialect.field_names[position].to_string()] = value.clone();
        }
        message
    }

    /// Returns the first three fields of a request: the current term, and the index and term of the
    /// log entry at `index`.
    fn request_header(&self, index: usize) -> Vec<Value> {
        let term = index.checked_sub(1).map_or(0, |position| self.log[position]);
        let index = i64::try_from(index).expect("small") + self.dialect.empty_log_index;
        vec![json!(self.term), json!(index), json!(term)]
    }

    fn call(&mut self, to: u64, method: &str, request: &[Value], is_yes: bool) {
        let reply = self
            .message(&[json!(self.term), self.dialect.reply_values[usize::from(is_yes)].clone()]);
        self.tape.call(
            (raft_address(self.leader), raft_address(to)),
            method,
            self.message(request),
            reply,
        );
    }

    fn record_method_call(&mut self, name: &str, arguments: &[Value], results: &[Value]) {
        let addresses = (0, raft_address(self.leader));
        let number = self.tape.begin(b'X', addresses, name, arguments);
        self.tape.end(b'x', addresses, number, results);
    }

    fn request_vote(&mut self, candidate: u64, voter: u64, round: usize) {
        self.leader = candidate;
        let mut request = self.request_header(self.log.len());
        let [pre_vote, vote] = self.dialect.vote_methods;
        request.extend((pre_vote == vote).then(|| json!(7 + round)));
        self.call(voter, self.dialect.vote_methods[round], &request, true);
    }

    /// Elects `winner` in a new term. `voter` grants its pre-vote to both other servers, and its
    /// real vote to `winner`.
    fn elect(&mut self, winner: u64, voter: u64) {
        self.term += 1;
        self.request_vote(3 - winner - voter, voter, 0);
        self.request_vote(winner, voter, 0);
        self.request_vote(winner, voter, 1);
        self.send_entries(voter, self.log.len(), true);
        let mut results = vec![json!(self.term), json!(true)];
        results.insert(self.dialect.id_position, json!(winner));
        self.record_method_call("GetState", &[], &results);
    }

    fn send_entries(&mut self, to: u64, prev: usize, is_accepted: bool) {
        let entry = |position: usize| {
            self.message(&[json!(self.log[position])]).as_object().cloned().map(|mut entry| {
                entry.insert("Q".into(), json!(format!("command {position}")));
                entry
            })
        };
        let entries: Vec<_> = (prev..self.log.len()).map(entry).collect();
        let commit = i64::try_from(self.commit).expect("small") + self.dialect.initial_commit;
        let request = [self.request_header(prev), vec![json!(entries), json!(commit)]].concat();
        self.call(to, "Push", &request, is_accepted);
    }

    fn apply_committed(&mut self, server: u64) {
        for position in
            std::mem::replace(&mut self.applied[server as usize], self.commit)..self.commit
        {
            let message = json!({"Index": position + 1, "Command": format!("command {position}")});
            self.tape.record(b'A', (raft_address(server), 0), 0, &[message.to_string()]);
        }
    }

    fn start_command(&mut self) {
        let command = json!(format!("command {}", self.log.len()));
        self.log.push(self.term);
        self.record_method_call(
            "Put",
            &[command],
            &[json!(self.log.len()), json!(self.term), json!(true)],
        );
    }

    fn commit_command(&mut self, follower: u64) {
        self.start_command();
        self.send_entries(follower, self.log.len() - 1, true);
        self.send_entries(follower, self.log.len(), true);
        self.commit = self.log.len();
        self.apply_committed(self.leader);
        self.send_entries(follower, self.log.len(), true);
        self.apply_committed(follower);
    }

    /// Builds a cluster that has committed three commands in each of two terms. In term 1, server 0
    /// replicates to server 1. In term 2, server 1 replicates to server 2.
    fn after_two_terms(dialect: Dialect) -> Self {
        let mut tape = RecordingBuilder::default();
        tape.add_cluster(100, 1);
        let mut cluster =
            Self { dialect, tape, log: Vec::new(), leader: 0, term: 0, commit: 0, applied: [0; 3] };
        cluster.elect(0, 1);
        (0..3).for_each(|_| cluster.commit_command(1));
        cluster.elect(1, 0);
        cluster.send_entries(2, 3, false);
        cluster.send_entries(2, 0, true);
        (0..3).for_each(|_| cluster.commit_command(2));
        cluster
    }

    fn unobserved_reasons(&self) -> Vec<String> {
        self.tape
            .findings()
            .watched
            .into_iter()
            .filter_map(|watched| watched.not_observed)
            .map(String::from)
            .collect()
    }
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 64,
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn checker_accepts_a_correct_raft_in_any_message_format(speech in dialect_strategy()) {
        let cluster = Cluster::after_two_terms(speech);
        let findings = (cluster.tape.violation_message(), cluster.unobserved_reasons());
        prop_assert_eq!(findings, (None, vec![]));
    }

    #[test]
    fn checker_detects_raft_bugs_in_any_message_format(speech in dialect_strategy()) {
        let mut hasty = Cluster::after_two_terms(speech.clone());
        hasty.start_command();
        hasty.commit += 1;
        hasty.send_entries(2, 6, true);
        let message = hasty.tape.violation_message();
        prop_assert!(message.is_some_and(|line| line.contains("(commit rule)")));

        let mut fickle = Cluster::after_two_terms(speech);
        fickle.elect(1, 0);
        fickle.request_vote(2, 0, 1);
        let message = fickle.tape.violation_message();
        prop_assert!(message.is_some_and(|line| line.contains("(one vote a term)")));
    }

    #[test]
    fn wrongly_accepted_heartbeat_is_only_a_warning_until_it_causes_harm(
        speech in dialect_strategy(),
    ) {
        let mut cluster = Cluster::after_two_terms(speech);
        cluster.send_entries(0, 6, true);
        prop_assert_eq!(cluster.tape.violation_message(), None);
        prop_assert!(cluster.tape.warnings().starts_with("departure from Figure 2 (log matching)"));

        let other = json!({"Index": 4, "Command": "another"});
        cluster.tape.record(b'A', (raft_address(0), 0), 0, &[other.to_string()]);
        prop_assert!(cluster.tape.violation_message().is_some());
    }
}

#[test]
fn second_vote_in_a_term_is_only_a_warning_if_it_goes_to_the_leader() {
    let mut tape = RecordingBuilder::default();
    tape.add_cluster(100, 1);
    let ballot = json!({"Term": 1, "LastLogIdx": 0, "LastLogTerm": 0});
    tape.vote((100, 110), 0);
    tape.call((120, 110), "HandleVote", ballot, json!({"Term": 1, "IsGranted": false}));
    let beat = json!({"Term": 1, "PrevIndex": 0, "PrevTerm": 0, "Entries": [], "Commit": 0});
    tape.call((100, 120), "Append", beat, json!({"Term": 1, "Success": true}));
    tape.vote((100, 120), 0);
    assert_eq!(tape.violation_message(), None);
    assert!(tape.warnings().starts_with("departure from Figure 2 (one vote a term)"));
    tape.vote((120, 100), 0);
    assert!(tape.violation_message().is_some_and(|line| line.contains("(one vote a term)")));
}

#[test]
fn checker_allows_client_visible_indices_to_exclude_no_op_entries() {
    for (second, is_correct) in [("a", true), ("b", false)] {
        let mut tape = RecordingBuilder::default();
        tape.add_cluster(100, 1);
        tape.vote((100, 110), 0);
        let start = tape.begin(b'X', (0, 100), "Start", &[json!("a")]);
        tape.end(b'x', (0, 100), start, &[json!(1), json!(1), json!(true)]);
        let entries = json!([{"Term": 1, "Command": null}, {"Term": 1, "Command": "a"}]);
        for commit in [0, 2] {
            let request = json!({
                "Term": 1, "PrevIndex": 0, "PrevTerm": 0, "Entries": entries, "Commit": commit,
            });
            tape.call((100, 110), "Append", request, json!({"Term": 1, "Success": true}));
        }
        for (raft, command) in [(100, "a"), (110, second)] {
            tape.record(b'A', (raft, 0), 0, &[json!({"Index": 1, "Command": command}).to_string()]);
        }
        let is_read = tape.findings().watched.iter().all(|watched| watched.not_observed.is_none());
        assert_eq!(
            (tape.violation_message().is_none(), is_read || !is_correct),
            (is_correct, true)
        );
    }
}

#[test]
fn trace_shows_the_leader_even_if_log_entries_cannot_be_parsed() {
    let mut tape = RecordingBuilder::default();
    tape.add_cluster(100, 1);
    tape.vote((100, 110), 0);
    let request = json!({"Term": 1, "Packed": ["9 bytes #1f"]});
    tape.call((100, 110), "AppendEntries", request, json!({"Term": 1, "Success": true}));
    let mut trace = Vec::new();
    crate::review(&mut &*tape.bytes, Some(&mut trace), crate::Inference::OwnRun)
        .expect("a vector takes all");
    let kind = protocol::trace::TraceEvent::Leader.kind().name;
    assert!(String::from_utf8_lossy(&trace).contains(kind));
}
