//! Renders all files of a new package from the templates.

use minijinja::{Value, context};

use super::project::{Project, ProjectKind};
use super::{devcontainer, template};
use crate::lab::{Lab, Labs, RAFT, toolkit_dependency};
use crate::language::Language;
use crate::settings;

macro_rules! mapreduce_files {
    ($($path:literal),* $(,)?) => {
        [$(($path, include_str!(concat!("../../../templates/mapreduce/", $path)))),*]
    };
}

/// Paths and templates of the program and the sample inputs with which students run a MapReduce
/// job by hand.
const MAPREDUCE_FILES: [(&str, &str); 6] = mapreduce_files![
    "examples/mr.rs",
    "data/pg-alice.txt",
    "data/pg-moby-dick.txt",
    "data/pg-two-cities.txt",
    "data/credit-score/1.csv",
    "data/credit-score/2.csv",
];

/// A generated file, which is written to a package or to an archive.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct File {
    /// Path of the file within the package or the archive.
    pub path: String,
    /// Content of the file.
    pub contents: Vec<u8>,
    /// Whether the file gets the executable permission.
    pub executable: bool,
}

impl File {
    /// Creates a file that is not executable.
    pub fn new(path: impl Into<String>, contents: impl Into<Vec<u8>>) -> Self {
        Self { path: path.into(), contents: contents.into(), executable: false }
    }

    /// Creates an executable file.
    pub(crate) fn new_executable(path: impl Into<String>, contents: impl Into<Vec<u8>>) -> Self {
        Self { executable: true, ..Self::new(path, contents) }
    }
}

/// The parameters from which a new starter package is generated.
#[derive(Clone, Copy, Debug)]
pub struct PackageSpec<'a> {
    /// The labs that the package implements.
    pub labs: Labs,
    /// Name of the package.
    pub name: &'a str,
    /// Contents of the toolkit's `Cargo.lock`, so that everybody builds with the same dependency
    /// versions.
    pub lock_file: &'a [u8],
    /// Language of the package, or `None` for Rust.
    pub language: Option<&'static Language>,
    /// Whether `cargo test` runs the lab's tests. This is `false` if the tests are hidden from
    /// students.
    pub has_tests: bool,
    /// Whether the package has a dev container, which its README then explains.
    pub has_dev_container: bool,
}

impl<'a> PackageSpec<'a> {
    /// Describes a package in Rust that has tests and a dev container, and an empty `Cargo.lock`.
    pub(crate) fn in_rust(labs: Labs, name: &'a str) -> Self {
        Self {
            labs,
            name,
            lock_file: &[],
            language: None,
            has_tests: true,
            has_dev_container: true,
        }
    }

    /// Returns the files of a package in `language`. `examples` are sample JSON lines of a
    /// course-defined lab, which are shown in the README.
    pub fn files_for_language(&self, language: &Language, examples: &[String]) -> Vec<File> {
        let starter_files: Vec<_> =
            self.labs.iter().flat_map(|lab| language.starter(lab)).collect();
        let names = starter_files.iter().map(|(name, _)| *name);
        let sources: Vec<&str> = names.filter(|name| language.is_source(name)).collect();
        let lab = self.labs.iter().find(|lab| lab.folder.is_some());
        let assignment = lab.map(|lab| &*lab.starter.readme);
        let head = include_str!("../../../templates/servers/README.md");
        let readme = self.readme_template(&[head, language.readme_section]);
        let examples = examples.join("\n");
        let values = context! { sources, assignment, examples, ..self.template_values() };
        let mut files = vec![
            File::new("README.md", template::render(&readme, values)),
            File::new(".gitignore", language.gitignore),
        ];
        files.extend(starter_files.into_iter().map(|(name, text)| File::new(name, text)));
        files.extend(language.library.iter().map(|(name, text)| File::new(*name, *text)));
        files
    }

    /// Returns whether the package depends on the crate `name`.
    fn uses_crate(&self, name: &str) -> bool {
        self.labs.with_bases().flat_map(|lab| &lab.starter.crates).any(|used| used == name)
    }

