//! The labs, ours and a course's own, as their `lab.toml` describes them.

pub mod course;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::str::FromStr;
use std::sync::{LazyLock, OnceLock};

use anyhow::{Context, anyhow, ensure};
use protocol::{Catalogue, SuiteInfo, SuiteKind};
use scenario::{CommonFault, OptionalFault, Scenario};
use serde::Deserialize;
use toml::Table;

use self::course::Crate;
use crate::exit::{Result, Stop};
use crate::files::line_at;
use crate::suggest::hint;

/// The kind of Raft's contract, which servers in other languages implement.
pub const RAFT: &str = "raft";
/// The kinds of our contracts that servers in other languages can implement.
pub(crate) const IN_ANY_LANGUAGE: [&str; 3] = [RAFT, "raft-snapshots", "kv"];
/// The kind of the contract that opens a Raft to tests of single rules.
pub const RAFT_INTERNALS: &str = "raft-internals";

/// The file that describes a lab.
pub const FILE: &str = "lab.toml";

/// A lab. The comments of its keys are the table in `docs/settings.md`.
#[derive(Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct Lab {
    /// Name of the lab and of the starter's module: a to z, digits and hyphens.
    #[serde(deserialize_with = "name")]
    pub name: Name,
    /// One line about the lab, for the starter's README.
    pub title: String,
    /// The `KIND` of each contract that a solution implements. Scenarios run against the first.
    pub contracts: Vec<String>,
    /// Contracts that a solution may leave out. `grader class DIR LAB` skips their suites unless
    /// you name them, too.
    #[serde(default)]
    pub optional: Vec<String>,
    /// Cluster sizes that `grader explore` tries: `[3, 5]`. Your `LAB` then needs an `explorer`.
    #[serde(default)]
    pub(crate) explore_servers: Vec<usize>,
    /// Numbers of clients that it tries: `[2, 4]`.
    #[serde(default)]
    pub(crate) explore_clients: Vec<usize>,
    /// More faults that it injects: `hold`, `duplicate`, `link`, `pause`, `clock`.
    #[serde(default, deserialize_with = "faults")]
    pub(crate) explore_faults: Vec<OptionalFault>,
    /// Faults that it leaves out: `crash`, `partition`, `loss`, `delay`.
    #[serde(default, deserialize_with = "faults")]
    pub(crate) explore_without: Vec<CommonFault>,
    /// Roles and groups that scenarios may name: `["backup"]`.
    #[serde(default, deserialize_with = "roles")]
    pub(crate) explore_roles: Vec<Name>,
    /// A contract. Solutions that implement it are explored with snapshots, too.
    pub(crate) explore_snapshots: Option<String>,
    /// The table `[starter]`, which describes what `grader new` writes.
    pub starter: Starter,
    /// The lab's folder, if it is a course's own.
    #[serde(skip)]
    pub folder: Option<PathBuf>,
    /// The API and suite crates of a course's own lab.
    #[serde(skip)]
    pub crates: Vec<Crate>,
}

/// Serde would borrow a plain `&str` from the file.
type Name = &'static str;

fn name<'a, D: serde::Deserializer<'a>>(from: D) -> Result<Name, D::Error> {
    let name = String::deserialize(from)?;
    let wrong = || serde::de::Error::custom("a lab's name has only a to z, digits and hyphens");
    is_name(&name).then(|| &*name.leak()).ok_or_else(wrong)
}

fn roles<'a, D: serde::Deserializer<'a>>(from: D) -> Result<Vec<Name>, D::Error> {
    let names = Vec::<String>::deserialize(from)?;
    if let Some(name) = names.iter().find(|name| !scenario::text::is_role(name)) {
        return Err(serde::de::Error::custom(format!(
            "`{}` cannot be a role; take a word of a to z, digits and hyphens that scenarios do \
             not use already",
            name.escape_debug()
        )));
    }
    Ok(names.into_iter().map(|name| &*name.leak()).collect())
}

/// Refuses a scenario that names a role which no lab has.
pub fn check_roles(scenario: &Scenario) -> Result<()> {
    let roles: Vec<_> = Labs::all().each().flat_map(|lab| lab.explore_roles.clone()).collect();
    let remedy = Labs::of_course().map_or("", |_| "; or add it to `explore-roles` in lab.toml");
    scenario.check_roles(&roles).map_err(|why| Stop::usage(format!("{why}{remedy}")))
}

fn faults<'a, D: serde::Deserializer<'a>, F: FromStr<Err = String>>(
    from: D,
) -> Result<Vec<F>, D::Error> {
    let names = Vec::<String>::deserialize(from)?;
    names.iter().map(|name| name.parse().map_err(serde::de::Error::custom)).collect()
}

