//! Decides which languages `grader doctor` checks.

use std::path::Path;

use clap::ValueEnum;

use crate::cli::LanguageName;
use crate::lab::Labs;
use crate::machine::tools::Tool;
use crate::package;
use crate::scaffold::project::{Project, ProjectKind};
use crate::settings::Settings;

/// A kind of submission. `grader doctor` checks each kind by building a sample submission of that
/// kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SubmissionKind {
    /// A Rust package.
    Rust,
    /// Servers that speak JSON lines. The string is the name of their programming language.
    Servers(&'static str),
    /// A Go lab that is graded with the course's own tests.
    GoTest,
}

/// Specifies whether this machine must be able to grade one kind of submission.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Requirement {
    /// This kind of submission must work. `grader doctor` builds a sample submission even if the
    /// build takes a long time.
    Required,
    /// `grader doctor` may skip the sample submission of this kind to avoid a long build. A sample
    /// that fails is not a fatal problem, unless the sample is a Rust package.
    Optional,
    /// This kind of submission is not checked.
    Unused,
}

/// The kinds of submission that this machine must be able to grade.
pub(super) struct CheckScope {
    required: Vec<SubmissionKind>,
    /// True if no language was specified or detected, so that any kind of submission may be graded.
    is_unrestricted: bool,
}

impl CheckScope {
    /// Creates the scope for the given `languages`. If the list is empty, detects the kinds of
    /// submission from the settings and the current folder.
    pub(super) fn new(languages: &[LanguageName], settings: &Settings) -> Self {
        let kind_for_language = |name: &LanguageName| match name {
            LanguageName::Rust => SubmissionKind::Rust,
            LanguageName::Python => SubmissionKind::Servers("python"),
            LanguageName::Java => SubmissionKind::Servers("java"),
            LanguageName::Go => SubmissionKind::GoTest,
        };
        let required: Vec<SubmissionKind> = if languages.is_empty() {
            detect_kinds(settings)
        } else {
            languages.iter().map(kind_for_language).collect()
        };
        Self { is_unrestricted: required.is_empty(), required }
    }

    pub(super) fn requirement_for(&self, kind: SubmissionKind) -> Requirement {
        match kind {
            _ if self.required.contains(&kind) => Requirement::Required,
            _ if self.is_unrestricted => Requirement::Optional,
            SubmissionKind::Servers("go") if self.required.contains(&SubmissionKind::GoTest) => {
                Requirement::Optional
            }
            _ => Requirement::Unused,
        }
    }

    /// Returns whether only Go labs are graded. Go labs have a separate judge, so they do not need
    /// the judge for Rust.
    pub(super) fn is_only_go_test(&self) -> bool {
        !self.is_unrestricted && self.required.iter().all(|kind| *kind == SubmissionKind::GoTest)
    }

    /// Returns the list of checked languages as text for the user.
    pub(super) fn describe(&self) -> String {
        let names = LanguageName::value_variants().iter().filter_map(ValueEnum::to_possible_value);
        let names: Vec<String> = names.map(|value| value.get_name().to_owned()).collect();
        let is_required = |name: &&str| {
            self.required.iter().any(|kind| match kind {
                SubmissionKind::Rust => *name == "rust",
                SubmissionKind::Servers(language) => name == language,
                SubmissionKind::GoTest => *name == "go",
            })
        };
        if self.is_unrestricted {
            return "all languages, because this folder contains no lab. To check only Go, for \
                    example, run `grader doctor go`"
                .to_owned();
        }
        names.iter().map(String::as_str).filter(is_required).collect::<Vec<_>>().join(", ")
    }
}

/// Returns the kinds of submission that the settings mention, and the kind of the project in one
/// folder. That folder is the configured submission or starter code. If neither is configured, the
/// search starts in the current folder.
fn detect_kinds(settings: &Settings) -> Vec<SubmissionKind> {
    let current_dir = std::env::current_dir().unwrap_or_default();
    let configured_folder = settings.submission.as_deref().or(settings.starter.as_deref());
    let folder = configured_folder
        .or_else(|| package::enclosing_submission(&current_dir))
        .unwrap_or(&current_dir);
    let node_tool = settings.node.as_deref().and_then(Tool::started_by);
    [
        detect_kind_in_folder(folder),
        settings.build.rust_only.then_some(SubmissionKind::Rust),
        node_tool.and_then(|tool| tool.language).map(SubmissionKind::Servers),
        settings.go.tests.as_ref().map(|_| SubmissionKind::GoTest),
    ]
    .into_iter()
    .flatten()
    .collect()
}

fn detect_kind_in_folder(folder: &Path) -> Option<SubmissionKind> {
    // If the project's lab cannot be detected, retry with the built-in labs. Only the language
    // matters here.
    let project =
        Project::read(folder, None).or_else(|_| Project::read(folder, Some(Labs::built_in())));
    match project.ok()?.kind {
        ProjectKind::Rust(_) => Some(SubmissionKind::Rust),
        ProjectKind::Servers(_, language) => Some(SubmissionKind::Servers(language?.name)),
        ProjectKind::GoCourse => Some(SubmissionKind::GoTest),
    }
}
