//! Loads the descriptions of the built-in labs and of a course's own labs from their `lab.toml`
//! files.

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

use self::course::CourseCrate;
use crate::exit::{Result, Stop};
use crate::files::line_at;
use crate::suggest::hint;

/// The kind (identifier) of the Raft contract, which servers in other languages also implement.
pub const RAFT: &str = "raft";
/// The kinds of the built-in contracts that can be implemented in languages other than Rust.
pub(crate) const ANY_LANGUAGE_KINDS: [&str; 3] = [RAFT, "raft-snapshots", "kv"];

/// ID of the suite that tests the toolkit's own network instead of a submission. This suite needs
/// no contract from a submission, so it may omit `needs`.
pub(crate) const NETWORK_SUITE: &str = "labrpc";

/// Name of the file that describes a lab.
pub const LAB_FILE: &str = "lab.toml";

/// The description of a lab, read from its `lab.toml`. The table of keys in `docs/settings.md` is
/// generated from the doc comments of these fields.
#[derive(Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct Lab {
    /// Name of the lab, and of the lab's module in the starter. The name may contain the letters a
    /// to z, digits and hyphens.
    #[serde(deserialize_with = "deserialize_name")]
    pub name: StaticStr,
    /// One-line description of the lab, for the starter's README.
    pub title: String,
    /// The contracts (interfaces) that a solution implements, each given by its `KIND` constant.
    /// Scenarios test the first contract in the list.
    pub contracts: Vec<String>,
    /// Contracts that a solution does not have to implement. `grader class DIR LAB` skips the
    /// suites of these contracts, unless you select those suites explicitly.
    #[serde(default)]
    pub optional: Vec<String>,
    /// Cluster sizes that `grader explore` tries, such as `[3, 5]`. If you set this key, you must
    /// also set the field `explorer` of `LAB` in the lab's suite crate.
    #[serde(default)]
    pub(crate) explore_servers: Vec<usize>,
    /// Numbers of clients that `grader explore` tries, such as `[2, 4]`.
    #[serde(default)]
    pub(crate) explore_clients: Vec<usize>,
    /// Additional faults that `grader explore` injects: `hold`, `duplicate`, `link`, `pause`,
    /// `clock`, `stall`.
    #[serde(default, deserialize_with = "deserialize_faults")]
    pub(crate) explore_faults: Vec<OptionalFault>,
    /// Default faults that `grader explore` does not inject for this lab: `crash`, `partition`,
    /// `loss`, `delay`.
    #[serde(default, deserialize_with = "deserialize_faults")]
    pub(crate) explore_without: Vec<CommonFault>,
    /// Names of the server roles and groups that scenarios may refer to, such as `["backup"]`.
    #[serde(default, deserialize_with = "deserialize_roles")]
    pub(crate) explore_roles: Vec<StaticStr>,
    /// The `KIND` of a contract. If a solution implements this contract, `grader explore` also
    /// tests it with snapshots.
    pub(crate) explore_snapshots: Option<String>,
    /// The `[starter]` table, which describes the package that `grader new` creates.
    pub starter: Starter,
    /// The folder of a course's own lab. `None` for a built-in lab.
    #[serde(skip)]
    pub folder: Option<PathBuf>,
    /// The API and suite crates of a course's own lab.
    #[serde(skip)]
    pub crates: Vec<CourseCrate>,
}

/// A static string. Fields use this alias because serde would try to borrow a plain `&str` field
/// from the input.
type StaticStr = &'static str;

/// Deserializes and validates the name of a lab.
fn deserialize_name<'a, D: serde::Deserializer<'a>>(
    deserializer: D,
) -> Result<StaticStr, D::Error> {
    let name = String::deserialize(deserializer)?;
    if !is_valid_name(&name) {
        return Err(serde::de::Error::custom(format!(
            "`name` is {name:?}, which is not a valid lab name. Use only the letters a to z, \
             digits and hyphens"
        )));
    }
    Ok(&*name.leak())
}

/// Deserializes and validates a list of role names.
fn deserialize_roles<'a, D: serde::Deserializer<'a>>(
    deserializer: D,
) -> Result<Vec<StaticStr>, D::Error> {
    let names = Vec::<String>::deserialize(deserializer)?;
    if let Some(name) = names.iter().find(|name| !scenario::text::is_role(name)) {
        return Err(serde::de::Error::custom(format!(
            "`explore-roles` contains `{}`, which is not a valid role name. Start with a letter, \
             and use only a to z, digits and hyphens. Do not use a word that scenarios reserve, \
             such as `leader`",
            name.escape_debug()
        )));
    }
    Ok(names.into_iter().map(|name| &*name.leak()).collect())
}

