//! One history of a cluster, told in dialects that are drawn.

use proptest::prelude::*;
use serde_json::{Value, json};

use super::RecordingBuilder;

/// How a Raft speaks. No name of a field says what it is.
#[derive(Clone, Debug)]
struct Speech {
    /// The letter that names each field.
    letters: Vec<char>,
    /// The index of no entry, and the commit index while nothing is committed.
    nothing: i64,
    no_commit: i64,
    /// The values for no and yes.
    verdicts: [Value; 2],
    is_nested: bool,
    /// The methods of the pre-vote and the vote.
    rounds: [&'static str; 2],
    /// The place of the server's own number among the results of `GetState`.
    me_at: usize,
}

fn speeches() -> impl Strategy<Value = Speech> {
    let verdicts = vec![
        [json!(false), json!(true)],
        [json!(true), json!(false)],
        [json!(0), json!(2)],
        [json!("no"), json!("fine")],
    ];
    let rounds =
        vec![["PreRequestVote", "RequestVote"], ["RequestVote", "Confirm"], ["Vote", "Vote"]];
    let letters = Just(('a'..='f').collect::<Vec<_>>()).prop_shuffle();
    let (verdicts, rounds) = (prop::sample::select(verdicts), prop::sample::select(rounds));
    (letters, -1..=1_i64, -1..=1_i64, verdicts, any::<bool>(), rounds, 0..2_usize).prop_map(
        |(letters, nothing, no_commit, verdicts, is_nested, rounds, me_at)| Speech {
            letters,
            nothing,
            no_commit,
            verdicts,
            is_nested,
            rounds,
            me_at,
        },
    )
}

/// Three servers, and the terms of the log that their leaders have.
struct Cluster {
    speech: Speech,
    tape: RecordingBuilder,
    log: Vec<i64>,
    leader: u64,
    term: i64,
    commit: usize,
    applied: [usize; 3],
}

fn raft(server: u64) -> u64 {
    100 + 10 * server
}

impl Cluster {
    fn message(&self, values: &[Value]) -> Value {
        let mut message = json!({});
        for (place, value) in values.iter().enumerate() {
            let is_inner = self.speech.is_nested && place > 0;
            let outer = if is_inner { &mut message["Z"] } else { &mut message };
            outer[self.speech.letters[place].to_string()] = value.clone();
        }
        message
    }

    /// The term, and the index and the term of the entry at `index`.
    fn head(&self, index: usize) -> Vec<Value> {
        let term = index.checked_sub(1).map_or(0, |place| self.log[place]);
        let index = i64::try_from(index).expect("small") + self.speech.nothing;
        vec![json!(self.term), json!(index), json!(term)]
    }

    fn call(&mut self, to: u64, method: &str, request: &[Value], is_yes: bool) {
        let reply =
            self.message(&[json!(self.term), self.speech.verdicts[usize::from(is_yes)].clone()]);
        self.tape.call((raft(self.leader), raft(to)), method, self.message(request), reply);
    }

    fn method(&mut self, name: &str, arguments: &[Value], results: &[Value]) {
        let who = (0, raft(self.leader));
        let number = self.tape.begin(b'X', who, name, arguments);
        self.tape.end(b'x', who, number, results);
    }

    fn asks(&mut self, candidate: u64, voter: u64, round: usize) {
        self.leader = candidate;
        let mut request = self.head(self.log.len());
        let [pre_vote, vote] = self.speech.rounds;
        request.extend((pre_vote == vote).then(|| json!(7 + round)));
        self.call(voter, self.speech.rounds[round], &request, true);
    }

    /// Both others get the pre-vote of `voter`, and `winner` gets its vote.
    fn elects(&mut self, winner: u64, voter: u64) {
        self.term += 1;
        self.asks(3 - winner - voter, voter, 0);
        self.asks(winner, voter, 0);
        self.asks(winner, voter, 1);
        self.sends(voter, self.log.len(), true);
        let mut results = vec![json!(self.term), json!(true)];
        results.insert(self.speech.me_at, json!(winner));
        self.method("GetState", &[], &results);
    }

    fn sends(&mut self, to: u64, prev: usize, is_accepted: bool) {
        let entry = |at: usize| {
            self.message(&[json!(self.log[at])]).as_object().cloned().map(|mut entry| {
                entry.insert("Q".into(), json!(format!("command {at}")));
                entry
            })
        };
        let entries: Vec<_> = (prev..self.log.len()).map(entry).collect();
        let commit = i64::try_from(self.commit).expect("small") + self.speech.no_commit;
        let request = [self.head(prev), vec![json!(entries), json!(commit)]].concat();
        self.call(to, "Push", &request, is_accepted);
    }

