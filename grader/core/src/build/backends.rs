//! Implements the backend [interface](backend::interface) for each kind of submission. The
//! implementation for labs in Go is in a separate crate.

use std::ffi::OsString;
use std::ops::Deref;
use std::path::{Path, PathBuf};

use backend::interface::{Build, Buildable, List, add};
use backend::work::{Files, Rules};
use protocol::{Catalogue, Isolation};
use reports::model::TestReport;
use sha2::Sha256;
use xxhash_rust::xxh3::xxh3_64;

use super::go::{GoCourse, GoScenarioBuilder};
use super::prebuilt::BuildFor;
use super::rust::RustBuilder;
use super::sources::Sources;
use super::{
    Harness, Needs, apply_course_changes, build_reference, harness_from_executable, is_reference,
    trial, with_builder,
};
use crate::exit::{Result, Stop};
use crate::lab;
use crate::machine::tools::Tool;
use crate::package::Package;
use crate::plan::BaseConfig;
use crate::plan::command::ServerSpec;
use crate::plan::submission::{Executable, GoPackage, Source, dispatch};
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

    /// Builds `source` with the builder for its kind. See [`Build::build`].
    pub fn build(self, source: &Source, needs: Needs<'_>) -> Result<Harness> {
        if let Some(package) = source.package().filter(|_| self.shared_builder.is_none())
            && is_reference(package, self.base)?
        {
            return build_reference(None, needs, self.base, self.interrupt);
        }
        dispatch!(source, submission => {
            submission.with_builder(self, |builder| builder.build(submission, needs))
        })
    }

    /// Checks that this machine works, by building a known-good submission of the same kind as
    /// `source`. See [`Build::trial`].
    pub fn trial(self, source: &Source, output: &str) -> Result<()> {
        dispatch!(source, submission => {
            submission.with_builder(self, |builder| builder.trial(submission, output))
        })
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
pub(crate) fn build_inputs<'a>(source: &Source, base: &'a BaseConfig) -> BuildInputs<'a> {
    dispatch!(source, submission => submission.inputs(base))
}

/// The toolkit path and the settings file. Each is `Some` only if the build depends on it.
type BuildInputs<'a> = (Option<PathBuf>, Option<&'a Path>);

/// Connects a kind of submission to its builder and to the inputs that its build depends on.
trait Backend: Sized {
    /// Calls `work` with the builder for this kind of submission.
    fn with_builder<T>(
        &self,
        tools: BuildContext<'_>,
        work: impl BuilderCallback<Self, T>,
    ) -> Result<T>;

    /// Returns the toolkit path and the settings file that the build depends on. See
    /// [`build_inputs`].
    fn inputs<'a>(&self, base: &'a BaseConfig) -> BuildInputs<'a>;
}

/// A callback that receives a builder for submissions of the kind `S`.
trait BuilderCallback<S, T>: FnOnce(&dyn Build<S>) -> Result<T> {}
impl<S, T, F: FnOnce(&dyn Build<S>) -> Result<T>> BuilderCallback<S, T> for F {}

impl handin::Gradable for Source {
    fn path(&self) -> &Path {
        (**self).path()
    }

    fn digest(source: Result<&Self, &handin::NoPackage>) -> String {
        super::digest(source)
    }
}

impl Backend for GoPackage {
    fn with_builder<T>(
        &self,
        tools: BuildContext<'_>,
        work: impl BuilderCallback<Self, T>,
    ) -> Result<T> {
        let settings = &tools.base.settings.build;
        let work = |builder| work(&GoScenarioBuilder { builder, settings });
        match tools.shared_builder {
            Some(Builder::Go(course)) => work(&course.tests.builder),
            _ => work(&tools.base.go_builder(self.race, tools.interrupt, true)?),
        }
    }

    fn inputs<'a>(&self, base: &'a BaseConfig) -> BuildInputs<'a> {
        (None, base.settings.file_affecting_go().or(base.settings.file_defining_course()))
    }
}

