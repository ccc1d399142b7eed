//! The script with which a dev container, a CI job or an autograder gets the grader and the
//! lab's language. It lies beside an archive of the toolkit.

use std::cell::OnceCell;

use minijinja::{Value, context};
use reports::replay;

use super::bundle;
use super::draft::File;
use super::hidden::Hidden;
use super::project::{Kind, Project};
use super::template::render;
use crate::build::packaged;
use crate::cli;
use crate::exit::{Result, Stop};
use crate::settings::{DownloadSettings, Settings};

/// Writes the script and the archive for one project.
#[derive(Debug)]
pub struct Installer<'a> {
    /// The project that the machines build and test.
    pub(super) project: &'a Project,
    /// The course's settings.
    pub(super) settings: &'a Settings,
    /// The parts of the course that a workflow does not get.
    pub hidden: Hidden,
    /// The argument of `grader/build/all.sh`.
    pub(super) part: &'static str,
    /// The archive, which takes a second to pack.
    pub(super) archive: OnceCell<Vec<u8>>,
}

impl<'a> Installer<'a> {
    /// The installer for `project`.
    ///
    /// # Errors
    /// When an address in the settings names a release archive that cannot be the right one.
    pub fn new(project: &'a Project, settings: &'a Settings) -> Result<Self> {
        settings.download.check().map_err(Stop::usage)?;
        // Only a course's own crates need more than the packaged judge.
        let part = match project.kind {
            Kind::GoCourse => "command",
            _ if settings.build.changes_judge() => "all",
            Kind::Servers(..) => "nothing",
            Kind::Rust(_) => "node",
        };
        Ok(Self { project, settings, hidden: Hidden::default(), part, archive: OnceCell::new() })
    }

    /// Turns this into an installer for machines that may have to build anything.
    pub(super) fn for_all(self) -> Self {
        Self { part: "all", ..self }
    }

    fn downloads(&self) -> &DownloadSettings {
        &self.settings.download
    }

    /// Whether the archive has this command. It has not where the command can be downloaded.
    fn carries_command(&self) -> bool {
        bundle::is_portable() && !self.downloads().has(std::env::consts::ARCH)
    }

    /// The processors that get a prebuilt `grader`.
    pub fn processors(&self) -> Vec<&'static str> {
        let own = self.carries_command().then_some(std::env::consts::ARCH);
        self.downloads().each().map(|(processor, _)| processor).chain(own).collect()
    }

    /// Whether every machine needs Rust. The others get it only if they compile the grader.
    fn needs_rust(&self) -> bool {
        match self.part {
            "command" => false,
            "nothing" => self.carries_command() && !packaged::is_present(),
            _ => true,
        }
    }

    /// The values that all templates for other machines name.
    pub(super) fn values(&self) -> Value {
        let rust = packaged::rust_for_machines();
        let image = if self.needs_rust() || self.processors().is_empty() {
            format!("rust:{rust}-slim")
        } else {
            "debian:13-slim".to_owned()
        };
        context! {
            image,
            rust_version => rust,
            in_rust => self.project.is_in_rust(),
            go_tests => self.project.kind == Kind::GoCourse,
        }
    }

    /// The archive at `path`. It has the same bytes everywhere, so git stores it once.
    pub(super) fn archive(&self, path: &str) -> File {
        let pack =
            || if self.carries_command() { bundle::with_command() } else { bundle::sources() };
        File::new(path, self.archive.get_or_init(pack).clone())
    }

    /// The script at `path`. `more` names its `archive`, and may ask for an `optimized` build, or
    /// give the checksum of a `copy` of the archive in the student's repository.
    pub(super) fn script(&self, path: &str, more: Value) -> File {
        let downloads = self.downloads().each().map(|(processor, it)| {
            context! { processor, url => replay::line([&it.url]), sha256 => &*it.sha256 }
        });
        let language = self.project.language();
        let debian = language.and_then(|language| language.debian.as_ref());
        let needs_go =
            self.project.kind == Kind::GoCourse || language.is_some_and(|it| it.name == "go");
        let usual = context! {
            version => cli::version(),
            downloads => downloads.collect::<Vec<_>>(),
            part => self.part,
            rust => self.needs_rust(),
            debian => debian.map(|it| context! {
                program => it.program, oldest => it.oldest, packages => it.packages
            }),
            go => needs_go.then_some(go_labs::build::install::VERSION),
            optimized => false,
            copy => false,
            ..self.values()
        };
        let script = include_str!("../../../templates/ci/install.sh");
        File::program(path, render(script, minijinja::value::merge_maps([usual, more])))
    }
}
