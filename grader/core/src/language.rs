//! The languages other than Rust in which `grader new` can create a package.

pub mod reach;
pub mod syntax;

use std::collections::BTreeMap;
use std::path::Path;
use std::str::FromStr;

use anyhow::Context;

use crate::lab::{Lab, RAFT};
use crate::package::NODE_MANIFEST;

/// A list of package files, each given as its name and its content.
type Files = &'static [(&'static str, &'static str)];

/// A programming language other than Rust in which students can write servers.
#[derive(Debug, PartialEq, Eq)]
pub struct Language {
    /// Name of the language.
    pub name: &'static str,
    /// Name of the source file in which the student implements Raft.
    pub raft_file: &'static str,
    /// The section of the README that describes the language and the package's files.
    pub readme_section: &'static str,
    /// The content of a package's `.gitignore`, which lists the language's build output.
    pub gitignore: &'static str,
    /// The files of the support library, which is copied into every package.
    pub library: Files,
    /// The starter files for the Raft lab.
    pub raft_starter: Files,
    /// The starter files for the `kv` lab. They add to or replace the starter files of the Raft
    /// lab.
    kv_starter: Files,
    /// The starter files for any other lab, such as a lab that a course defines.
    generic_starter: Files,
    /// How to install the language on Debian or Ubuntu. This is `None` for Go, which is installed
    /// with `grader go install`.
    pub debian: Option<DebianInstall>,
}

/// The information needed to install a language on Debian or Ubuntu.
#[derive(Debug, PartialEq, Eq)]
pub struct DebianInstall {
    /// The program whose version is checked to see whether the language is installed.
    pub program: &'static str,
    /// The minimum supported version of the language.
    pub min_version: &'static str,
    /// The packages to install, as arguments for `apt-get install`.
    pub packages: &'static str,
}

/// Expands to the name and the content of a file from a language's template or from its support
/// library.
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
        raft_file: "raft.py",
        readme_section: include_str!("../../templates/python/about.md"),
        gitignore: "__pycache__/\n",
        raft_starter: &[file!(template "python", "raft.py"), file!(template "python", "node.toml")],
        kv_starter: &[
            file!(template "python/kv", "kv.py"),
            file!(template "python/kv", "node.toml"),
        ],
        generic_starter: &[
            file!(template "python/any", "server.py"),
            file!(template "python/any", "node.toml"),
        ],
        library: &[file!(library "python", "lab_server.py")],
        debian: Some(DebianInstall { program: "python3", min_version: "3.8", packages: "python3" }),
    },
    Language {
        name: "go",
        raft_file: "raft.go",
        readme_section: include_str!("../../templates/go/about.md"),
        gitignore: "/server\n!/server/\n",
        raft_starter: &[
            file!(template "go", "raft.go"),
            file!(template "go", "node.toml"),
            file!(library "go", "go.mod"),
        ],
        kv_starter: &[
            file!(template "go/kv", "kv.go"),
            file!(template "go/kv", "snapshots.go"),
            file!(template "go/kv", "node.toml"),
        ],
        generic_starter: &[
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
        raft_file: "Raft.java",
        readme_section: include_str!("../../templates/java/about.md"),
        gitignore: "/*.class\n/lab/*.class\n",
        raft_starter: &[file!(template "java", "Raft.java"), file!(template "java", "node.toml")],
        kv_starter: &[
            file!(template "java/kv", "KvClient.java"),
            file!(template "java/kv", "KvServer.java"),
            file!(template "java/kv", "Snapshots.java"),
            file!(template "java/kv", "node.toml"),
        ],
        generic_starter: &[
            file!(template "java/any", "Main.java"),
            file!(template "java/any", "node.toml"),
        ],
        library: &[
            file!(library "java", "lab/Json.java"),
            file!(library "java", "lab/Kv.java"),
            file!(library "java", "lab/Node.java"),
            file!(library "java", "lab/Request.java"),
            file!(library "java", "lab/Server.java"),
            file!(library "java", "lab/Shape.java"),
            file!(library "java", "lab/Variant.java"),
        ],
        debian: Some(DebianInstall {
            program: "javac",
            min_version: "17",
            // Use a pattern, because the default JDK of Ubuntu 22.04 is too old and the available
            // JDK versions differ between releases.
            packages: "'^openjdk-(17|21)-jdk-headless$'",
        }),
    },
];

impl Language {
    /// Returns the starter files of `lab` in this language, keyed by file name. The support library
    /// is not included.
    pub fn starter(&self, lab: &Lab) -> BTreeMap<&'static str, String> {
        let parts: &[Files] = match lab.name {
            RAFT => &[self.raft_starter],
            "kv" => &[self.raft_starter, self.kv_starter],
            _ => &[self.generic_starter],
        };
        let mut files = BTreeMap::new();
        files.extend(parts.concat().into_iter().map(|(name, text)| (name, text.to_owned())));
        if let Some(manifest) = files.get_mut(NODE_MANIFEST).filter(|_| lab.folder.is_some()) {
            let kinds = toml::Value::from(lab.contracts.clone()).to_string();
            manifest.extend([
                "# The lab APIs that your servers implement.\nimplements = ",
                &kinds,
                "\n",
            ]);
        }
        files
    }

    /// Returns whether `file` has the extension of a source file in this language.
    pub fn is_source(&self, file: impl AsRef<Path>) -> bool {
        file.as_ref().extension() == Path::new(self.raft_file).extension()
    }
}

/// Returns all supported languages other than Rust.
pub fn all() -> &'static [Language] {
    &LANGUAGES
}

impl FromStr for &'static Language {
    type Err = anyhow::Error;

    fn from_str(text: &str) -> anyhow::Result<Self> {
        LANGUAGES.iter().find(|language| language.name == text).with_context(|| {
            let names: Vec<&str> = LANGUAGES.iter().map(|language| language.name).collect();
            format!(
                "expected one of {}. To create a package in Rust, omit this option",
                names.join(", ")
            )
        })
    }
}
