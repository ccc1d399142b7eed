//! Defines whether the servers of a run get separate processes.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use crate::Clock;

/// Whether each server of a run gets a separate process. The setting applies to a whole session.
///
/// Separate processes prevent a submission from faking a pass, but make a run several times slower.
/// A failure is equally valid with or without isolation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Isolation {
    /// Isolates the first run of each test if the servers may share state, such as a static
    /// variable. Also isolates runs on the real clock, which would not be faster in one process.
    /// All other runs use one process.
    #[default]
    Auto,
    /// The judge (the code that runs the test) and each server run in separate processes.
    Full,
    /// The judge and the servers share one process.
    None,
}

impl Isolation {
    /// Resolves this setting to [`Full`](Self::Full) or [`None`](Self::None) for one run on
    /// `clock`. `checks_sharing` specifies whether the run must detect servers that share state.
    #[must_use]
    pub fn for_run(self, checks_sharing: bool, clock: Clock) -> Self {
        match self {
            Self::Auto if checks_sharing || clock == Clock::Real => Self::Full,
            Self::Auto => Self::None,
            explicit => explicit,
        }
    }

    /// Returns a description of this isolation mode for reports. A report records
    /// [`Auto`](Self::Auto) only if the first run of each test was isolated.
    pub fn words(self) -> &'static str {
        match self {
            Self::Auto => "with all servers in one process, except for the first run of each test",
            Self::Full => "isolated",
            Self::None => "with all servers in one process",
        }
    }
}

/// Returns whether this process runs in a CI service, according to the `CI` environment variable.
/// Other people rely on the result of such a run.
pub fn is_ci() -> bool {
    std::env::var("CI").is_ok_and(|value| !matches!(&*value, "" | "0" | "false"))
}

/// Writes the same name as in JSON.
impl fmt::Display for Isolation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.serialize(f)
    }
}

impl FromStr for Isolation {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let parsed =
            [Self::Auto, Self::Full, Self::None].into_iter().find(|mode| mode.to_string() == text);
        parsed.ok_or("expected `auto`, `full` or `none`")
    }
}