/// Whether `text` can be the name of a lab, a suite or a test.
pub fn is_name(text: &str) -> bool {
    let is_plain = |it: char| it.is_ascii_lowercase() || it.is_ascii_digit() || it == '-';
    !text.is_empty() && text.chars().all(is_plain)
}

/// The starter package of a lab.
#[derive(Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct Starter {
    /// One of our labs whose starter is included: `"raft"`. Files in `starter/raft/` are added to
    /// its module.
    pub builds_on: Option<String>,
    /// The suites, in the order in which students work on them.
    pub suites: Vec<String>,
    /// Suites that a server in another language cannot pass.
    #[serde(default)]
    pub only_in_rust: Vec<String>,
    /// The calls on `Submission` in the starter's `lib.rs`:
    /// `[".implement::<my_api::Mine, _>(mine::Server::new)"]`.
    pub calls: Vec<String>,
    /// The starter's dependencies: the lab's API, the toolkit's crates, `csv`, `postcard`, `rand`,
    /// `serde`, `tempfile` or `tracing`.
    pub crates: Vec<String>,
    /// The lab's section of the package's README.
    #[serde(skip)]
    pub readme: String,
    /// The lab's files: the name within its module, and the text.
    #[serde(skip)]
    pub files: Vec<(String, String)>,
}

impl Lab {
    /// The lab with these files, each with its path in the lab's folder.
    fn of(files: &[(impl AsRef<str>, impl AsRef<str>)]) -> anyhow::Result<Self> {
        let files = || files.iter().map(|(path, text)| (path.as_ref(), text.as_ref()));
        let (_, text) = files().find(|(path, _)| *path == FILE).context("there is none")?;
        let text = text.trim_start_matches('\u{feff}');
        let mut lab: Self = toml::from_str(text).map_err(|why| {
            let line = line_at(text, why.span().map_or(0, |span| span.start));
            anyhow!("line {line}: {}", why.message())
        })?;
        ensure!(!lab.contracts.is_empty(), "`contracts` is empty; name the kind of its contract");
        let is_size = |servers| (1..=scenario::MAX_SERVERS).contains(servers);
        let most = scenario::MAX_SERVERS;
        ensure!(lab.explore_servers.iter().all(is_size), "a cluster has 1 to {most} servers");
        let most = scenario::MAX_CLIENTS;
        let is_size = |clients| (1..=most).contains(clients);
        ensure!(lab.explore_clients.iter().all(is_size), "a cluster has 1 to {most} clients");
        for (path, text) in files() {
            match path.strip_prefix("starter/") {
                Some("README.md") => text.clone_into(&mut lab.starter.readme),
                Some(name) => lab.starter.files.push((name.to_owned(), text.to_owned())),
                None => {}
            }
        }
        Ok(lab)
    }

    /// The course's lab in `folder`.
    fn read(folder: &Path) -> anyhow::Result<Self> {
        let lab = Self::of(&course::files(folder)?)?;
        let crates = course::crates(folder)?;
        let is_known = |name: &&String| {
            LIBRARIES.iter().any(|(known, _)| known == name)
                || toolkit_folder(name).is_some()
                || crates.iter().any(|own| own.name == **name)
        };
        if let Some(unknown) = lab.starter.crates.iter().find(|name| !is_known(name)) {
            let known = LIBRARIES.map(|(name, _)| name).join(", ");
            anyhow::bail!(
                "`crates` has `{unknown}`; name its API, the toolkit's crates or {known}"
            );
        }
        if let Some(base) = &lab.starter.builds_on {
            let is_ours = built_in().iter().any(|lab| lab.name == base);
            ensure!(is_ours, "`builds-on` has `{base}`; name a lab of the toolkit, such as raft");
        }
        Ok(Self { folder: Some(folder.to_owned()), crates, ..lab })
    }

    /// The name of its module in a package.
    pub fn module(&self) -> String {
        self.name.replace('-', "_")
    }

    /// The files of its starter, each with its path in a package.
    pub fn starter_files(&self) -> impl Iterator<Item = (String, &str)> {
        self.starter.files.iter().map(|(name, text)| {
            let folder = name.split_once('/').map(|(folder, _)| folder);
            let joins_base = folder.is_some() && folder == self.starter.builds_on.as_deref();
            let module = if joins_base { String::new() } else { self.module() + "/" };
            (format!("src/{module}{name}"), text.as_str())
        })
    }

    /// The kinds of its contracts that servers in other languages can implement.
    pub fn kinds_in_any_language(&self) -> impl Iterator<Item = &str> {
        let kinds = self.contracts.iter().map(String::as_str);
        kinds.filter(|kind| self.folder.is_some() || IN_ANY_LANGUAGE.contains(kind))
    }

