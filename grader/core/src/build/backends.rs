//! Selects the builder for each kind of submission, and implements the backend
//! [interface](grader_base::interface) for these kinds. The implementation for labs in Go is in a
//! separate crate.

use std::ffi::OsString;
use std::ops::Deref;
use std::path::{Path, PathBuf};

use grader_base::interface::{Build, Buildable, List, add};
use grader_base::work::{Files, Rules};
use grader_go::build::GoBuilder;
use protocol::{Catalogue, Isolation};
use reports::model::TestReport;
use sha2::Sha256;
use xxhash_rust::xxh3::xxh3_64;

use super::artifacts::BuildFor;
use super::builder::RustBuilder;
use super::go::{self, GoCourse};
use super::sources::Sources;
use super::{
    COURSE_INPUT_NAME, Harness, Needs, apply_course_changes, build_reference, course_hash,
    harness_from_executable, is_reference, trial, with_builder,
};
use crate::exit::{Result, Stop};
use crate::lab;
use crate::machine::tools::Tool;
use crate::package::Package;
use crate::plan::BaseConfig;
use crate::plan::command::ServerSpec;
use crate::plan::submission::{Executable, GoPackage, Source};
use crate::signals::Interrupt;

/// The builder that all submissions of a class share.
#[allow(clippy::large_enum_variant, reason = "a command has only one")]
pub enum Builder<'a> {
    /// The builder for Rust packages and for servers in other languages.
    Rust(RustBuilder<'a>),
    /// The builder for labs in Go, with the tests of a course.
    Go(GoCourse<'a>),
}

impl<'a> Deref for Builder<'a> {
    type Target = dyn List + 'a;

    fn deref(&self) -> &Self::Target {
        match self {
            Self::Rust(builder) => builder,
            Self::Go(tests) => tests,
        }
    }
}

/// The context that is needed to build a submission of any kind.
#[derive(Clone, Copy)]
pub struct BuildContext<'a> {
    pub base: &'a BaseConfig,
    pub interrupt: &'a Interrupt,
    /// An existing builder to reuse. If a submission needs a different kind of builder, a new
    /// builder is created for it.
    pub shared_builder: Option<&'a Builder<'a>>,
}

impl<'a> BuildContext<'a> {
    /// Creates the context for building a single submission.
    pub fn new(base: &'a BaseConfig, interrupt: &'a Interrupt) -> Self {
        Self { base, interrupt, shared_builder: None }
    }

    /// Builds `source` for the runs that `needs` describes, and lists its tests.
    pub fn build(self, source: &Source, needs: Needs<'_>) -> Result<Harness> {
        let result = self.build_with_backend(source, needs);
        if result.as_ref().ok().is_none_or(|harness| !harness.unbuilt.is_empty()) {
            grader_base::cache::restart_if_damaged();
        }
        result
    }

    fn build_with_backend(self, source: &Source, needs: Needs<'_>) -> Result<Harness> {
        let Self { base, interrupt, shared_builder } = self;
        match source {
            Source::Package(package)
                if shared_builder.is_none() && is_reference(package, base)? =>
            {
                build_reference(None, needs, base, interrupt)
            }
            Source::Package(package) => self
                .with_rust_builder(|builder| builder.harness_for_package(package, needs.isolation)),
            Source::Command(servers) => {
                self.with_rust_builder(|builder| builder.harness_for_servers(servers))
            }
            Source::Go(package) => self.with_go_builder(package, |builder| {
                go::harness_with_player(builder, package, needs, &base.settings.build)
            }),
            Source::Harness(Executable(program)) => {
                let isolation = Some(needs.isolation).filter(|level| *level != Isolation::Full);
                let harness = harness_from_executable(program, &base.sandbox, interrupt)?;
                apply_course_changes(Harness { isolation, ..harness }, &base.settings.build)
            }
        }
    }

    /// Checks that this machine works, by building a known-good submission of the same kind as
    /// `source`. See [`Build::trial`].
    pub fn trial(self, source: &Source, output: &str) -> Result<()> {
        match source {
            Source::Package(_) => self.with_rust_builder(trial::check_rust),
            Source::Command(servers) => self
                .with_rust_builder(|builder| trial::check_tools_used_by(servers, output, builder)),
            Source::Go(package) => {
                self.with_go_builder(package, |builder| Build::trial(builder, package, output))
            }
            // The executable was built elsewhere, and has no language whose tools could be checked.
            Source::Harness(_) => Ok(()),
        }
    }

