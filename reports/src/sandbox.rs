//! Describes the sandbox protections that applied to the runs.

use std::fmt::Display;

use protocol::Isolation;
use serde::{Deserialize, Serialize};

use crate::units::plural;

/// The sandbox mode and the protections that applied to the runs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Sandbox {
    /// The requested sandbox mode, which is `require`, `auto` or `off`.
    #[cfg_attr(test, schemars(extend("enum" = ["require", "auto", "off"])))]
    pub mode: String,
    /// The runs in which each server had a separate process. `full` means all runs, and `none`
    /// means no run. `auto` means the first run of each test and the runs on the real clock. The
    /// field is `None` in reports of earlier versions, and if the isolation cannot be chosen.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(with = "Option<crate::schema::Names<Isolation>>"))]
    pub isolation: Option<Isolation>,
    /// All sandbox protections, including the inactive protections.
    pub protections: Vec<Protection>,
}

/// One protection of the sandbox, and whether it was active.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Protection {
    /// Name of the protection, which identifies the protected resource. An example is `network`.
    pub name: String,
    /// Whether the protection was active.
    pub in_force: bool,
    /// The mechanism that enforced the protection. `None` if the protection was not active.
    pub by: Option<String>,
    /// The reason why the protection was not active. `None` if the protection was active.
    pub why_not: Option<String>,
}

impl Sandbox {
    /// Returns the protections that were not active.
    pub fn missing(&self) -> impl Iterator<Item = &Protection> {
        self.protections.iter().filter(|protection| !protection.in_force)
    }

    /// Returns whether the sandbox was enabled and all its protections were active.
    pub fn is_whole(&self) -> bool {
        self.mode != "off" && self.missing().next().is_none()
    }

    /// Describes the sandbox in one line, such as `sandbox on: 8 protections, all active`.
    pub fn words(&self) -> String {
        let missing: Vec<String> = self.missing().map(Protection::describe_absence).collect();
        let protections = plural(self.protections.len() as u64, "protection");
        let confined = match missing[..] {
            _ if self.mode == "off" => {
                "sandbox off: the submission ran with all permissions of the user who started the \
                 grader"
                    .to_owned()
            }
            [] => format!("sandbox on: {protections}, all active"),
            _ => format!("sandbox incomplete, missing protections: {}", missing.join("; ")),
        };
        self.isolation
            .map_or(confined.clone(), |mode| format!("{confined}; the tests ran {}", mode.words()))
    }

    /// Like [`words`](Self::words), but omits that servers shared a process. A report says that in
    /// a separate remark.
    pub(crate) fn summary(&self) -> String {
        let isolation = self.isolation.filter(|mode| *mode == Isolation::Full);
        Self { isolation, ..self.clone() }.words()
    }

    /// Returns a remark if servers shared a process in some runs, which would allow a submission to
    /// forge a pass. Returns `None` if the isolation was full or is not recorded.
    pub(crate) fn shared_process(&self) -> Option<String> {
        let isolation = self.isolation.filter(|mode| *mode != Isolation::Full)?;
        let sharing = if isolation == Isolation::Auto {
            "In one process, the servers share all static variables. "
        } else {
            ""
        };
        Some(format!(
            "the tests ran {}. {sharing}Graded runs give each server its own process \
             (`--isolation full`)",
            isolation.words()
        ))
    }
}

impl Protection {
    /// Creates the protection `name`. `status` contains either the mechanism that enforces the
    /// protection, or the reason why it is not active.
    pub fn new(name: impl Into<String>, status: Result<String, impl Display>) -> Self {
        let (by, why_not) = match status {
            Ok(by) => (Some(by), None),
            Err(reason) => (None, Some(reason.to_string())),
        };
        Self { name: name.into(), in_force: by.is_some(), by, why_not }
    }

    /// Describes an inactive protection in the form `network (reason)`.
    fn describe_absence(&self) -> String {
        let reason =
            self.why_not.as_ref().map_or_else(String::new, |reason| format!(" ({reason})"));
        format!("{}{reason}", self.name)
    }
}
