//! A package or a Go course's folder, as far as the files for other machines depend on it.

use std::path::Path;

use confine::walk;

use crate::exit::{Result, Stop};
use crate::files::{self, Links, SETTINGS_CAP};
use crate::lab::{Lab, Labs};
use crate::language::{self, Language};
use crate::machine::tools::Tool;
use crate::package::Package;
use crate::plan::command::Servers;
use crate::plan::submission::GoPackage;

/// The package or the course's folder that students work in.
#[derive(Debug)]
pub struct Project {
    /// Name of the package or its folder.
    pub name: String,
    /// How it is built and tested.
    pub kind: Kind,
}

/// How a project is built and tested.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// A package in Rust.
    Rust(Labs),
    /// Servers with a `node.toml`. `None` stands for a language without a starter.
    Servers(Labs, Option<&'static Language>),
    /// A course in Go, with tests of its own.
    GoCourse,
}

impl Project {
    /// The project in `folder`. Unless `labs` are given, its files say which it has.
    pub fn read(folder: &Path, labs: Option<Labs>) -> Result<Self> {
        let shown = folder.display();
        let top = folder.canonicalize().ok().filter(|it| it.is_dir()).ok_or_else(|| {
            Stop::usage(format!("there is no folder {shown}; `grader new` creates a package"))
        })?;
        let mut name = top.file_name().unwrap_or_default().to_string_lossy().into_owned();
        let labs_with = |has: &dyn Fn(&Lab) -> bool| {
            let unknown = format!("which lab is in {shown}? name it, as in --lab raft");
            labs.or_else(|| smallest_with(has)).ok_or_else(|| Stop::usage(unknown))
        };
        let kind = if let Some(servers) = Servers::own(&top) {
            let servers = servers.map_err(Stop::usage)?;
            let has = |lab: &Lab| lab.contracts.iter().any(|it| servers.implements.contains(it));
            Kind::Servers(labs_with(&has)?, language_of(&servers))
        } else if top.join("Cargo.toml").exists() {
            name = Package::read(&top).map_err(Stop::usage)?.name;
            let root = files::text(&top.join("src/lib.rs"), SETTINGS_CAP, Links::Followed);
            let root = root.unwrap_or_default();
            Kind::Rust(labs_with(&|lab| is_in_crate(lab, &root))?)
        } else if GoPackage::find(&top).is_some() {
            if labs.is_some() {
                let why = "is a course in Go, whose own tests say what is run; leave out --lab";
                return Err(Stop::usage(format!("{shown} {why}")));
            }
            Kind::GoCourse
        } else {
            return Err(Stop::usage(format!(
                "{shown} has no Cargo.toml, no node.toml and no tests in Go; name the folder of a \
                 package or of a course in Go"
            )));
        };
        Ok(Self { name, kind })
    }

    /// The project's labs; a course in Go has none of ours.
    pub fn labs(&self) -> Option<Labs> {
        match self.kind {
            Kind::Rust(labs) | Kind::Servers(labs, _) => Some(labs),
            Kind::GoCourse => None,
        }
    }

    /// The language of its servers, if we have a starter in it.
    pub(super) fn language(&self) -> Option<&'static Language> {
        if let Kind::Servers(_, language) = self.kind { language } else { None }
    }

    /// Whether it is a package in Rust.
    pub(super) fn is_in_rust(&self) -> bool {
        matches!(self.kind, Kind::Rust(_))
    }

    /// The suites that it can pass, in the order in which one works on them.
    pub(super) fn suites(&self) -> Vec<&'static str> {
        let Some(labs) = self.labs() else { return Vec::new() };
        let is_rust = self.is_in_rust();
        // In another language, a course's lab comes without the starter that it builds on.
        let has_bases = is_rust || labs.each().all(|lab| lab.folder.is_none());
        let labs = labs.with_bases().filter(|lab| has_bases || lab.folder.is_some());
        let suites = labs.flat_map(|Lab { starter, .. }| {
            starter.suites.iter().filter(move |id| is_rust || !starter.only_in_rust.contains(id))
        });
        suites.map(String::as_str).collect()
    }
}

/// The smallest starter with all labs that a project `has`.
fn smallest_with(has: &dyn Fn(&Lab) -> bool) -> Option<Labs> {
    let found: Vec<&str> = Labs::all().each().filter(|lab| has(lab)).map(|lab| lab.name).collect();
    let has_all =
        |labs: &Labs| found.iter().all(|name| labs.with_bases().any(|lab| lab.name == *name));
    Labs::singly().chain([Labs::built_in()]).find(has_all).filter(|_| !found.is_empty())
}

/// Whether the `root` of a crate hands in `lab`. Students rename modules, but not our methods.
/// The labs of a course share one method, so their module's name counts.
fn is_in_crate(lab: &Lab, root: &str) -> bool {
    let code = root.lines().map(|line| line.split("//").next().unwrap_or_default());
    let code: String = code.flat_map(str::split_whitespace).collect();
    let method = lab.starter.calls.first().and_then(|call| call.split([':', '(']).next());
    match method.filter(|_| lab.folder.is_none()) {
        Some(method) => [':', '('].iter().any(|next| code.contains(&format!("{method}{next}"))),
        None => code.contains(&format!("{}::", lab.module())),
    }
}

/// The language that the commands of `servers` start, or else that of the files beside them.
fn language_of(servers: &Servers) -> Option<&'static Language> {
    let started = servers.commands().find_map(|command| Tool::started_by(command)?.language);
    let has_source =
        |it: &Language| walk::entries(&servers.folder).any(|entry| it.is_source(&entry.path));
    language::all().iter().find(|it| started.map_or_else(|| has_source(it), |name| it.name == name))
}
