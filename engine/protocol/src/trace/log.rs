//! A line of a submission's log, as the event [`Log`](super::TraceEvent::Log) holds it.

use std::fmt;

/// How severe a line of a log is, most severe first.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Level {
    /// `tracing::error!`.
    Error = 1,
    /// `tracing::warn!`.
    Warn,
    /// `tracing::info!`.
    Info,
    /// `tracing::debug!`.
    #[default]
    Debug,
    /// `tracing::trace!`.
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

    /// The number that stands for it in events, from 1 for an error to 5 for trace.
    pub const fn number(self) -> u8 {
        self as u8
    }

    /// The level with this [`number`](Self::number).
    pub fn of(number: u32) -> Option<Self> {
        let mut levels = Self::NAMES.into_iter().map(|(_, level)| level);
        levels.find(|level| u32::from(level.number()) == number)
    }
}

/// The beginning of the text, which names the module that logs. A space follows before the message,
/// and before each field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Target<'a>(pub &'a str);

impl fmt::Display for Target<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:", self.0)
    }
}

impl<'a> Target<'a> {
    /// The target of a text, and the message and fields after it; none when it lacks either.
    pub fn read(text: &'a str) -> Option<(Self, &'a str)> {
        text.split_once(": ").map(|(target, message)| (Self(target), message))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_written_is_read() {
        for (_, level) in Level::NAMES {
            assert_eq!(Level::of(level.number().into()), Some(level));
        }
        assert_eq!([0, 6].map(Level::of), [None; 2]);
        let target = Target("mine::vote");
        assert_eq!(Target::read(&format!("{target} no: term=2")), Some((target, "no: term=2")));
    }
}