    /// Whether scenarios can be played to it.
    pub fn is_explorable(&self) -> bool {
        !self.explore_servers.is_empty()
    }

    /// Whether the submission of `catalogue` implements any of its contracts.
    pub fn is_implemented(&self, catalogue: &Catalogue) -> bool {
        catalogue.suites.iter().any(|suite| self.has(suite) && suite.implemented)
    }

    /// Whether the suite runs solutions of it.
    pub fn has(&self, suite: &SuiteInfo) -> bool {
        suite.kind == SuiteKind::Runs && self.contracts.iter().any(|kind| suite.tests_kind(kind))
    }
}

/// The files of each of our labs; `build.rs` lists them.
const BUILT_IN: &[&[(&str, &str)]] = include!(concat!(env!("OUT_DIR"), "/labs.rs"));

fn built_in() -> Vec<Lab> {
    BUILT_IN.iter().map(|files| Lab::of(files).expect("a tested lab")).collect()
}

/// Our labs and then the course's, once the settings are read.
static WITH_COURSE: OnceLock<Vec<Lab>> = OnceLock::new();

/// Makes the labs in these folders known. A crate that only adds tests is no lab.
pub(crate) fn register(folders: &[PathBuf]) -> Result<()> {
    let mut all = built_in();
    for folder in folders.iter().filter(|folder| folder.join(FILE).is_file()) {
        let wrong = |why: String| Stop::usage(format!("{}: {why}", folder.join(FILE).display()));
        let lab = Lab::read(folder).map_err(|why| wrong(format!("{why:#}")))?;
        let clashes = |other: &&Lab| {
            other.name == lab.name || other.contracts.iter().any(|it| lab.contracts.contains(it))
        };
        if let Some(other) = all.iter().find(clashes) {
            let name = other.name;
            return Err(wrong(format!("the lab `{name}` has that name or contract; take another")));
        }
        all.push(lab);
    }
    let _ = WITH_COURSE.set(all);
    Ok(())
}

/// The word for all of our labs at once.
const ALL: &str = "all";

/// The folder of the toolkit's crate `name`.
fn toolkit_folder(name: &str) -> Option<&'static str> {
    static WORKSPACE: LazyLock<Table> = LazyLock::new(|| {
        include_str!("../../../../Cargo.toml").parse().expect("cargo has read it")
    });
    WORKSPACE["workspace"]["dependencies"].get(name)?.get("path")?.as_str()
}

