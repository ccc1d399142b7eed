//! Finds timers whose time looks like a number of seconds.
//!
//! A run with such a timer goes on, and passes if its test does. The report names the timer if the
//! run has a busy wait, or if the run fails and the timer sends messages again and again.
//!
//! A correct server may poll with a very short timer. So a finding explains a failure or replaces
//! a warning, and never causes a failure.

use std::collections::BTreeMap;
use std::path::Path;

use protocol::{cut, harmless};

use crate::sources::Sources;

/// Milliseconds below which a timer is watched. No timeout of a lab has more seconds than that.
pub(super) const SHORT_MS: f64 = 5.0;
/// A timer must have run out so often to be reported.
const OFTEN: u64 = 200;
/// The most names that are watched.
const MOST_NAMES: usize = 1000;
/// The libraries' name for the timer of a sleep, before its number.
const SLEEP: &str = "wait ";

/// The short timers of a run's servers, by name.
#[derive(Default)]
pub(super) struct ShortTimers(BTreeMap<String, ShortTimer>);

/// A short timer that has run out again and again.
#[derive(Clone, Debug, Default)]
pub struct ShortTimer {
    name: String,
    /// The time that the timer was last set to, in milliseconds.
    after_ms: f64,
    /// How often it has run out, and how often the server then sent messages.
    expiries: u64,
    with_messages: u64,
}

impl ShortTimers {
    /// Counts one expiry of the timer `name`. `sends` is whether the server then sent a message.
    pub(super) fn count(&mut self, name: &str, after_ms: f64, sends: bool) {
        // Sleeps are numbered, and so are the timers of some servers.
        let name = name.trim_end_matches(|c: char| c.is_ascii_digit());
        if !self.0.contains_key(name) && self.0.len() < MOST_NAMES {
            self.0.insert(name.into(), ShortTimer { name: name.into(), ..ShortTimer::default() });
        }
        if let Some(timer) = self.0.get_mut(name) {
            timer.after_ms = after_ms;
            timer.expiries += 1;
            timer.with_messages += u64::from(sends);
        }
    }

    /// Returns the timer that has caused the most messages, or else has run out most often.
    pub(super) fn worst(&self) -> Option<ShortTimer> {
        let often = self.0.values().filter(|timer| timer.expiries >= OFTEN);
        often.max_by_key(|timer| (timer.floods(), timer.sends(), timer.expiries)).cloned()
    }
}

impl ShortTimer {
    /// Whether the server mostly sends messages when it runs out, which one that polls does not.
    pub fn sends(&self) -> bool {
        self.with_messages * 2 > self.expiries
    }

    /// Whether it also runs out within a millisecond, which nobody intends for messages.
    pub fn floods(&self) -> bool {
        self.sends() && self.after_ms < 1.0
    }

    /// Says in one line what is wrong with it.
    pub fn describe(&self) -> String {
        let what = match self.name.as_str() {
            SLEEP => "a sleep".to_owned(),
            name => format!("the timer `{}`", harmless::line(&cut(name))),
        };
        let (written, meant) = ((self.after_ms * 1e3).round() / 1e3, (self.after_ms * 1e3).round());
        let remedy = if meant > 0.0 {
            format!("times are milliseconds, so write {meant} for {written} s")
        } else {
            "let it wait for some milliseconds".to_owned()
        };
        format!("{what} runs out after only {written} ms, again and again; {remedy}")
    }

    /// Returns `FILE:LINE` of the call that sets it, if the sources in `folder` have exactly one.
    pub fn place(&self, folder: &Path) -> Option<String> {
        let names = ['"', '\''].map(|quote| format!("{quote}{}{quote}", self.name));
        let sets_it = |code: &str| match self.name.as_str() {
            SLEEP => [".sleep(", ".Sleep("].iter().any(|call| code.contains(call)),
            _ => {
                ["set_timer(", "etTimer("].iter().any(|call| code.contains(call))
                    && names.iter().any(|name| code.contains(name))
            }
        };
        let mut lines = Sources::read(folder).search(sets_it);
        lines.pop().filter(|_| lines.is_empty()).map(|line| line.place)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_timer_that_polls_is_no_flood() {
        let mut timers = ShortTimers::default();
        (0..1000).for_each(|tick| timers.count("tick", 0.5, tick % 100 == 0));
        assert!(timers.worst().is_some_and(|timer| !timer.sends()));
        (0..OFTEN).for_each(|number| timers.count(&format!("wait {number}"), 0.05, true));
        let worst = timers.worst().expect("two run out often");
        assert!(worst.floods());
        assert_eq!(
            worst.describe(),
            "a sleep runs out after only 0.05 ms, again and again; times are milliseconds, so \
             write 50 for 0.05 s"
        );
    }
}