/// Returns an error if `scenario` refers to a role that no lab defines.
pub fn check_roles(scenario: &Scenario) -> Result<()> {
    let roles: Vec<_> = Labs::all().iter().flat_map(|lab| lab.explore_roles.clone()).collect();
    let remedy = Labs::course_labs().map_or(
        "",
        |_| ". To define a new role, add its name to `explore-roles` in the lab's `lab.toml`",
    );
    scenario.check_roles(&roles).map_err(|error| Stop::usage(format!("{error}{remedy}")))
}

/// Deserializes a list of faults from their names.
fn deserialize_faults<'a, D: serde::Deserializer<'a>, F: FromStr<Err = String>>(
    deserializer: D,
) -> Result<Vec<F>, D::Error> {
    let names = Vec::<String>::deserialize(deserializer)?;
    names.iter().map(|name| name.parse().map_err(serde::de::Error::custom)).collect()
}

/// Returns `true` if `text` is a valid name for a lab, a suite or a test.
pub fn is_valid_name(text: &str) -> bool {
    let is_allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    !text.is_empty() && text.chars().all(is_allowed)
}

/// The starter package of a lab.
#[derive(Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct Starter {
    /// A built-in lab that this lab builds on, such as `"raft"`. The starter then also contains the
    /// starter code of the built-in lab. Your files in `starter/raft/` are added to the module
    /// `raft`.
    pub builds_on: Option<String>,
    /// The lab's suites, in the order in which students work on them.
    pub suites: Vec<String>,
    /// Suites that only a solution in Rust can pass.
    #[serde(default)]
    pub only_in_rust: Vec<String>,
    /// The method calls on `Submission` in the starter's `lib.rs`, such as
    /// `[".implement::<my_api::Mine, _>(mine::Server::new)"]`.
    pub calls: Vec<String>,
    /// The starter's dependencies. You may list the lab's API crate, the toolkit's crates, `csv`,
    /// `postcard`, `rand`, `serde`, `tempfile` and `tracing`.
    pub crates: Vec<String>,
    /// The lab's section of the package's README.
    #[serde(skip)]
    pub readme: String,
    /// The starter's source files, as pairs of the path within the lab's module and the contents.
    #[serde(skip)]
    pub files: Vec<(String, String)>,
}

impl Lab {
    /// Parses a lab from its files, given as pairs of the path in the lab's folder and the
    /// contents.
    fn from_files(files: &[(impl AsRef<str>, impl AsRef<str>)]) -> anyhow::Result<Self> {
        let files = || files.iter().map(|(path, text)| (path.as_ref(), text.as_ref()));
        let (_, text) = files()
            .find(|(path, _)| *path == LAB_FILE)
            .context("the lab's folder does not contain a `lab.toml` file")?;
        let text = text.trim_start_matches('\u{feff}');
        let mut lab: Self = toml::from_str(text).map_err(|error| {
            let line = line_at(text, error.span().map_or(0, |span| span.start));
            anyhow!("line {line}: {}", error.message())
        })?;
        ensure!(
            !lab.contracts.is_empty(),
            "the list `contracts` is empty. Add the value of the `KIND` constant of each \
             `Contract` that a solution must implement"
        );
        let is_in_range = |servers| (1..=scenario::MAX_SERVERS).contains(servers);
        let max = scenario::MAX_SERVERS;
        ensure!(
            lab.explore_servers.iter().all(is_in_range),
            "`explore-servers` is {:?}, but each number of servers must be from 1 to {max}",
            lab.explore_servers
        );
        let max = scenario::MAX_CLIENTS;
        let is_in_range = |clients| (1..=max).contains(clients);
        ensure!(
            lab.explore_clients.iter().all(is_in_range),
            "`explore-clients` is {:?}, but each number of clients must be from 1 to {max}",
            lab.explore_clients
        );
        for (path, text) in files() {
            match path.strip_prefix("starter/") {
                Some("README.md") => text.clone_into(&mut lab.starter.readme),
                Some(name) => lab.starter.files.push((name.to_owned(), text.to_owned())),
                None => {}
            }
        }
        Ok(lab)
    }