/// The toolkit's crate `name`, as a dependency in a submission's `Cargo.toml`.
pub fn toolkit_crate(name: &str) -> String {
    // The only other one is the API of a course's lab, which a package has a copy of.
    let path = toolkit_folder(name).map_or("api".into(), |folder| format!("toolkit/{folder}"));
    format!(r#"{{ path = "{path}" }}"#)
}

/// Other people's crates that a submission depends on, each as its line in `Cargo.toml`.
const LIBRARIES: [(&str, &str); 6] = [
    ("csv", r#""1.4""#),
    ("postcard", r#"{ version = "1.1", default-features = false, features = ["use-std"] }"#),
    ("rand", r#"{ version = "0.10.4", default-features = false, features = ["std"] }"#),
    ("serde", r#"{ version = "1.0", features = ["derive", "rc"] }"#),
    ("tempfile", r#""3.27""#),
    ("tracing", r#"{ version = "0.1.44", default-features = false, features = ["std"] }"#),
];

/// One lab, or several.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Labs(&'static [Lab]);

impl Labs {
    /// Ours and the course's.
    pub fn all() -> Self {
        static OURS: LazyLock<Vec<Lab>> = LazyLock::new(built_in);
        Self(WITH_COURSE.get().unwrap_or_else(|| &OURS))
    }

    /// Ours.
    pub fn built_in() -> Self {
        Self(&Self::all().0[..BUILT_IN.len()])
    }

    /// The course's own; none where it has none.
    pub fn of_course() -> Option<Self> {
        Some(Self(&Self::all().0[BUILT_IN.len()..])).filter(|labs| !labs.0.is_empty())
    }

    /// The lab that is explored unless another is named: the course's last that can be, or Raft.
    pub fn explored() -> &'static Lab {
        let is_default = |lab: &&Lab| lab.folder.is_some() || lab.name == RAFT;
        Self::explorable().filter(is_default).last().expect("Raft can be")
    }

    /// The labs that can be explored.
    pub fn explorable() -> impl Iterator<Item = &'static Lab> + Clone {
        Self::all().each().filter(|lab| lab.is_explorable())
    }

    /// The lab of this name, if it can be explored.
    pub(crate) fn to_explore(text: &str) -> Result<&'static Lab> {
        Self::explorable().find(|lab| lab.name == text).ok_or_else(|| {
            let names: Vec<&str> = Self::explorable().map(|lab| lab.name).collect();
            let (meant, names) = (hint(text, names.iter().copied()), names.join(", "));
            let text = text.escape_debug();
            Stop::usage(format!("no lab `{text}` can be explored{meant}; name one of {names}"))
        })
    }

    /// The lab of this name, or all of ours.
    pub fn named(text: &str) -> Result<Self> {
        if text == ALL {
            return Ok(Self::built_in());
        }
        Self::singly().find(|lab| lab.name() == text).ok_or_else(|| {
            let names: Vec<&str> = Self::singly().map(Self::name).chain([ALL]).collect();
            let (meant, names) = (hint(text, names.iter().copied()), names.join(", "));
            let text = text.escape_debug();
            Stop::usage(format!("no lab is named `{text}`{meant}; the lab is one of {names}"))
        })
    }

    /// Each lab by itself.
    pub fn singly() -> impl DoubleEndedIterator<Item = Self> {
        Self::all().0.chunks(1).map(Self)
    }

    /// Each of them.
    pub fn each(self) -> impl Iterator<Item = &'static Lab> + Clone {
        self.0.iter()
    }

    /// The labs whose starters a package gets: each of them, after the one that it builds on.
    pub fn with_bases(self) -> impl Iterator<Item = &'static Lab> + Clone {
        let is_base = move |base: &Lab| {
            self.each().any(|lab| lab.starter.builds_on.as_deref() == Some(base.name))
        };
        Self::all()
            .each()
            .filter(move |lab| self.each().any(|own| own.name == lab.name) || is_base(lab))
    }

    /// The name of the lab, or of all labs together.
    pub fn name(self) -> &'static str {
        match self.0 {
            [lab] => lab.name,
            _ => ALL,
        }
    }

    /// The title of the lab, or of all labs together.
    pub fn title(self) -> &'static str {
        match self.0 {
            [lab] => &lab.title,
            _ => "All labs: Raft, key/value, weather, a bank, MapReduce",
        }
    }

    /// The lines of a package's `[dependencies]`: the toolkit's crates, then the others.
    pub fn dependencies(self) -> Vec<String> {
        let mut names: BTreeSet<&str> =
            self.with_bases().flat_map(|lab| &lab.starter.crates).map(String::as_str).collect();
        let libraries = LIBRARIES.iter().filter(|(name, _)| names.remove(name));
        let libraries: Vec<_> = libraries.map(|(name, line)| format!("{name} = {line}")).collect();
        let has_mapreduce = self.with_bases().any(|lab| lab.name == "mapreduce");
        let ours = names.into_iter().map(|name| {
            let line = format!("{name} = {}", toolkit_crate(name));
            if name == "contracts" && !has_mapreduce {
                return line.replace(" }", ", default-features = false }");
            }
            line
        });
        ours.chain(libraries).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_submission_uses_the_versions_of_the_toolkit() {
        let workspace: Table = include_str!("../../../../Cargo.toml").parse().expect("a manifest");
        for (name, line) in LIBRARIES {
            let written: Table = format!("{name} = {line}").parse().expect("a dependency");
            assert_eq!(written[name], workspace["workspace"]["dependencies"][name], "{name}");
        }
    }

    #[test]
    fn the_manual_has_every_key() {
        let page = include_str!("../../../../docs/settings.md");
        let (_, page) = page.split_once("## `lab.toml`").expect("a section");
        for table in ["", "starter."] {
            let error = toml::from_str::<Lab>(&format!("{table}unknown = 1")).expect_err("no key");
            let (_, keys) = error.message().split_once("expected one of ").expect("all keys");
            for key in keys.split(", ") {
                assert!(page.contains(&format!("| `{table}{} |", &key[1..])), "{key}");
            }
        }
    }

    #[test]
    fn the_toolkits_crates_come_first() {
        let expected = [
            r#"contracts = { path = "toolkit/engine/contracts", default-features = false }"#,
            r#"labrt = { path = "toolkit/engine/labrt" }"#,
            r#"tracing = { version = "0.1.44", default-features = false, features = ["std"] }"#,
        ];
        assert_eq!(Labs::named("bank").expect("a lab").dependencies(), expected);
    }

    #[test]
    fn a_lab_has_a_name_and_all_of_them_have_one() {
        assert_eq!(Labs::named("bank").expect("a lab").name(), "bank");
        assert_eq!(Labs::named("all").expect("labs").each().count(), 5);
        let wrong = Labs::named("rafd").expect_err("no lab").message;
        assert_eq!(
            wrong,
            "no lab is named `rafd` (did you mean `raft`?); the lab is one of raft, kv, \
             weather, bank, mapreduce, all"
        );
    }
}
