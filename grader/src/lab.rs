//! The labs, and what a package needs for each.

use std::collections::BTreeSet;
use std::str::FromStr;
use std::sync::LazyLock;

use anyhow::Context;
use protocol::{Contract, SuiteInfo, SuiteKind};
use toml::Table;

use crate::suggest::hint;

/// A lab.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Lab {
    /// Name of the lab and of its module.
    pub(crate) name: &'static str,
    /// Title: what the lab is about.
    pub(crate) title: &'static str,
    /// The lab's section of the package's README.
    pub(crate) readme: &'static str,
    /// The lab's files: the name within its module, and the text.
    pub(crate) files: &'static [(&'static str, &'static str)],
    /// The calls by which the package says that it implements the lab.
    pub(crate) calls: &'static [&'static str],
    /// The crates that it depends on: those of the toolkit, and keys of [`LIBRARIES`].
    pub(crate) crates: &'static [&'static str],
    /// Contracts that a solution implements.
    contracts: &'static [Contract],
}

/// The template of this name of this lab.
macro_rules! template {
    ($lab:literal, $name:literal) => {
        ($name, include_str!(concat!("../templates/", $lab, "/", $name)))
    };
}

const RAFT: Lab = Lab {
    name: "raft",
    title: "A Raft, for COMP385's Lab 3 and CS350's Homework 4",
    readme: include_str!("../templates/raft/README.md"),
    files: &[
        template!("raft", "mod.rs"),
        template!("raft", "server.rs"),
        template!("raft", "state.rs"),
        template!("raft", "election.rs"),
        template!("raft", "replication.rs"),
        template!("raft", "persist.rs"),
        template!("raft", "timing.rs"),
        template!("raft", "internals.rs"),
    ],
    calls: &[".raft::<raft::Server>()", ".raft_internals::<raft::Server>()"],
    crates: &["contracts", "labrpc", "labrt", "postcard", "rand", "serde", "tracing"],
    contracts: &[Contract::Raft, Contract::RaftInternals],
};

const WEATHER: Lab = Lab {
    name: "weather",
    title: "Weather stations, CS350's Homework 1",
    readme: include_str!("../templates/weather/README.md"),
    files: &[
        template!("weather", "mod.rs"),
        template!("weather", "channels.rs"),
        template!("weather", "mutex.rs"),
    ],
    calls: &[".weather(weather::channels::aggregator, weather::mutex::aggregator)"],
    crates: &["contracts", "labrt", "tracing"],
    contracts: &[Contract::Weather],
};

const BANK: Lab = Lab {
    name: "bank",
    title: "A bank, CS350's Homework 2",
    readme: include_str!("../templates/bank/README.md"),
    files: &[template!("bank", "mod.rs")],
    calls: &[".bank::<bank::Bank>()"],
    crates: &["contracts", "labrt", "tracing"],
    contracts: &[Contract::Bank],
};

const MAPREDUCE: Lab = Lab {
    name: "mapreduce",
    title: "MapReduce, CS350's Homework 3",
    readme: include_str!("../templates/mapreduce/README.md"),
    files: &[
        template!("mapreduce", "mod.rs"),
        template!("mapreduce", "coordinator.rs"),
        template!("mapreduce", "worker.rs"),
        template!("mapreduce", "rpc.rs"),
        template!("mapreduce", "credit.rs"),
    ],
    calls: &[
        ".mapreduce::<mapreduce::Coordinator>(mapreduce::worker)",
        ".credit(mapreduce::Credit)",
    ],
    crates: &["contracts", "csv", "postcard", "serde", "tempfile", "tracing"],
    contracts: &[Contract::MapReduce],
};

impl Lab {
    /// Whether the suite runs solutions of it.
    pub(crate) fn has(&self, suite: &SuiteInfo) -> bool {
        let is_its = |contract| self.contracts.contains(&contract);
        suite.kind == SuiteKind::Runs && suite.needs.is_some_and(is_its)
    }
}

/// The labs in the order in which people think of them.
static LABS: [Lab; 4] = [RAFT, WEATHER, BANK, MAPREDUCE];

/// The word for all labs at once.
const ALL: &str = "all";

/// The suites of the courses, each with the contract that it tests, in the order in which one works
/// on them. A new package names them before any is built, so a test of `docs` writes this file from
/// the suites, and fails when it is out of date.
static SUITES: LazyLock<Vec<(&str, Contract)>> = LazyLock::new(|| {
    serde_json::from_str(include_str!("../templates/suites.json")).expect("a test wrote it")
});