    /// Reads and validates a course's own lab from `folder`.
    fn read(folder: &Path) -> anyhow::Result<Self> {
        let lab = Self::from_files(&course::read_files(folder)?)?;
        let crates = course::read_crates(folder)?;
        let is_known = |name: &&String| {
            THIRD_PARTY_CRATES.iter().any(|(known, _)| known == name)
                || toolkit_folder(name).is_some()
                || crates.iter().any(|lab_crate| lab_crate.name == **name)
        };
        if let Some(unknown) = lab.starter.crates.iter().find(|name| !is_known(name)) {
            let known = THIRD_PARTY_CRATES.map(|(name, _)| name).join(", ");
            anyhow::bail!(
                "`crates` in the `[starter]` table contains the unknown crate `{unknown}`. Use \
                 only the lab's API crate, the toolkit's crates, or these crates: {known}"
            );
        }
        if let Some(base) = &lab.starter.builds_on {
            let is_built_in = parse_built_in_labs().iter().any(|lab| lab.name == base);
            ensure!(
                is_built_in,
                "`builds-on` in the `[starter]` table is `{base}`, which is not a built-in lab. \
                 Use the name of a built-in lab, such as `raft`"
            );
        }
        Ok(Self { folder: Some(folder.to_owned()), crates, ..lab })
    }

    /// Returns the name of the lab's Rust module in a student's package.
    pub fn module_name(&self) -> String {
        self.name.replace('-', "_")
    }

    /// Returns the starter's source files, as pairs of the path in a student's package and the
    /// contents.
    pub fn starter_files(&self) -> impl Iterator<Item = (String, &str)> {
        self.starter.files.iter().map(|(name, text)| {
            let folder = name.split_once('/').map(|(folder, _)| folder);
            let is_in_base_lab = folder.is_some() && folder == self.starter.builds_on.as_deref();
            let module = if is_in_base_lab { String::new() } else { self.module_name() + "/" };
            (format!("src/{module}{name}"), text.as_str())
        })
    }

    /// Returns the kinds of this lab's contracts that can be implemented in languages other than
    /// Rust.
    pub fn kinds_in_any_language(&self) -> impl Iterator<Item = &str> {
        let kinds = self.contracts.iter().map(String::as_str);
        kinds.filter(|kind| self.folder.is_some() || ANY_LANGUAGE_KINDS.contains(kind))
    }

    /// Returns `true` if `grader explore` can run scenarios against this lab.
    pub fn is_explorable(&self) -> bool {
        !self.explore_servers.is_empty()
    }

    /// Returns `true` if the submission that `catalogue` describes implements at least one of this
    /// lab's contracts.
    pub(crate) fn is_implemented(&self, catalogue: &Catalogue) -> bool {
        catalogue.suites.iter().any(|suite| self.has_suite(suite) && suite.implemented)
    }

    /// Returns `true` if `suite` runs tests against one of this lab's contracts.
    pub fn has_suite(&self, suite: &SuiteInfo) -> bool {
        suite.kind == SuiteKind::Runs && self.contracts.iter().any(|kind| suite.tests_kind(kind))
    }
}

/// The files of each built-in lab, as (path, contents) pairs. `build.rs` generates this list.
const BUILT_IN_LAB_FILES: &[&[(&str, &str)]] = include!(concat!(env!("OUT_DIR"), "/labs.rs"));

fn parse_built_in_labs() -> Vec<Lab> {
    BUILT_IN_LAB_FILES.iter().map(|files| Lab::from_files(files).expect("a tested lab")).collect()
}

/// The built-in labs followed by the course's own labs. `register` sets this list after the
/// settings have been read.
static REGISTERED_LABS: OnceLock<Vec<Lab>> = OnceLock::new();

/// Registers the course's labs in `folders`. A folder without a `lab.toml`, such as a crate that
/// only adds tests, is skipped.
pub(crate) fn register(folders: &[PathBuf]) -> Result<()> {
    let mut labs = parse_built_in_labs();
    for folder in folders.iter().filter(|folder| folder.join(LAB_FILE).is_file()) {
        let usage_error =
            |reason: String| Stop::usage(format!("{}: {reason}", folder.join(LAB_FILE).display()));
        let lab = Lab::read(folder).map_err(|error| usage_error(format!("{error:#}")))?;
        let clashes = |other: &&Lab| {
            other.name == lab.name
                || other.contracts.iter().any(|kind| lab.contracts.contains(kind))
        };
        if let Some(other) = labs.iter().find(clashes) {
            let name = other.name;
            return Err(usage_error(if name == lab.name {
                format!(
                    "`name` is `{name}`, but another lab already has this name. Choose a different \
                     name"
                )
            } else {
                format!(
                    "`contracts` is {:?}, but the lab `{name}` already uses one of these \
                     contracts. Give this lab its own contract, with a different `KIND`",
                    lab.contracts
                )
            }));
        }
        labs.push(lab);
    }
    let _ = REGISTERED_LABS.set(labs);
    Ok(())
}

