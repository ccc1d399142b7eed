//! The languages other than Rust in which `grader new` can create a package.

pub mod reach;
pub mod syntax;

use std::collections::BTreeMap;
use std::path::Path;
use std::str::FromStr;

use anyhow::Context;

use crate::lab::{Lab, RAFT};
use crate::package::SERVERS;

/// Files of a package: the name and the text.
type Files = &'static [(&'static str, &'static str)];

/// A language in which servers can be written.
#[derive(Debug, PartialEq, Eq)]
pub struct Language {
    /// Name of the language.
    pub name: &'static str,
    /// The file in which a Raft is to be written.
    pub source: &'static str,
    /// What the README says of the language and of the files.
    pub about: &'static str,
    /// The library, which every package has.
    pub library: Files,
    /// The starter of Raft.
    pub raft: Files,
    /// What the starter of `kv` adds to Raft's, or replaces in it.
    kv: Files,
    /// The starter of a course's lab.
    any: Files,
    /// How a machine gets the language; `None` for Go, which `grader go install` brings.
    pub debian: Option<Debian>,
}

/// A language as Debian and Ubuntu have it.
#[derive(Debug, PartialEq, Eq)]
pub struct Debian {
    /// The program whose version shows that the language is there.
    pub program: &'static str,
    /// The oldest version that will do.
    pub oldest: &'static str,
    /// The packages, as arguments of `apt-get install`.
    pub packages: &'static str,
}

/// The file of this name in the template, or in the library of this language.
macro_rules! file {
    (template $language:literal, $name:literal) => {
        ($name, include_str!(concat!("../../templates/", $language, "/", $name)))
    };
    (library $language:literal, $name:literal) => {
        ($name, include_str!(concat!("../../../sdk/", $language, "/", $name)))
    };
}

static LANGUAGES: [Language; 3] = [
    Language {
        name: "python",
        source: "raft.py",
        about: include_str!("../../templates/python/about.md"),
        raft: &[file!(template "python", "raft.py"), file!(template "python", "node.toml")],
        kv: &[file!(template "python/kv", "kv.py"), file!(template "python/kv", "node.toml")],
        any: &[
            file!(template "python/any", "server.py"),
            file!(template "python/any", "node.toml"),
        ],
        library: &[file!(library "python", "lab_server.py")],
        debian: Some(Debian { program: "python3", oldest: "3.8", packages: "python3" }),
    },
    Language {
        name: "go",
        source: "raft.go",
        about: include_str!("../../templates/go/about.md"),
        raft: &[
            file!(template "go", "raft.go"),
            file!(template "go", "node.toml"),
            file!(library "go", "go.mod"),
        ],
        kv: &[
            file!(template "go/kv", "kv.go"),
            file!(template "go/kv", "snapshots.go"),
            file!(template "go/kv", "node.toml"),
        ],
        any: &[
            file!(template "go/any", "server.go"),
            file!(template "go/any", "go.mod"),
            file!(template "go", "node.toml"),
        ],
        library: &[
            file!(library "go", "lab/contract.go"),
            file!(library "go", "lab/input_linux.go"),
            file!(library "go", "lab/input_other.go"),
            file!(library "go", "lab/kv.go"),
            file!(library "go", "lab/lab.go"),
            file!(library "go", "lab/lines.go"),
            file!(library "go", "lab/raft.go"),
            file!(library "go", "lab/turns.go"),
        ],
        debian: None,
    },
    Language {
        name: "java",
        source: "Raft.java",
        about: include_str!("../../templates/java/about.md"),
        raft: &[file!(template "java", "Raft.java"), file!(template "java", "node.toml")],
        kv: &[
            file!(template "java/kv", "KvClient.java"),
            file!(template "java/kv", "KvServer.java"),
            file!(template "java/kv", "Snapshots.java"),
            file!(template "java/kv", "node.toml"),
        ],
        any: &[file!(template "java/any", "Main.java"), file!(template "java/any", "node.toml")],
        library: &[
            file!(library "java", "lab/Json.java"),
            file!(library "java", "lab/Kv.java"),
            file!(library "java", "lab/Node.java"),
            file!(library "java", "lab/Request.java"),
            file!(library "java", "lab/Server.java"),
            file!(library "java", "lab/Shape.java"),
            file!(library "java", "lab/Variant.java"),
        ],
        debian: Some(Debian {
            program: "javac",
            oldest: "17",
            // The default of Ubuntu 22.04 is older, and not every release has the same ones.
            packages: "'^openjdk-(17|21)-jdk-headless$'",
        }),
    },
];

impl Language {
    /// The files of the starter of `lab`, without the library, by their names.
    pub fn starter(&self, lab: &Lab) -> BTreeMap<&'static str, String> {
        let parts: &[Files] = match lab.name {
            RAFT => &[self.raft],
            "kv" => &[self.raft, self.kv],
            _ => &[self.any],
        };
        let mut files = BTreeMap::new();
        files.extend(parts.concat().into_iter().map(|(name, text)| (name, text.to_owned())));
        if let Some(manifest) = files.get_mut(SERVERS).filter(|_| lab.folder.is_some()) {
            let kinds = toml::Value::from(lab.contracts.clone()).to_string();
            manifest.extend(["# The contracts that it fulfils.\nimplements = ", &kinds, "\n"]);
        }
        files
    }

    /// Whether `file` is a source file in this language.
    pub fn is_source(&self, file: impl AsRef<Path>) -> bool {
        file.as_ref().extension() == Path::new(self.source).extension()
    }
}

/// All languages.
pub fn all() -> &'static [Language] {
    &LANGUAGES
}

impl FromStr for &'static Language {
    type Err = anyhow::Error;

    fn from_str(text: &str) -> anyhow::Result<Self> {
        LANGUAGES.iter().find(|language| language.name == text).with_context(|| {
            let names: Vec<&str> = LANGUAGES.iter().map(|language| language.name).collect();
            format!("expected one of {}; without it, the package is in Rust", names.join(", "))
        })
    }
}
