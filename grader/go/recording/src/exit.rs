//! Describes how a process of a run has ended.

use std::fmt;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Exit {
    Code(u8),
    Signal(u8),
    /// The process ended without returning from `main` and without calling `os.Exit`.
    Abnormal,
}

impl Exit {
    /// Decodes the field `ending` of a process in `grader/go/runtime/process.go`.
    pub(crate) fn decode(ending: u64) -> Self {
        match ending >> 8 {
            1 => Self::Code(ending as u8),
            2 => Self::Signal(ending as u8),
            _ => Self::Abnormal,
        }
    }
}

impl fmt::Display for Exit {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Code(code) => write!(formatter, "exited with code {code}"),
            Self::Signal(signal) => write!(formatter, "was killed by signal {signal}"),
            Self::Abnormal => formatter.write_str("ended with a panic or a fatal error"),
        }
    }
}
