//! How far the runs were confined.

use std::fmt::Display;

use protocol::Isolation;
use serde::{Deserialize, Serialize};

use crate::units::plural;

/// How far the runs were confined.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Sandbox {
    /// The mode that was asked for: `require`, `auto` or `off`.
    #[cfg_attr(test, schemars(extend("enum" = ["require", "auto", "off"])))]
    pub mode: String,
    /// Whether each server had a process of its own: in all runs (`full`), in no run (`none`), or
    /// in each test's first (`auto`). It is `None` in a report of an earlier version, and where
    /// there is no choice.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(with = "Option<crate::schema::Names<Isolation>>"))]
    pub isolation: Option<Isolation>,
    /// Each protection, in force or not.
    pub protections: Vec<Protection>,
}

/// One protection.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Protection {
    /// Name of the protection, which says what it protects: `network`.
    pub name: String,
    /// Whether it was in force.
    pub in_force: bool,
    /// By what it was enforced; none where it was not in force.
    pub by: Option<String>,
    /// Why it was not in force; none where it was.
    pub why_not: Option<String>,
}

impl Sandbox {
    /// The protections that were not in force.
    pub fn missing(&self) -> impl Iterator<Item = &Protection> {
        self.protections.iter().filter(|protection| !protection.in_force)
    }

    /// Whether all of them were.
    pub fn is_whole(&self) -> bool {
        self.mode != "off" && self.missing().next().is_none()
    }

    /// In a line: `confined: 8 protections, all in force`.
    pub fn words(&self) -> String {
        let missing: Vec<String> = self.missing().map(Protection::absence).collect();
        let protections = plural(self.protections.len() as u64, "protection");
        let confined = match missing[..] {
            _ if self.mode == "off" => {
                "not confined: the submission had all rights of the user who started this"
                    .to_owned()
            }
            [] => format!("confined: {protections}, all in force"),
            _ => format!("confined only in part: {}", missing.join("; ")),
        };
        self.isolation.map_or(confined.clone(), |it| format!("{confined}; runs {}", it.words()))
    }

    /// A remark on runs whose passes a submission could have forged.
    pub fn shared_process(&self) -> Option<String> {
        let isolation = self.isolation.filter(|it| *it != Isolation::Full)?;
        Some(format!("runs were made {}; a grade needs --isolation full", isolation.words()))
    }
}

impl Protection {
    /// The protection `name`, enforced by something, or not in force for a reason.
    pub fn new(name: impl Into<String>, standing: Result<String, impl Display>) -> Self {
        let (by, why_not) = match standing {
            Ok(by) => (Some(by), None),
            Err(why) => (None, Some(why.to_string())),
        };
        Self { name: name.into(), in_force: by.is_some(), by, why_not }
    }

    /// `no network (why not)`.
    fn absence(&self) -> String {
        let why = self.why_not.as_ref().map_or_else(String::new, |why| format!(" ({why})"));
        format!("no {}{why}", self.name)
    }
}
