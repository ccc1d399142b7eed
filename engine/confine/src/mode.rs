//! Defines whether the sandbox's protections are required, optional or disabled.

use std::fmt;

use serde::{Deserialize, Serialize};

/// Specifies whether the sandbox's protections are required, optional or disabled.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Mode {
    /// Requires all protections. Nothing runs if a protection is unavailable.
    Require,
    /// Uses all protections that the machine supports.
    #[default]
    Auto,
    /// Disables all protections.
    Off,
}

/// Writes the same name as in JSON.
impl fmt::Display for Mode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.serialize(f)
    }
}
