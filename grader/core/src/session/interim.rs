//! Reports on the runs so far, written while a session goes on: one that is killed leaves the last
//! of them behind.

use std::time::{Duration, Instant};

use reports::remarks::Subject;
use reports::{Aggregate, Report};

/// Takes the report on the runs so far, again and again; each time it replaces the one before.
pub(crate) type WriteReport<'a> = &'a dyn Fn(&Report);

/// Time between two reports, at least.
const PAUSE: Duration = Duration::from_secs(2);

/// The time between two reports is also at least this many times what it took to write the last
/// one, so that writing takes at most 1/`PARTS` of the session.
const PARTS: u32 = 20;

/// When a report is to be written, and what it says.
pub struct Interim<'a> {
    keep: WriteReport<'a>,
    /// The part of the report about the session as a whole.
    about: reports::Session,
    /// Time when the session began.
    start: Instant,
    /// Time from which the next report may be written.
    due: Instant,
    /// Whether something is known that no report says.
    is_stale: bool,
}

impl<'a> Interim<'a> {
    /// Of a session that begins now; its first report is due at once.
    pub fn new(keep: WriteReport<'a>, about: &reports::Session) -> Self {
        let now = Instant::now();
        Self { keep, about: about.clone(), start: now, due: now, is_stale: true }
    }

    /// A run has ended.
    pub(crate) fn notice(&mut self) {
        self.is_stale = true;
    }

    /// Writes what is known, unless that has been written, or it is too early.
    pub(crate) fn tend(&mut self, known: &Aggregate) {
        let begin = Instant::now();
        if !self.is_stale || begin < self.due {
            return;
        }
        (self.keep)(&self.report(known));
        self.is_stale = false;
        self.due = begin + PAUSE.max(begin.elapsed().saturating_mul(PARTS));
    }

    fn report(&self, known: &Aggregate) -> Report {
        let mut report = known.report(&self.about, self.start.elapsed(), true);
        let note = "written while tests were running; if you see this, the grader was stopped \
                    from outside, by a limit on time or memory";
        report.add_note(note, Subject::Session);
        report
    }
}