/// The lab name that selects all built-in labs.
const ALL_LABS_NAME: &str = "all";

/// Returns the folder of the toolkit crate `name`, relative to the workspace root. Returns `None`
/// if the toolkit has no such crate.
fn toolkit_folder(name: &str) -> Option<&'static str> {
    static WORKSPACE: LazyLock<Table> = LazyLock::new(|| {
        include_str!("../../../../Cargo.toml").parse().expect("cargo has read it")
    });
    WORKSPACE["workspace"]["dependencies"].get(name)?.get("path")?.as_str()
}

/// Returns the dependency specification of the toolkit crate `name`, for a submission's
/// `Cargo.toml`.
pub fn toolkit_dependency(name: &str) -> String {
    // A crate that is not part of the toolkit must be the API of a course's lab. A package has a
    // copy of that crate in `api`.
    let path = toolkit_folder(name).map_or("api".into(), |folder| format!("toolkit/{folder}"));
    format!(r#"{{ path = "{path}" }}"#)
}

/// The third-party crates that a submission may use, each with its dependency specification for
/// `Cargo.toml`.
const THIRD_PARTY_CRATES: [(&str, &str); 6] = [
    ("csv", r#""1.4""#),
    ("postcard", r#"{ version = "2.0", features = ["std"] }"#),
    ("rand", r#"{ version = "0.10.4", default-features = false, features = ["std"] }"#),
    ("serde", r#"{ version = "1.0", features = ["derive", "rc"] }"#),
    ("tempfile", r#""3.27""#),
    ("tracing", r#"{ version = "0.1.44", default-features = false, features = ["std"] }"#),
];

/// A set of one or more labs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Labs(&'static [Lab]);

impl Labs {
    /// Returns the built-in labs and the course's own labs.
    pub fn all() -> Self {
        static BUILT_IN_LABS: LazyLock<Vec<Lab>> = LazyLock::new(parse_built_in_labs);
        Self(REGISTERED_LABS.get().unwrap_or_else(|| &BUILT_IN_LABS))
    }

    /// Returns the labs that are built into the toolkit.
    pub fn built_in() -> Self {
        Self(&Self::all().0[..BUILT_IN_LAB_FILES.len()])
    }

    /// Returns the course's own labs, or `None` if the course defines no labs.
    pub fn course_labs() -> Option<Self> {
        Some(Self(&Self::all().0[BUILT_IN_LAB_FILES.len()..])).filter(|labs| !labs.0.is_empty())
    }

    /// Returns the built-in Raft lab.
    pub(crate) fn raft() -> &'static Lab {
        Self::built_in().iter().find(|lab| lab.name == RAFT).expect("Raft is built in")
    }

    /// Returns the lab that `grader explore` uses by default. This is the course's last explorable
    /// lab, or Raft if there is none.
    pub fn default_to_explore() -> &'static Lab {
        Self::explorable().filter(|lab| lab.folder.is_some()).last().unwrap_or_else(Self::raft)
    }

    /// Returns the labs that `grader explore` supports.
    pub fn explorable() -> impl Iterator<Item = &'static Lab> + Clone {
        Self::all().iter().filter(|lab| lab.is_explorable())
    }

    /// Returns the explorable lab named `text`, or a usage error if there is no such lab.
    pub(crate) fn find_explorable(text: &str) -> Result<&'static Lab> {
        Self::explorable().find(|lab| lab.name == text).ok_or_else(|| {
            let names: Vec<&str> = Self::explorable().map(|lab| lab.name).collect();
            let (suggestion, names) = (hint(text, names.iter().copied()), names.join(", "));
            let text = text.escape_debug();
            Stop::usage(format!(
                "`{text}` is not a lab that `grader explore` supports{suggestion}. Choose one of \
                 these labs: {names}"
            ))
        })
    }

    /// Returns the lab named `text`, or all built-in labs if `text` is `all`. Fails if the name is
    /// unknown.
    pub fn from_name(text: &str) -> Result<Self> {
        if text == ALL_LABS_NAME {
            return Ok(Self::built_in());
        }
        Self::single_labs().find(|lab| lab.name() == text).ok_or_else(|| {
            let names: Vec<&str> =
                Self::single_labs().map(Self::name).chain([ALL_LABS_NAME]).collect();
            let (suggestion, names) = (hint(text, names.iter().copied()), names.join(", "));
            let text = text.escape_debug();
            Stop::usage(format!(
                "there is no lab `{text}`{suggestion}. Choose one of these names: {names}"
            ))
        })
    }

    /// Returns every known lab as a separate one-element `Labs`.
    pub fn single_labs() -> impl DoubleEndedIterator<Item = Self> {
        Self::all().0.chunks(1).map(Self)
    }

    /// Iterates over the labs in this set.
    pub fn iter(self) -> impl Iterator<Item = &'static Lab> + Clone {
        self.0.iter()
    }

    /// Returns the labs in this set and the labs that they build on. A lab comes after the lab that
    /// it builds on. A new package contains the starters of all these labs.
    pub fn with_bases(self) -> impl Iterator<Item = &'static Lab> + Clone {
        let is_base = move |base: &Lab| {
            self.iter().any(|lab| lab.starter.builds_on.as_deref() == Some(base.name))
        };
        Self::all()
            .iter()
            .filter(move |lab| self.iter().any(|member| member.name == lab.name) || is_base(lab))
    }

    /// Returns the name of the lab, or `all` if this set contains several labs.
    pub fn name(self) -> &'static str {
        match self.0 {
            [lab] => lab.name,
            _ => ALL_LABS_NAME,
        }
    }

    /// Returns the title of the lab, or a title for all built-in labs if this set contains several
    /// labs.
    pub fn title(self) -> &'static str {
        match self.0 {
            [lab] => &lab.title,
            _ => "All labs: Raft, key/value, weather, a bank, MapReduce",
        }
    }

    /// Returns the lines for the `[dependencies]` table of a new package. The toolkit's crates come
    /// before the third-party crates.
    pub fn dependencies(self) -> Vec<String> {
        let mut names: BTreeSet<&str> =
            self.with_bases().flat_map(|lab| &lab.starter.crates).map(String::as_str).collect();
        let libraries = THIRD_PARTY_CRATES.iter().filter(|(name, _)| names.remove(name));
        let libraries: Vec<_> = libraries.map(|(name, line)| format!("{name} = {line}")).collect();
        let has_mapreduce = self.with_bases().any(|lab| lab.name == "mapreduce");
        let toolkit_lines = names.into_iter().map(|name| {
            let line = format!("{name} = {}", toolkit_dependency(name));
            // These default features take long to compile. `grader` builds the suites with them.
            if name == "labrt" || (name == "contracts" && !has_mapreduce) {
                return line.replace(" }", ", default-features = false }");
            }
            line
        });
        toolkit_lines.chain(libraries).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn submission_dependencies_have_the_same_versions_as_the_workspace() {
        let workspace: Table = include_str!("../../../../Cargo.toml").parse().expect("a manifest");
        for (name, line) in THIRD_PARTY_CRATES {
            let parsed: Table = format!("{name} = {line}").parse().expect("a dependency");
            assert_eq!(parsed[name], workspace["workspace"]["dependencies"][name], "{name}");
        }
    }

    #[test]
    fn manual_documents_every_key_of_lab_toml() {
        let page = testkit::manual_page("settings.md");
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
    fn lab_dependencies_list_local_crates_before_third_party_crates() {
        let expected = [
            r#"contracts = { path = "toolkit/engine/contracts", default-features = false }"#,
            r#"labrt = { path = "toolkit/engine/labrt", default-features = false }"#,
            r#"tracing = { version = "0.1.44", default-features = false, features = ["std"] }"#,
        ];
        assert_eq!(Labs::from_name("bank").expect("a lab").dependencies(), expected);
    }

    #[test]
    fn lab_lookup_accepts_known_names_and_suggests_a_fix_for_typos() {
        assert_eq!(Labs::from_name("bank").expect("a lab").name(), "bank");
        assert_eq!(Labs::from_name("all").expect("labs").iter().count(), 5);
        let message = Labs::from_name("rafd").expect_err("no lab").message;
        assert_eq!(
            message,
            "there is no lab `rafd` (did you mean `raft`?). Choose one of these names: raft, kv, \
             weather, bank, mapreduce, all"
        );
    }
}