    fn applies(&mut self, server: u64) {
        for at in std::mem::replace(&mut self.applied[server as usize], self.commit)..self.commit {
            let message = json!({"Index": at + 1, "Command": format!("command {at}")});
            self.tape.record(b'A', (raft(server), 0), 0, &[message.to_string()]);
        }
    }

    fn starts(&mut self) {
        let command = json!(format!("command {}", self.log.len()));
        self.log.push(self.term);
        self.method("Put", &[command], &[json!(self.log.len()), json!(self.term), json!(true)]);
    }

    fn agrees(&mut self, follower: u64) {
        self.starts();
        self.sends(follower, self.log.len() - 1, true);
        self.sends(follower, self.log.len(), true);
        self.commit = self.log.len();
        self.applies(self.leader);
        self.sends(follower, self.log.len(), true);
        self.applies(follower);
    }

    /// Server 0 leads with server 1, which then leads with server 2.
    fn after_two_terms(speech: Speech) -> Self {
        let mut tape = RecordingBuilder::default();
        tape.add_cluster(100, 1);
        let mut cluster =
            Self { speech, tape, log: Vec::new(), leader: 0, term: 0, commit: 0, applied: [0; 3] };
        cluster.elects(0, 1);
        (0..3).for_each(|_| cluster.agrees(1));
        cluster.elects(1, 0);
        cluster.sends(2, 3, false);
        cluster.sends(2, 0, true);
        (0..3).for_each(|_| cluster.agrees(2));
        cluster
    }

    fn hidden(&self) -> Vec<String> {
        self.tape
            .findings()
            .watched
            .into_iter()
            .filter_map(|watched| watched.not_observed)
            .collect()
    }
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 64,
        failure_persistence: None,
        rng_seed: proptest::test_runner::RngSeed::Fixed(1),
        ..ProptestConfig::default()
    })]

    #[test]
    fn a_correct_raft_is_fully_read_and_not_accused(speech in speeches()) {
        let cluster = Cluster::after_two_terms(speech);
        prop_assert_eq!((cluster.tape.violation_message(), cluster.hidden()), (None, vec![]));
    }

    #[test]
    fn no_dialect_explains_a_bug_away(speech in speeches()) {
        let mut hasty = Cluster::after_two_terms(speech.clone());
        hasty.starts();
        hasty.commit += 1;
        hasty.sends(2, 6, true);
        let message = hasty.tape.violation_message();
        prop_assert!(message.is_some_and(|line| line.contains("(commit rule)")));

        let mut fickle = Cluster::after_two_terms(speech);
        fickle.elects(1, 0);
        fickle.asks(2, 0, 1);
        let message = fickle.tape.violation_message();
        prop_assert!(message.is_some_and(|line| line.contains("(one vote a term)")));
    }

    #[test]
    fn a_heartbeat_that_is_wrongly_accepted_is_a_violation_only_with_harm(speech in speeches()) {
        let mut cluster = Cluster::after_two_terms(speech);
        cluster.sends(0, 6, true);
        prop_assert_eq!(cluster.tape.violation_message(), None);
        prop_assert!(cluster.tape.warnings().starts_with("departure from Figure 2 (log matching)"));

        let other = json!({"Index": 4, "Command": "another"});
        cluster.tape.record(b'A', (raft(0), 0), 0, &[other.to_string()]);
        prop_assert!(cluster.tape.violation_message().is_some());
    }
}

#[test]
fn a_second_vote_is_no_violation_if_it_goes_to_the_leader() {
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
fn indices_for_clients_may_leave_out_blank_entries() {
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
fn a_leader_is_shown_although_its_entries_cannot_be_read() {
    let mut tape = RecordingBuilder::default();
    tape.add_cluster(100, 1);
    tape.vote((100, 110), 0);
    let request = json!({"Term": 1, "Packed": ["9 bytes #1f"]});
    tape.call((100, 110), "AppendEntries", request, json!({"Term": 1, "Success": true}));
    let mut trace = Vec::new();
    crate::read(&mut &*tape.bytes, Some(&mut trace)).expect("a vector takes all");
    let kind = protocol::trace::TraceEvent::Leader.kind().name;
    assert!(String::from_utf8_lossy(&trace).contains(kind));
}