/// The toolkit's crate `name`, as a dependency in a submission's `Cargo.toml`.
pub(crate) fn toolkit_crate(name: &str) -> String {
    let workspace: Table = include_str!("../../Cargo.toml").parse().expect("cargo has read it");
    let folder = workspace["workspace"]["dependencies"][name]["path"].as_str().expect("a path");
    format!(r#"{{ path = "toolkit/{folder}" }}"#)
}

/// Other people's crates that a submission depends on, each as its line in `Cargo.toml`.
const LIBRARIES: [(&str, &str); 6] = [
    ("csv", r#""1.4""#),
    ("postcard", r#"{ version = "1.1", features = ["use-std"] }"#),
    ("rand", r#"{ version = "0.10.4", default-features = false, features = ["std"] }"#),
    ("serde", r#"{ version = "1.0", features = ["derive", "rc"] }"#),
    ("tempfile", r#""3.27""#),
    ("tracing", r#""0.1.44""#),
];

/// One lab, or all.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Labs(&'static [Lab]);

impl Labs {
    /// All of them.
    pub(crate) const ALL: Self = Self(&LABS);

    /// Each lab by itself.
    pub(crate) fn singly() -> impl DoubleEndedIterator<Item = Self> {
        LABS.chunks(1).map(Self)
    }

    /// Each of them.
    pub(crate) fn each(self) -> impl Iterator<Item = &'static Lab> + Clone {
        self.0.iter()
    }

    /// The name of the lab, or of all labs together.
    pub(crate) fn name(self) -> &'static str {
        match self.0 {
            [lab] => lab.name,
            _ => ALL,
        }
    }

    /// The title of the lab, or of all labs together.
    pub(crate) fn title(self) -> &'static str {
        match self.0 {
            [lab] => lab.title,
            _ => "All labs: Raft, weather stations, a bank, MapReduce",
        }
    }

    /// Their suites in the courses, each with the contract that it tests.
    pub(crate) fn suites(self) -> impl Iterator<Item = (&'static str, Contract)> {
        let of = |lab: &'static Lab| SUITES.iter().filter(|(_, it)| lab.contracts.contains(it));
        self.each().flat_map(of).copied()
    }

    /// The suite to begin with.
    pub(crate) fn first_suite(self) -> &'static str {
        self.suites().next().map_or("", |(id, _)| id)
    }

    /// The lines of a package's `[dependencies]`: the toolkit's crates, then the others.
    pub(crate) fn dependencies(self) -> Vec<String> {
        let mut names: BTreeSet<&str> = self.each().flat_map(|lab| lab.crates).copied().collect();
        let libraries = LIBRARIES.iter().filter(|(name, _)| names.remove(name));
        let libraries: Vec<_> = libraries.map(|(name, line)| format!("{name} = {line}")).collect();
        let ours = names.into_iter().map(|name| format!("{name} = {}", toolkit_crate(name)));
        ours.chain(libraries).collect()
    }
}

impl FromStr for Labs {
    type Err = anyhow::Error;

    fn from_str(text: &str) -> anyhow::Result<Self> {
        if text == ALL {
            return Ok(Self::ALL);
        }
        let lab = LABS.iter().find(|lab| lab.name == text);
        lab.map(|lab| Self(std::slice::from_ref(lab))).with_context(|| {
            let names: Vec<&str> = LABS.iter().map(|lab| lab.name).chain([ALL]).collect();
            let meant = hint(text, names.iter().copied());
            format!("no lab has that name{meant}; the lab comes first, one of {}", names.join(", "))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_submission_uses_the_versions_of_the_toolkit() {
        let workspace: Table = include_str!("../../Cargo.toml").parse().expect("a manifest");
        for (name, line) in LIBRARIES {
            let written: Table = format!("{name} = {line}").parse().expect("a dependency");
            assert_eq!(written[name], workspace["workspace"]["dependencies"][name], "{name}");
        }
    }

    #[test]
    fn the_toolkits_crates_come_first() {
        let expected = [
            r#"contracts = { path = "toolkit/engine/contracts" }"#,
            r#"labrt = { path = "toolkit/engine/labrt" }"#,
            r#"tracing = "0.1.44""#,
        ];
        assert_eq!("bank".parse::<Labs>().expect("a lab").dependencies(), expected);
    }

    #[test]
    fn a_lab_has_a_name_and_all_of_them_have_one() {
        assert_eq!("bank".parse::<Labs>().expect("a lab").first_suite(), "bank");
        assert_eq!("all".parse::<Labs>().expect("labs").each().count(), 4);
        let wrong = "rafd".parse::<Labs>().expect_err("no lab");
        assert_eq!(
            wrong.to_string(),
            "no lab has that name (did you mean `raft`?); the lab comes first, one of raft, \
             weather, bank, mapreduce, all"
        );
    }
}
