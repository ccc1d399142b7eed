//! Generates the script that installs the grader and the tools for the lab's language in a dev
//! container, a CI job or an autograder. The script is placed next to an archive of the toolkit.

use std::cell::OnceCell;

use minijinja::{Value, context};
use reports::replay;

use super::bundle;
use super::draft::File;
use super::hidden::HiddenTests;
use super::project::{Project, ProjectKind};
use super::template::render;
use crate::build::packaged;
use crate::cli;
use crate::exit::{Result, Stop};
use crate::settings::{DownloadSettings, Settings};

/// Generates the install script and the toolkit archive for one project.
#[derive(Debug)]
pub struct Installer<'a> {
    /// The project that the target machines build and test.
    pub(super) project: &'a Project,
    /// The settings of the course.
    pub(super) settings: &'a Settings,
    /// The course's hidden tests, which must not be copied into a CI workflow.
    pub hidden_tests: HiddenTests,
    /// The argument for `grader/build/all.sh`, which selects the parts of the toolkit that are
    /// built.
    pub(super) build_target: &'static str,
    /// The cached toolkit archive. Packing the archive takes about a second.
    pub(super) archive: OnceCell<Vec<u8>>,
}

impl<'a> Installer<'a> {
    /// Creates the installer for `project`.
    ///
    /// # Errors
    /// Returns an error if a download URL in the settings refers to a release archive for another
    /// version or another CPU architecture.
    pub fn new(project: &'a Project, settings: &'a Settings) -> Result<Self> {
        settings.download.check().map_err(Stop::usage)?;
        // Build all parts only if the course needs a custom judge, for example because it has its
        // own labs. Otherwise the standard judge is enough.
        let part = match project.kind {
            ProjectKind::GoCourse => "command",
            _ if settings.build.needs_custom_judge() => "all",
            ProjectKind::Servers(..) => "nothing",
            ProjectKind::Rust(_) => "node",
        };
        Ok(Self {
            project,
            settings,
            hidden_tests: HiddenTests::default(),
            build_target: part,
            archive: OnceCell::new(),
        })
    }

    /// Returns an installer that builds all parts of the toolkit, for machines that may need any of
    /// them.
    pub(super) fn with_all_targets(self) -> Self {
        Self { build_target: "all", ..self }
    }

    fn downloads(&self) -> &DownloadSettings {
        &self.settings.download
    }

    /// Returns whether the toolkit archive includes the running executable. The executable is
    /// omitted if it is not portable, or if it can be downloaded for this CPU architecture.
    fn includes_executable(&self) -> bool {
        bundle::is_portable() && !self.downloads().has_archive(std::env::consts::ARCH)
    }

    /// Returns the CPU architectures for which the install script provides a prebuilt `grader`.
    pub fn prebuilt_architectures(&self) -> Vec<&'static str> {
        let host_arch = self.includes_executable().then_some(std::env::consts::ARCH);
        self.downloads().archives().map(|(processor, _)| processor).chain(host_arch).collect()
    }

    /// Returns whether Rust must be installed on every target machine. If not, the script installs
    /// Rust only on machines that have to compile the grader.
    fn needs_rust(&self) -> bool {
        match self.build_target {
            "command" => false,
            "nothing" => self.includes_executable() && !packaged::has_packaged_judge(),
            _ => true,
        }
    }

    /// Returns the template variables that the CI, autograder and dev container templates share.
    pub(super) fn template_values(&self) -> Value {
        let rust = packaged::rust_version_to_install();
        let image = if self.needs_rust() || self.prebuilt_architectures().is_empty() {
            format!("rust:{rust}-slim")
        } else {
            "debian:13-slim".to_owned()
        };
        context! {
            image,
            rust_version => rust,
            in_rust => self.project.is_in_rust(),
            go_tests => self.project.kind == ProjectKind::GoCourse,
        }
    }

    /// Returns the toolkit archive as a file at `path`. All copies have the same bytes, so git
    /// stores the archive only once.
    pub(super) fn archive(&self, path: &str) -> File {
        let pack = || {
            if self.includes_executable() {
                bundle::archive_with_executable()
            } else {
                bundle::source_archive()
            }
        };
        File::new(path, self.archive.get_or_init(pack).clone())
    }

    /// Returns the install script as a file at `path`. `overrides` sets these template variables:
    ///
    /// - `archive` (required): the file name of the toolkit archive.
    /// - `optimized`: whether to make an optimized build.
    /// - `copy`: the checksum of a copy of the archive in the student's repository.
    pub(super) fn script(&self, path: &str, overrides: Value) -> File {
        let downloads = self.downloads().archives().map(|(processor, download)| {
            context! {
                processor,
                url => replay::line([&download.url]),
                sha256 => &*download.sha256,
            }
        });
        let language = self.project.language();
        let debian = language.and_then(|language| language.debian.as_ref());
        let needs_go = self.project.kind == ProjectKind::GoCourse
            || language.is_some_and(|language| language.name == "go");
        let defaults = context! {
            functions => include_str!("../../../build/install-functions.sh"),
            version => cli::version(),
            downloads => downloads.collect::<Vec<_>>(),
            part => self.build_target,
            rust => self.needs_rust(),
            debian => debian.map(|debian| context! {
                program => debian.program, oldest => debian.min_version, packages => debian.packages
            }),
            go => needs_go.then_some(grader_go::build::install::VERSION),
            optimized => false,
            copy => false,
            ..self.template_values()
        };
        let script = include_str!("../../../templates/ci/install.sh");
        File::new_executable(
            path,
            render(script, minijinja::value::merge_maps([defaults, overrides])),
        )
    }
}
