//! Defines how a [`Log`](super::TraceEvent::Log) event stores a line of a submission's log.

use std::fmt;

/// The severity of a log line. The variants are ordered from most to least severe.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Level {
    /// The level of `tracing::error!`.
    Error = 1,
    /// The level of `tracing::warn!`.
    Warn,
    /// The level of `tracing::info!`.
    Info,
    /// The level of `tracing::debug!`.
    #[default]
    Debug,
    /// The level of `tracing::trace!`.
    Trace,
}

impl Level {
    /// All levels with their names, most severe first.
    pub const NAMES: [(&'static str, Self); 5] = [
        ("error", Self::Error),
        ("warn", Self::Warn),
        ("info", Self::Info),
        ("debug", Self::Debug),
        ("trace", Self::Trace),
    ];

    /// Returns the number that represents this level in trace events, from 1 (error) to 5 (trace).
    pub const fn number(self) -> u8 {
        self as u8
    }

    /// Returns the level with the given [`number`](Self::number), or `None` if the number is out of
    /// range.
    pub fn of(number: u32) -> Option<Self> {
        let mut levels = Self::NAMES.into_iter().map(|(_, level)| level);
        levels.find(|level| u32::from(level.number()) == number)
    }
}

/// The name of the module that logged a line. The target comes first in the text of a `Log` event.
/// The message and the fields follow, separated by spaces.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Target<'a>(pub &'a str);

impl fmt::Display for Target<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:", self.0)
    }
}

impl<'a> Target<'a> {
    /// Splits the text of a `Log` event into the target and the rest, which is the message and the
    /// fields. Returns `None` if the text does not contain the separator `": "`.
    pub fn read(text: &'a str) -> Option<(Self, &'a str)> {
        text.split_once(": ").map(|(target, message)| (Self(target), message))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn log_level_and_target_round_trip_through_the_trace_format() {
        for (_, level) in Level::NAMES {
            assert_eq!(Level::of(level.number().into()), Some(level));
        }
        assert_eq!([0, 6].map(Level::of), [None; 2]);
        let target = Target("mine::vote");
        assert_eq!(Target::read(&format!("{target} no: term=2")), Some((target, "no: term=2")));
    }
}
