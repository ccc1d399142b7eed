//! Which languages the doctor checks.

use std::path::Path;

use clap::ValueEnum;

use crate::cli::LanguageName;
use crate::lab::Labs;
use crate::machine::tools::Tool;
use crate::package;
use crate::scaffold::project::{Kind, Project};
use crate::settings::Settings;

/// One kind of submission, which has a trial of its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Work {
    /// A package in Rust.
    Rust,
    /// Servers in the language of this name.
    Servers(&'static str),
    /// A lab in Go with a course's own tests.
    GoTest,
}

/// How much one kind of work matters on this machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Need {
    /// It must work, so its trial may compile what it needs.
    Required,
    /// It is tried if that needs no long build, and may fail.
    Optional,
    /// It is not looked at.
    Unused,
}

/// The work that is known to be graded here.
pub(super) struct Scope {
    required: Vec<Work>,
    /// Whether nothing says that there is no other work.
    is_open: bool,
}

impl Scope {
    /// The work in the `named` languages, or else that of the current folder and the settings.
    pub(super) fn new(named: &[LanguageName], settings: &Settings) -> Self {
        let of_name = |name: &LanguageName| match name {
            LanguageName::Rust => Work::Rust,
            LanguageName::Python => Work::Servers("python"),
            LanguageName::Java => Work::Servers("java"),
            LanguageName::Go => Work::GoTest,
        };
        let required: Vec<Work> =
            if named.is_empty() { found(settings) } else { named.iter().map(of_name).collect() };
        Self { is_open: required.is_empty(), required }
    }

    pub(super) fn need(&self, work: Work) -> Need {
        match work {
            _ if self.required.contains(&work) => Need::Required,
            _ if self.is_open => Need::Optional,
            Work::Servers("go") if self.required.contains(&Work::GoTest) => Need::Optional,
            _ => Need::Unused,
        }
    }

    /// Whether only labs in Go are graded, which have a judge of their own.
    pub(super) fn is_only_go_test(&self) -> bool {
        !self.is_open && self.required.iter().all(|work| *work == Work::GoTest)
    }

    /// The languages that are checked, for people.
    pub(super) fn words(&self) -> String {
        let all = LanguageName::value_variants().iter().filter_map(ValueEnum::to_possible_value);
        let all: Vec<String> = all.map(|value| value.get_name().to_owned()).collect();
        let is_required = |name: &&str| {
            self.required.iter().any(|work| match work {
                Work::Rust => *name == "rust",
                Work::Servers(language) => name == language,
                Work::GoTest => *name == "go",
            })
        };
        if self.is_open {
            return "all, since this folder has no lab; `grader doctor go` checks one".to_owned();
        }
        all.iter().map(String::as_str).filter(is_required).collect::<Vec<_>>().join(", ")
    }
}

/// The work that the settings speak of, and that in the submission's, the starter's or this folder.
fn found(settings: &Settings) -> Vec<Work> {
    let here = std::env::current_dir().unwrap_or_default();
    let named = settings.submission.as_deref().or(settings.starter.as_deref());
    let folder = named.or_else(|| package::around(&here)).unwrap_or(&here);
    let started = settings.node.as_deref().and_then(Tool::started_by);
    [
        in_folder(folder),
        settings.build.rust_only.then_some(Work::Rust),
        started.and_then(|tool| tool.language).map(Work::Servers),
        settings.go.tests.as_ref().map(|_| Work::GoTest),
    ]
    .into_iter()
    .flatten()
    .collect()
}

fn in_folder(folder: &Path) -> Option<Work> {
    // Which lab it has does not matter here.
    let project =
        Project::read(folder, None).or_else(|_| Project::read(folder, Some(Labs::built_in())));
    match project.ok()?.kind {
        Kind::Rust(_) => Some(Work::Rust),
        Kind::Servers(_, language) => Some(Work::Servers(language?.name)),
        Kind::GoCourse => Some(Work::GoTest),
    }
}
