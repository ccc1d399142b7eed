//! The part of the server's log that the judge knows already.

use node_protocol::{Entry, Output, Value};

/// The log as the judge was last told it: only what differs is told again.
#[derive(Default)]
pub(crate) struct ReportedLog(Vec<Entry>);

impl ReportedLog {
    /// Leaves out of `output` the part that the judge knows.
    pub(crate) fn shorten(&mut self, output: &mut Output) {
        let Output::Returned { value: Value::State { kept, state }, .. } = output else { return };
        let same = self.0.iter().zip(&state.log).take_while(|(known, entry)| known == entry);
        let same = same.count();
        let new = state.log.split_off(same);
        self.0.truncate(same);
        self.0.extend(new.iter().cloned());
        state.log = new;
        *kept = same as u64;
    }
}