    /// Calls `work` with the builder for the lab in Go `package`.
    fn with_go_builder<T>(
        self,
        package: &GoPackage,
        work: impl FnOnce(&GoBuilder<'_>) -> Result<T>,
    ) -> Result<T> {
        match self.shared_builder {
            Some(Builder::Go(course)) => work(&course.tests.builder),
            _ => work(&self.base.go_builder(package.race, self.interrupt, true)?),
        }
    }

    /// Calls `work` with the builder for Rust packages.
    pub fn with_rust_builder<T>(
        self,
        work: impl FnOnce(&RustBuilder<'_>) -> Result<T>,
    ) -> Result<T> {
        match self.shared_builder {
            Some(Builder::Rust(builder)) => work(builder),
            _ => with_builder(BuildFor::Submissions(&[]), self.base, self.interrupt, work),
        }
    }
}

/// Returns the toolkit path and the settings file that a replay command for `source` must specify.
/// Each is `Some` only if the build depends on it.
pub(crate) fn build_inputs<'a>(
    source: &Source,
    base: &'a BaseConfig,
) -> (Option<PathBuf>, Option<&'a Path>) {
    let settings = &base.settings;
    match source {
        Source::Package(_) => (base.toolkit_override(), settings.file_affecting_build()),
        Source::Command(_) => (base.toolkit_override(), settings.file_defining_course()),
        Source::Go(_) => (None, settings.file_affecting_go().or(settings.file_defining_course())),
        Source::Harness(_) => (None, settings.file_defining_course()),
    }
}

impl handin::Gradable for Source {
    fn path(&self) -> &Path {
        (**self).path()
    }
}

impl Buildable for Package {
    fn path(&self) -> &Path {
        &self.path
    }

    fn hash(&self, hash: &mut Sha256) {
        let Ok(sources) = Sources::read(&self.path) else {
            return Files::read(&self.path, Rules::default()).add_to(hash);
        };
        for (file, text) in &sources.files {
            add(hash, file.as_os_str().as_encoded_bytes());
            add(hash, text);
        }
        add(hash, sources.rustfmt_config.unwrap_or_default());
    }

    fn is_rejected(&self) -> bool {
        Sources::read(&self.path).is_err()
    }
}

impl List for RustBuilder<'_> {
    fn suites(&self) -> Result<Catalogue> {
        self.suites()
    }

    fn terms(&self) -> Result<Vec<(&'static str, String)>> {
        let mut terms = vec![
            ("sandbox", self.sandbox.mode().to_string()),
            ("build.allow-unsafe", self.settings.allow_unsafe.to_string()),
            ("build.dependencies", self.settings.dependencies.to_string()),
        ];
        terms.extend(self.artifacts.terms()?);
        terms.extend(course_hash(self.settings)?.map(|course| (COURSE_INPUT_NAME, course)));
        Ok(terms)
    }

    fn folder(&self) -> Option<&Path> {
        None
    }

    fn definition(&self, test: &TestReport) -> (Vec<(PathBuf, String)>, String) {
        let files = self.settings.labs.iter().flat_map(|folder| {
            let files = lab::course::read_files(folder).unwrap_or_default().into_iter();
            files.map(|(file, text)| (folder.join(file), text))
        });
        (files.collect(), format!("id: {:?}", test.short_id()))
    }
}

impl Buildable for ServerSpec {
    fn path(&self) -> &Path {
        &self.folder
    }

    fn hash(&self, hash: &mut Sha256) {
        add(hash, &self.command);
        add(hash, format!("{:?} {:?}", self.build, self.implements));
        self.relevant_files().add_to(hash);
    }

    fn options(&self) -> Vec<OsString> {
        let node = ["--node".into(), (&self.command).into()]
            .into_iter()
            .filter(|_| !self.is_from_manifest);
        ["-S".into(), (&self.folder).into()].into_iter().chain(node).collect()
    }

    fn explains(&self, stop: &Stop) -> bool {
        !stop.details.is_empty() && Tool::missed_in(&stop.details).next().is_none()
    }
}

impl Buildable for Executable {
    fn path(&self) -> &Path {
        &self.0
    }

    fn hash(&self, hash: &mut Sha256) {
        add(hash, format!("{:?}", std::fs::read(&self.0).map(|content| xxh3_64(&content))));
    }

    fn options(&self) -> Vec<OsString> {
        vec!["--harness".into(), (&self.0).into()]
    }
}
