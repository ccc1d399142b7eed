//! Whether a run's servers have processes of their own.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use crate::Clock;

/// How the runs of a session are hosted. A process for each server makes a pass unforgeable, and
/// costs several times the time. A failure that is found in one process is as true as any.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Isolation {
    /// The first run of each test is isolated, which shows servers that share a static. So are runs
    /// on the real clock, which would gain nothing. All others have one process.
    #[default]
    Auto,
    /// The judge and each server have a process of their own.
    Full,
    /// The judge and the servers share one process.
    None,
}

impl Isolation {
    /// The hosting of one run on `clock`: [`Full`](Self::Full) or [`None`](Self::None).
    #[must_use]
    pub fn of_run(self, is_first: bool, clock: Clock) -> Self {
        match self {
            Self::Auto if is_first || clock == Clock::Real => Self::Full,
            Self::Auto => Self::None,
            given => given,
        }
    }

    /// The hosting in words, for reports.
    pub fn words(self) -> &'static str {
        match self {
            Self::Auto => "in one process after each test's first run",
            Self::Full => "isolated",
            Self::None => "in one process",
        }
    }
}

/// Whether a service that runs on every push has started this. Its result is for others.
pub fn is_ci() -> bool {
    std::env::var("CI").is_ok_and(|value| !matches!(&*value, "" | "0" | "false"))
}

impl fmt::Display for Isolation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Auto => "auto",
            Self::Full => "full",
            Self::None => "none",
        })
    }
}

impl FromStr for Isolation {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let known =
            [Self::Auto, Self::Full, Self::None].into_iter().find(|it| it.to_string() == text);
        known.ok_or("expected `auto`, `full` or `none`")
    }
}