    /// Returns the ID of the suite that students should work on first.
    pub fn first_suite(&self) -> &'static str {
        self.suites().first().copied().unwrap_or_default()
    }

    /// Returns the suites that the package can pass, in the order in which students work on them.
    fn suites(&self) -> Vec<&'static str> {
        self.project().suites()
    }

    /// Returns the package as a `Project`, from which the CI and dev container files are generated.
    pub fn project(&self) -> Project {
        let servers = |language| ProjectKind::Servers(self.labs, Some(language));
        let kind = self.language.map_or(ProjectKind::Rust(self.labs), servers);
        Project { name: self.name.to_owned(), kind }
    }

    /// Returns the files of a Rust package.
    pub fn rust_files(&self) -> Vec<File> {
        let readme = self.readme_template(&[include_str!("../../../templates/common/README.md")]);
        let mut files = vec![
            File::new(
                "Cargo.toml",
                self.render(include_str!("../../../templates/common/Cargo.toml.jinja")),
            ),
            File::new("Cargo.lock", self.lock_file),
            File::new("README.md", self.render(&readme)),
            File::new(
                ".gitignore",
                self.render(include_str!("../../../templates/common/gitignore")),
            ),
            File::new("src/lib.rs", self.render(include_str!("../../../templates/common/lib.rs"))),
        ];
        let lints = include_str!("../../../templates/common/clippy.toml");
        files.extend(self.uses_crate("labrt").then(|| File::new("clippy.toml", lints)));
        let suites = self.render(include_str!("../../../templates/common/suites.rs"));
        files.extend(self.has_tests.then(|| File::new("tests/suites.rs", suites)));
        let own_tests = include_str!("../../../templates/common/own-tests.toml");
        files.extend(self.has_raft().then(|| File::new(settings::FILE_NAME, own_tests)));
        if self.has_mapreduce() {
            files.extend(MAPREDUCE_FILES.map(|(path, text)| File::new(path, self.render(text))));
        }
        for lab in self.labs.with_bases() {
            for (path, text) in lab.starter_files() {
                // A lab may add a file to the module of another lab. The `mod.rs` of that module
                // does not declare the file, so append a `mod` line.
                if !path.starts_with(&format!("src/{}/", lab.module_name()))
                    && let Some((folder, name)) = path.trim_end_matches(".rs").rsplit_once('/')
                    && let Some(root) =
                        files.iter_mut().find(|file| file.path == format!("{folder}/mod.rs"))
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

    fn has_mapreduce(&self) -> bool {
        self.labs.with_bases().any(|lab| lab.name == "mapreduce")
    }

    /// Joins `sections` and the section about the dev container, if the package has a container.
    fn readme_template(&self, sections: &[&str]) -> String {
        let container_section = self.has_dev_container.then_some(devcontainer::README_SECTION);
        [sections, container_section.as_slice()].concat().join("\n")
    }

    /// Renders `template` with the values of this package.
    fn render(&self, template: &str) -> String {
        template::render(template, self.template_values())
    }

    fn template_values(&self) -> Value {
        let lab = |lab: &'static Lab| context! { readme => &*lab.starter.readme };
        let own_suite =
            self.labs.with_bases().flat_map(|lab| &lab.crates).find(|lab_crate| !lab_crate.is_api);
        let mut modules: Vec<String> = self.labs.with_bases().map(Lab::module_name).collect();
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
            labtest => toolkit_dependency("labtest"),
            suite => self.first_suite(),
            suites => self.suites(),
            own_suite => own_suite.map(|lab_crate| &*lab_crate.name),
            own_library => own_suite.map(|lab_crate| lab_crate.name.replace('-', "_")),
            has_labrt => self.uses_crate("labrt"),
            has_labrpc => self.uses_crate("labrpc"),
            has_raft => self.has_raft(),
            has_mapreduce => self.has_mapreduce(),
            has_tests => self.has_tests,
            has_dev_container => self.has_dev_container,
            in_rust => self.language.is_none(),
            source => self.language.map(|language| language.raft_file),
            rust_version => env!("CARGO_PKG_RUST_VERSION"),
        }
    }
}

#[cfg(test)]
mod tests {
    use toml::Table;

    use super::*;

    const LABS: [&str; 6] = ["raft", "kv", "weather", "bank", "mapreduce", "all"];

    fn starter_files(labs: &str) -> Vec<File> {
        let labs = Labs::from_name(labs).expect("a lab");
        PackageSpec::in_rust(labs, "my-lab").rust_files()
    }

    fn file_text(files: &[File], path: &str) -> String {
        let file = files.iter().find(|file| file.path == path).expect("a file of that name");
        String::from_utf8(file.contents.clone()).expect("a text")
    }

    #[test]
    fn generated_cargo_toml_is_valid_and_contains_the_package_name() {
        for labs in LABS {
            let files = starter_files(labs);
            let manifest: Table = file_text(&files, "Cargo.toml").parse().expect("a manifest");
            assert_eq!(manifest["package"]["name"].as_str(), Some("my-lab"));
            assert!(manifest["dependencies"].get("contracts").is_some());
            assert!(file_text(&files, "tests/suites.rs").contains("my_lab::submission"));
        }
    }

    #[test]
    fn mapreduce_readme_does_not_mention_simulation_only_features() {
        let files = starter_files("mapreduce");
        let readme = file_text(&files, "README.md");
        for simulated_only in ["--why", "exactly", "simulated clock", "labrt"] {
            assert!(!readme.contains(simulated_only), "{simulated_only}");
        }
        assert!(readme.contains("cargo run --example mr -- coordinator data/pg-*.txt"));
        assert!(file_text(&files, "examples/mr.rs").contains("my_lab::submission()"));
        assert!(file_text(&files, ".gitignore").contains("/mr-tmp"));
        assert!(starter_files("raft").iter().all(|file| !file.path.starts_with("data/")));
    }

    #[test]
    fn starter_mentions_only_the_toolkit_crates_that_it_depends_on() {
        for labs in LABS {
            let files = starter_files(labs);
            let manifest = file_text(&files, "Cargo.toml");
            for name in ["labrt", "labrpc"].into_iter().filter(|name| !manifest.contains(name)) {
                for file in &files {
                    let text = String::from_utf8_lossy(&file.contents);
                    assert!(!text.contains(name), "{labs}: {} mentions {name}", file.path);
                }
            }
        }
    }

    #[test]
    fn generated_clippy_toml_bans_std_threads_and_channels_but_allows_hash_maps() {
        let text = file_text(&starter_files("weather"), "clippy.toml");
        text.parse::<Table>().expect("settings");
        for path in ["thread::spawn", "thread::scope", "Builder::spawn", "mpsc::channel", "Mutex"] {
            assert!(text.contains(&format!("::{path}\"")), "{path}");
        }
        assert!(!text.contains("HashMap"));
    }
}