impl Backend for Package {
    fn with_builder<T>(
        &self,
        tools: BuildContext<'_>,
        work: impl BuilderCallback<Self, T>,
    ) -> Result<T> {
        tools.with_rust_builder(|builder| work(builder))
    }

    fn inputs<'a>(&self, base: &'a BaseConfig) -> BuildInputs<'a> {
        (base.toolkit_override(), base.settings.file_affecting_build())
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

    fn former_hash(&self, hash: &mut Sha256) {
        match Sources::read(&self.path) {
            Err(refusals) => refusals.iter().for_each(|refusal| add(hash, refusal.to_string())),
            Ok(_) => self.hash(hash),
        }
    }

    fn is_rejected(&self) -> bool {
        Sources::read(&self.path).is_err()
    }
}

impl Build<Package> for RustBuilder<'_> {
    /// Builds the package and adds the style suite, which only reads the source code.
    ///
    /// The isolation `auto` becomes `full` if the suites would first have to be built for
    /// single-process runs. Isolated runs do not need that build.
    fn build(&self, package: &Package, Needs { isolation, .. }: Needs<'_>) -> Result<Harness> {
        let would_wait = isolation == Isolation::Auto && self.artifacts.lacks_suites()?;
        let isolation = if would_wait { Isolation::Full } else { isolation };
        let mut harness =
            self.harness_for_submission(&self.build_programs(package, isolation)?, isolation)?;
        harness.catalogue.suites.push(style::suite::info(style::Rule::default_points));
        Ok(harness)
    }

    fn trial(&self, _: &Package, _: &str) -> Result<()> {
        trial::check_rust(self)
    }
}

impl List for RustBuilder<'_> {
    fn suites(&self) -> Result<Catalogue> {
        self.suites()
    }

    fn terms(&self) -> Result<Vec<(&'static str, String)>> {
        self.terms()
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

impl Backend for ServerSpec {
    fn with_builder<T>(
        &self,
        tools: BuildContext<'_>,
        work: impl BuilderCallback<Self, T>,
    ) -> Result<T> {
        tools.with_rust_builder(|builder| work(builder))
    }

    fn inputs<'a>(&self, base: &'a BaseConfig) -> BuildInputs<'a> {
        (base.toolkit_override(), base.settings.file_defining_course())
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

    fn former_hash(&self, hash: &mut Sha256) {
        add(hash, &self.command);
        add(hash, format!("{:?}", self.build));
        let parts =
            self.legacy_hash_inputs().unwrap_or_else(|error| vec![format!("{error:#}").into()]);
        for part in parts {
            add(hash, part);
        }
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

impl Build<ServerSpec> for RustBuilder<'_> {
    fn build(&self, servers: &ServerSpec, _: Needs<'_>) -> Result<Harness> {
        self.harness_for_servers(servers)
    }

    fn trial(&self, servers: &ServerSpec, output: &str) -> Result<()> {
        trial::check_tools_used_by(servers, output, self)
    }
}

impl Backend for Executable {
    fn with_builder<T>(
        &self,
        tools: BuildContext<'_>,
        work: impl BuilderCallback<Self, T>,
    ) -> Result<T> {
        work(&tools)
    }

    fn inputs<'a>(&self, base: &'a BaseConfig) -> BuildInputs<'a> {
        (None, base.settings.file_defining_course())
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

impl Build<Executable> for BuildContext<'_> {
    fn build(&self, Executable(program): &Executable, needs: Needs<'_>) -> Result<Harness> {
        let isolation = Some(needs.isolation).filter(|level| *level != Isolation::Full);
        let harness = harness_from_executable(program, &self.base.sandbox, self.interrupt)?;
        apply_course_changes(Harness { isolation, ..harness }, &self.base.settings.build)
    }

    /// Does nothing, because the executable was built elsewhere and has no language whose tools
    /// could be checked.
    fn trial(&self, _: &Executable, _: &str) -> Result<()> {
        Ok(())
    }
}
