//! All files of a new package.

use minijinja::{Value, context};

use super::project::{Kind, Project};
use super::{devcontainer, template};
use crate::lab::{Lab, Labs, RAFT, toolkit_crate};
use crate::language::Language;
use crate::settings;

/// A file of a package, or of an archive.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct File {
    /// Path of the file within the package or the archive.
    pub path: String,
    /// Content of the file.
    pub contents: Vec<u8>,
    /// Whether it is a program.
    pub executable: bool,
}

impl File {
    /// A file that holds data.
    pub fn new(path: impl Into<String>, contents: impl Into<Vec<u8>>) -> Self {
        Self { path: path.into(), contents: contents.into(), executable: false }
    }

    /// A file that holds a program.
    pub fn program(path: impl Into<String>, contents: impl Into<Vec<u8>>) -> Self {
        Self { executable: true, ..Self::new(path, contents) }
    }
}

/// The parameters of a new package.
#[derive(Clone, Copy, Debug)]
pub struct Draft<'a> {
    /// Labs that the package is for.
    pub labs: Labs,
    /// Name of the package.
    pub name: &'a str,
    /// The toolkit's `Cargo.lock`: everybody builds with the same versions.
    pub lock: &'a [u8],
    /// Language of the package; none for Rust.
    pub language: Option<&'static Language>,
    /// Whether `cargo test` runs the lab's tests. It cannot if they are kept from students.
    pub has_tests: bool,
}

impl Draft<'_> {
    /// The files of a package in `language`. `examples` are the lines of a course's lab.
    pub fn files_in(&self, language: &Language, examples: &[String]) -> Vec<File> {
        let own: Vec<_> = self.labs.each().flat_map(|lab| language.starter(lab)).collect();
        let names = own.iter().map(|(name, _)| *name);
        let sources: Vec<&str> = names.filter(|name| language.is_source(name)).collect();
        let lab = self.labs.each().find(|lab| lab.folder.is_some());
        let assignment = lab.map(|lab| &*lab.starter.readme);
        let head = include_str!("../../../templates/servers/README.md");
        let readme = [head, language.about, devcontainer::README].join("\n");
        let examples = examples.join("\n");
        let values = context! { sources, assignment, examples, ..self.values() };
        let mut files = vec![File::new("README.md", template::render(&readme, values))];
        files.extend(own.into_iter().map(|(name, text)| File::new(name, text)));
        files.extend(language.library.iter().map(|(name, text)| File::new(*name, *text)));
        files
    }

    /// The suite to begin with.
    pub fn first_suite(&self) -> &'static str {
        self.suites().first().copied().unwrap_or_default()
    }

    /// The suites that the package can pass, in the order in which one works on them.
    fn suites(&self) -> Vec<&'static str> {
        self.project().suites()
    }

    /// The package, for the files that other machines need.
    pub fn project(&self) -> Project {
        let servers = |language| Kind::Servers(self.labs, Some(language));
        let kind = self.language.map_or(Kind::Rust(self.labs), servers);
        Project { name: self.name.to_owned(), kind }
    }

    /// The files of a package in Rust.
    pub fn files(&self) -> Vec<File> {
        let mut files = vec![
            File::new(
                "Cargo.toml",
                self.render(include_str!("../../../templates/common/Cargo.toml.jinja")),
            ),
            File::new("Cargo.lock", self.lock),
            File::new(
                "README.md",
                self.readme(include_str!("../../../templates/common/README.md")),
            ),
            File::new(".gitignore", include_str!("../../../templates/common/gitignore")),
            File::new("clippy.toml", include_str!("../../../templates/common/clippy.toml")),
            File::new("src/lib.rs", self.render(include_str!("../../../templates/common/lib.rs"))),
        ];
        let suites = self.render(include_str!("../../../templates/common/suites.rs"));
        files.extend(self.has_tests.then(|| File::new("tests/suites.rs", suites)));
        let own_tests = include_str!("../../../templates/common/own-tests.toml");
        files.extend(self.has_raft().then(|| File::new(settings::FILE, own_tests)));
        for lab in self.labs.with_bases() {
            for (path, text) in lab.starter_files() {
                // The module that it joins does not declare it.
                if !path.starts_with(&format!("src/{}/", lab.module()))
                    && let Some((folder, name)) = path.trim_end_matches(".rs").rsplit_once('/')
                    && let Some(root) =
                        files.iter_mut().find(|it| it.path == format!("{folder}/mod.rs"))
                {
                    root.contents.extend(format!("\nmod {name};\n").bytes());
                }
                files.push(File::new(path, text));
            }
        }
        files
    }

    fn has_raft(&self) -> bool {
        self.labs.with_bases().any(|lab| lab.name == RAFT)
    }

    fn readme(&self, template: &str) -> String {
        self.render(&format!("{template}\n{}", devcontainer::README))
    }

    /// Fills a template in.
    fn render(&self, template: &str) -> String {
        template::render(template, self.values())
    }

    fn values(&self) -> Value {
        let lab = |lab: &'static Lab| context! { readme => &*lab.starter.readme };
        let own_suite = self.labs.with_bases().flat_map(|lab| &lab.crates).find(|own| !own.is_api);
        let mut modules: Vec<String> = self.labs.with_bases().map(Lab::module).collect();
        modules.sort_unstable();
        let calls = self.labs.with_bases().flat_map(|lab| &lab.starter.calls);
        context! {
            name => self.name,
            lab => self.labs.name(),
            library => self.name.replace('-', "_"),
            title => self.labs.title(),
            labs => self.labs.with_bases().map(lab).collect::<Vec<Value>>(),
            modules,
            calls => calls.map(String::as_str).collect::<Vec<&str>>(),
            dependencies => self.labs.dependencies(),
            labtest => toolkit_crate("labtest"),
            suite => self.first_suite(),
            suites => self.suites(),
            own_suite => own_suite.map(|own| &*own.name),
            own_library => own_suite.map(|own| own.name.replace('-', "_")),
            has_raft => self.has_raft(),
            has_tests => self.has_tests,
            in_rust => self.language.is_none(),
            source => self.language.map(|language| language.source),
            rust_version => env!("CARGO_PKG_RUST_VERSION"),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use toml::Table;

    use super::*;

    const LABS: [&str; 6] = ["raft", "kv", "weather", "bank", "mapreduce", "all"];

    fn draft(labs: &str) -> Vec<File> {
        let labs = Labs::named(labs).expect("a lab");
        Draft { labs, name: "my-lab", lock: b"", language: None, has_tests: true }.files()
    }

    fn text(files: &[File], path: &str) -> String {
        let file = files.iter().find(|file| file.path == path).expect("a file of that name");
        String::from_utf8(file.contents.clone()).expect("a text")
    }

    #[test]
    fn a_manifest_is_one_and_names_the_package() {
        for labs in LABS {
            let files = draft(labs);
            let manifest: Table = text(&files, "Cargo.toml").parse().expect("a manifest");
            assert_eq!(manifest["package"]["name"].as_str(), Some("my-lab"));
            assert!(manifest["dependencies"].get("contracts").is_some());
            assert!(text(&files, "tests/suites.rs").contains("my_lab::submission"));
        }
    }

    #[test]
    fn the_same_is_banned_as_in_the_toolkit() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../clippy.toml");
        let toolkit: Table =
            std::fs::read_to_string(root).expect("a file").parse().expect("settings");
        let package: Table = text(&draft("raft"), "clippy.toml").parse().expect("settings");
        assert_eq!(package, toolkit);
    }
}
