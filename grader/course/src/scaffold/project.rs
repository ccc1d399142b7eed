//! Describes a package or the folder of a Go course, with the properties that the generated CI and
//! dev container files depend on.

use std::path::Path;

use confine::walk;

use crate::exit::{Result, Stop};
use crate::files::{self, Links, SETTINGS_CAP};
use crate::lab::{Lab, Labs};
use crate::language::{self, Language};
use crate::machine::tools::Tool;
use crate::package::Package;
use crate::plan::command::ServerSpec;
use crate::plan::submission::GoPackage;

/// The package, or the folder of a Go course, that students work in.
#[derive(Debug)]
pub struct Project {
    /// Name of the package, or name of its folder if it has no `Cargo.toml`.
    pub name: String,
    /// The kind of project, which determines how it is built and tested.
    pub kind: ProjectKind,
}

/// The kind of a project, which determines how it is built and tested.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProjectKind {
    /// A Rust package that implements the given labs.
    Rust(Labs),
    /// Servers that are started as specified in a `node.toml`. The language is `None` if the
    /// toolkit has no starter for it.
    Servers(Labs, Option<&'static Language>),
    /// A Go course that has its own tests.
    GoCourse,
}

impl Project {
    /// Reads the project in `folder`. If `labs` is `None`, the labs are detected from the project's
    /// files.
    pub fn read(folder: &Path, labs: Option<Labs>) -> Result<Self> {
        let display_path = folder.display();
        let top = folder.canonicalize().ok().filter(|path| path.is_dir()).ok_or_else(|| {
            Stop::usage(format!(
                "there is no folder `{display_path}`. To create a new package, run `grader new`"
            ))
        })?;
        let mut name = top.file_name().unwrap_or_default().to_string_lossy().into_owned();
        let labs_with = |implements_lab: &dyn Fn(&Lab) -> bool| {
            let unknown = format!(
                "cannot detect which lab the package in `{display_path}` implements. Specify the \
                 lab with `--lab`, for example `--lab raft`"
            );
            labs.or_else(|| smallest_starter_with(implements_lab))
                .ok_or_else(|| Stop::usage(unknown))
        };
        let kind = if let Some(servers) = ServerSpec::from_manifest(&top) {
            let servers = servers.map_err(Stop::usage)?;
            let implements_lab = |lab: &Lab| {
                lab.contracts.iter().any(|contract| servers.implements.contains(contract))
            };
            ProjectKind::Servers(labs_with(&implements_lab)?, detect_language(&servers))
        } else if top.join("Cargo.toml").exists() {
            name = Package::read(&top).map_err(Stop::usage)?.name;
            let root = files::text(&top.join("src/lib.rs"), SETTINGS_CAP, Links::Followed);
            let root = root.unwrap_or_default();
            ProjectKind::Rust(labs_with(&|lab| is_implemented_in_crate(lab, &root))?)
        } else if GoPackage::find(&top).is_some() {
            if labs.is_some() {
                return Err(Stop::usage(format!(
                    "cannot use `--lab`, because `{display_path}` contains a Go course, which \
                     always runs its own tests. Remove `--lab`"
                )));
            }
            ProjectKind::GoCourse
        } else {
            return Err(Stop::usage(format!(
                "the folder `{display_path}` contains no Cargo.toml, no node.toml and no Go tests. \
                 Specify the folder of a package or of a Go course"
            )));
        };
        Ok(Self { name, kind })
    }

    /// Returns the project's labs, or `None` for a Go course, which uses none of the toolkit's
    /// labs.
    pub(crate) fn labs(&self) -> Option<Labs> {
        match self.kind {
            ProjectKind::Rust(labs) | ProjectKind::Servers(labs, _) => Some(labs),
            ProjectKind::GoCourse => None,
        }
    }

    /// Returns the language of the project's servers, if the toolkit has a starter for that
    /// language.
    pub fn language(&self) -> Option<&'static Language> {
        if let ProjectKind::Servers(_, language) = self.kind { language } else { None }
    }

    /// Returns whether the project is a Rust package.
    pub(super) fn is_in_rust(&self) -> bool {
        matches!(self.kind, ProjectKind::Rust(_))
    }

    /// Returns the suites that the project can pass, in the order in which students work on them.
    pub(super) fn suites(&self) -> Vec<&'static str> {
        let Some(labs) = self.labs() else { return Vec::new() };
        let is_rust = self.is_in_rust();
        // A course's own lab can build on other labs (its bases). Skip the suites of those bases if
        // the project is not in Rust, because the starter then does not include the bases.
        let has_bases = is_rust || labs.iter().all(|lab| lab.folder.is_none());
        let labs = labs.with_bases().filter(|lab| has_bases || lab.folder.is_some());
        let suites = labs.flat_map(|Lab { starter, .. }| {
            starter.suites.iter().filter(move |id| is_rust || !starter.only_in_rust.contains(id))
        });
        suites.map(String::as_str).collect()
    }
}

/// Returns the labs of the smallest starter that includes every lab for which `implements_lab` is
/// `true`. Returns `None` if there is no such lab or no such starter.
fn smallest_starter_with(implements_lab: &dyn Fn(&Lab) -> bool) -> Option<Labs> {
    let found: Vec<&str> =
        Labs::all().iter().filter(|lab| implements_lab(lab)).map(|lab| lab.name).collect();
    let has_all =
        |labs: &Labs| found.iter().all(|name| labs.with_bases().any(|lab| lab.name == *name));
    Labs::single_labs().chain([Labs::built_in()]).find(has_all).filter(|_| !found.is_empty())
}

/// Returns whether a crate implements `lab`. `root` is the text of the crate's `lib.rs`.
///
/// A built-in lab is detected by the method that registers it, because students may rename modules.
/// A course-defined lab is detected by its module name, because all such labs are registered with
/// the same method.
fn is_implemented_in_crate(lab: &Lab, root: &str) -> bool {
    let code = root.lines().map(|line| line.split("//").next().unwrap_or_default());
    let code: String = code.flat_map(str::split_whitespace).collect();
    let method = lab.starter.calls.first().and_then(|call| call.split([':', '(']).next());
    match method.filter(|_| lab.folder.is_none()) {
        Some(method) => [':', '('].iter().any(|next| code.contains(&format!("{method}{next}"))),
        None => code.contains(&format!("{}::", lab.module_name())),
    }
}

/// Returns the language of the tool that the commands of `servers` start. If no tool is recognized,
/// detects the language from the files in the servers' folder.
fn detect_language(servers: &ServerSpec) -> Option<&'static Language> {
    let tool_language = servers.commands().find_map(|command| Tool::started_by(command)?.language);
    let has_source =
        |lang: &Language| walk::entries(&servers.folder).any(|entry| lang.is_source(&entry.path));
    language::all()
        .iter()
        .find(|lang| tool_language.map_or_else(|| has_source(lang), |name| lang.name == name))
}
