//! Detects timers whose duration was probably given in seconds instead of milliseconds.
//!
//! A run with such a timer continues, and passes if its test passes. The report mentions the timer
//! if the run has a busy wait, or if the run fails and the timer repeatedly causes messages.
//!
//! A correct server may poll with a very short timer. A detected timer therefore only explains a
//! failure or replaces a warning, and never causes a failure. Such a run can take much CPU time,
//! but ending the run early could change its verdict.

use std::collections::BTreeMap;
use std::path::Path;

use protocol::{cut, harmless};

use crate::sources::Sources;

/// Timers shorter than this many milliseconds are tracked. The timeouts in a lab last at most a few
/// seconds, so this threshold catches timeouts that were given in seconds by mistake.
pub(super) const SHORT_TIMER_MS: f64 = 5.0;
/// Minimum number of expiries before a short timer is reported.
const MIN_EXPIRIES: u64 = 200;
/// Maximum number of distinct timer names that are tracked.
const MAX_TRACKED_NAMES: usize = 1000;
/// Name prefix of the timers that the toolkit's server libraries create for sleeps. A number
/// follows the prefix.
const SLEEP_TIMER_PREFIX: &str = "wait ";

/// Statistics on the very short timers of a run's servers, keyed by timer name.
#[derive(Default)]
pub(super) struct ShortTimers(BTreeMap<String, ShortTimer>);

/// Statistics on a very short timer that has expired repeatedly.
#[derive(Clone, Debug, Default)]
pub struct ShortTimer {
    name: String,
    /// The duration that the timer was last set to, in milliseconds.
    after_ms: f64,
    /// Number of times that the timer has expired.
    expiries: u64,
    expiries_with_send: u64,
}

impl ShortTimers {
    /// Counts one expiry of the timer `name`. `has_send` specifies whether the server responded by
    /// sending a message.
    pub(super) fn record_expiry(&mut self, name: &str, after_ms: f64, has_send: bool) {
        // Strip a trailing number from the name, so that numbered sleeps and timers are counted
        // together.
        let name = name.trim_end_matches(|c: char| c.is_ascii_digit());
        if !self.0.contains_key(name) && self.0.len() < MAX_TRACKED_NAMES {
            self.0.insert(name.into(), ShortTimer { name: name.into(), ..ShortTimer::default() });
        }
        if let Some(timer) = self.0.get_mut(name) {
            timer.after_ms = after_ms;
            timer.expiries += 1;
            timer.expiries_with_send += u64::from(has_send);
        }
    }

    /// Returns the most suspicious timer among those that expired at least `MIN_EXPIRIES` times.
    /// Timers are ranked by `floods`, then by `sends`, and then by their number of expiries.
    pub(super) fn most_suspicious(&self) -> Option<ShortTimer> {
        let frequent_timers = self.0.values().filter(|timer| timer.expiries >= MIN_EXPIRIES);
        frequent_timers.max_by_key(|timer| (timer.floods(), timer.sends(), timer.expiries)).cloned()
    }
}

impl ShortTimer {
    /// Returns whether the server sent a message after more than half of the timer's expiries. A
    /// timer that is only used for polling does not behave like this.
    pub fn sends(&self) -> bool {
        self.expiries_with_send * 2 > self.expiries
    }

    /// Returns whether the timer is shorter than one millisecond, and the server usually sends a
    /// message when the timer expires. No student intends to send messages that often.
    pub fn floods(&self) -> bool {
        self.sends() && self.after_ms < 1.0
    }

    /// Returns a one-line description of the problem with this timer, including a suggested fix.
    pub fn describe(&self) -> String {
        let subject = match self.name.as_str() {
            SLEEP_TIMER_PREFIX => "the timer of a sleep call".to_owned(),
            name => format!("the timer `{}`", harmless::line(&cut(name))),
        };
        let (actual_ms, intended_ms) =
            ((self.after_ms * 1e3).round() / 1e3, (self.after_ms * 1e3).round());
        let remedy = if intended_ms > 0.0 {
            format!(
                "Durations are in milliseconds. If you meant {actual_ms} s, write {intended_ms}"
            )
        } else {
            "Use a duration of at least a few milliseconds".to_owned()
        };
        format!("{subject} repeatedly expires after only {actual_ms} ms. {remedy}")
    }

    /// Returns the `FILE:LINE` of the call that sets this timer. Returns `None` unless the sources
    /// in `folder` contain exactly one such call.
    pub fn place(&self, folder: &Path) -> Option<String> {
        let names = ['"', '\''].map(|quote| format!("{quote}{}{quote}", self.name));
        let sets_timer = |code: &str| match self.name.as_str() {
            SLEEP_TIMER_PREFIX => [".sleep(", ".Sleep("].iter().any(|call| code.contains(call)),
            _ => {
                ["set_timer(", "etTimer("].iter().any(|call| code.contains(call))
                    && names.iter().any(|name| code.contains(name))
            }
        };
        let mut lines = Sources::read(folder).search(sets_timer);
        lines.pop().filter(|_| lines.is_empty()).map(|line| line.location)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn short_timer_is_flagged_as_flooding_only_if_it_often_sends_messages() {
        let mut timers = ShortTimers::default();
        (0..1000).for_each(|tick| timers.record_expiry("tick", 0.5, tick % 100 == 0));
        assert!(timers.most_suspicious().is_some_and(|timer| !timer.sends()));
        (0..MIN_EXPIRIES)
            .for_each(|number| timers.record_expiry(&format!("wait {number}"), 0.05, true));
        let worst = timers.most_suspicious().expect("two run out often");
        assert!(worst.floods());
        assert_eq!(
            worst.describe(),
            "the timer of a sleep call repeatedly expires after only 0.05 ms. Durations are in \
             milliseconds. If you meant 0.05 s, write 50"
        );
    }
}
