//! Checks the recorded calls of a key/value store's clients, and explains a wrong answer.
//!
//! Only a run with a trace records these calls. The explanation uses the client numbers, server
//! numbers and times of that trace.
//!
//! | module | purpose |
//! | --- | --- |
//! | `whole_values` | stores the unshortened arguments and results of the calls |
//! | `requests` | finds the RPCs of a call, and the server that answered the call |
//! | `history` | selects the calls whose meaning is certain |
//! | `check` | checks these calls for linearizability, and finds the symptom |
//! | `versioned` | does the same for a store with versioned values |
//! | `logs` | looks up what the Raft servers accepted, applied and restored |
//! | `writes` | finds a write that succeeded without being committed, or never returned |
//! | `stuck_client` | finds a client that keeps sending a request to the wrong servers |
//! | `cause` | uses the logs to choose the final symptom and the hint |
//! | `wording` | writes the explanation |

mod cause;
mod check;
mod history;
mod logs;
mod requests;
mod stuck_client;
mod suspects;
mod versioned;
mod whole_values;
mod wording;
mod writes;

use protocol::LogFocus;

use self::check::Symptom;
use self::logs::Logs;
use self::requests::Requests;
use self::stuck_client::StuckClientSearch;
pub(crate) use self::whole_values::WholeValues;
use self::wording::Names;
use crate::Diagnosis;
use crate::event_log::EventLog;
use crate::groups::Groups;
use crate::lanes::Lanes;
use crate::participants::Participants;

/// If a call never returned, the report points to a part of the log. That part continues for this
/// many nanoseconds after the last event of the listed operations.
const STUCK_FOCUS_NS: u64 = 3_000_000_000;

/// An explanation of a wrong answer.
pub(crate) struct Explanation {
    /// The text of the explanation. The first line says what is wrong and which code to inspect.
    /// The next lines list the operations that prove it. The last lines say what the servers did.
    pub(crate) diagnosis: Diagnosis,
    /// The start event of each operation that `lines` lists, as an index into the `EventLog`.
    pub(crate) listed_start_events: Vec<usize>,
    pub(crate) log_focus: LogFocus,
}

/// Returns an explanation if the clients' operations in `event_log` prove that an answer is wrong
/// or missing.
pub(crate) fn explain(
    values: &WholeValues,
    event_log: &EventLog,
    participants: &Participants,
    groups: &Groups,
) -> Option<Explanation> {
    if values.is_empty() {
        return None;
    }
    let lanes = Lanes::new(event_log, participants, groups);
    let requests = Requests::new(event_log, groups, &lanes);
    let operations = history::collect(values, event_log, &requests, participants, groups, &lanes);
    let names = Names::new(event_log, groups);
    let logs = Logs::new(event_log, groups, &lanes);
    let finding = check::find_wrong_answer(&operations)
        .or_else(|| writes::find_mishandled_write(&operations, &logs, event_log));
    // A handler cannot answer a committed write if the client's requests no longer reach it.
    if finding.as_ref().is_none_or(|finding| finding.symptom == Symptom::NeverReturned) {
        let search = StuckClientSearch {
            event_log,
            requests: &requests,
            lanes: &lanes,
            names: &names,
            is_last_resort: finding.is_none(),
        };
        if let Some(explanation) = search.find() {
            return Some(explanation);
        }
    }
    let finding = finding?;
    let cause = cause::find_cause(finding, &operations, &logs, &requests, &names);

    let listed = cause.finding.listed_operations(&operations);
    let from_event = listed.iter().map(|operation| operation.start_event).min()?;
    let to_event = listed.iter().map(|operation| operation.last_event()).max()?;
    let key = operations[cause.finding.wrong_operation].key;
    let is_stuck = cause.finding.symptom == Symptom::NeverReturned;
    let to_ns = event_log.events[to_event].ns + if is_stuck { STUCK_FOCUS_NS } else { 0 };
    let headline = names.headline(&cause, &operations);
    let operation_lines = listed.iter().map(|operation| names.operation_line(operation));
    Some(Explanation {
        diagnosis: Diagnosis::new(headline, operation_lines.chain(cause.facts)),
        listed_start_events: listed.iter().map(|operation| operation.start_event).collect(),
        log_focus: LogFocus::new(key, event_log.events[from_event].ns, to_ns),
    })
}
