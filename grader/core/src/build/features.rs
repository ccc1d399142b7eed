//! Chooses the labs and libraries that cargo compiles.
//!
//! Each is a default feature of `harness`, `reference` or `submission-deps`. A feature that was
//! built once stays on, so a running session never finds a smaller judge than it began with.

use std::collections::BTreeSet;
use std::fs::{self, File, TryLockError};
use std::io::{self, Write};
use std::path::PathBuf;
use std::time::Duration;

use toml::Table;

use super::cache::OTHER_BUILDS;
use super::manifest::Manifest;
use super::prebuilt::{HARNESS, REFERENCE, SUBMISSION_DEPS};
use super::sources::Sources;
use crate::lab::{Labs, RAFT, course};
use crate::plan::submission::Source;
use crate::plan::toolkit::Toolkit;
use crate::settings::BuildSettings;
use crate::signals::Interrupt;
use crate::terminal::Activity;

/// Features as cargo names them: `harness/raft`. Those that do not exist are ignored.
pub(crate) type Wanted = BTreeSet<String>;

/// The features that `source` and the course's crates may need. Code cannot implement a lab without
/// naming it, so each of its words counts. `None` if `source` does not use the toolkit's judge.
pub fn wanted(source: &Source, settings: &BuildSettings) -> Option<Wanted> {
    let mut texts: Vec<String> = if let Some(servers) = source.servers() {
        servers.implements.clone()
    } else {
        let files = Sources::read(&source.package()?.path).ok()?.files;
        files.into_iter().map(|(_, text)| text).collect()
    };
    for folder in &settings.labs {
        texts.extend(course::files(folder).ok()?.into_iter().map(|(_, text)| text));
    }
    // A scenario joins a suite that is explored, and would form a new one if that were missing.
    if settings.scenarios().any(|(id, _)| !is_of_own_lab(id) && !settings.changes[id].is_own) {
        texts.extend(Labs::explorable().map(|lab| lab.name.to_owned()));
    }
    let bridge = source.servers().map(|_| format!("{HARNESS}/json-lines"));
    Some(texts.iter().flat_map(|text| named_in(text)).chain(bridge).collect())
}

/// The features for the reference solutions of these `labs`.
pub(super) fn of_labs(labs: &[&str]) -> Wanted {
    labs.iter().map(|lab| format!("{HARNESS}/{lab}")).collect()
}

/// The names of our labs among the features `wanted`; all if that is `None`.
pub(super) fn labs_in(wanted: Option<&Wanted>) -> impl Iterator<Item = &'static str> {
    let names = Labs::built_in().each().map(|lab| lab.name);
    names.filter(move |lab| wanted.is_none_or(|all| all.contains(&format!("{HARNESS}/{lab}"))))
}

/// Whether the test with this full `id` is in a suite of the course's own labs.
fn is_of_own_lab(id: &str) -> bool {
    let own = Labs::of_course().into_iter().flat_map(Labs::each);
    own.flat_map(|lab| &lab.starter.suites).any(|suite| id.split('/').next() == Some(suite))
}

/// The features for the words of `text` outside of comments, and for a manifest's dependencies.
pub fn named_in(text: &str) -> Wanted {
    let code = text.lines().filter(|line| !line.trim_start().starts_with("//"));
    let words: BTreeSet<&str> =
        code.flat_map(|it| it.split(|c: char| !c.is_alphanumeric())).collect();
    let manifest = text.contains("dependencies").then(|| Manifest::parse(text, None).ok());
    let libraries = manifest.flatten().into_iter().flat_map(|it| it.dependencies);
    let libraries = libraries.map(|it| format!("{SUBMISSION_DEPS}/{}", it.package));
    words.into_iter().map(|word| format!("{HARNESS}/{word}")).chain(libraries).collect()
}

/// The file with the features that `toolkit` was built with.
pub(super) fn list_of(toolkit: &Toolkit) -> PathBuf {
    toolkit.target().join("grader/features")
}

/// The features for servers in other languages that implement Raft.
pub fn of_raft_servers() -> Wanted {
    of_labs(&[RAFT, "json-lines"])
}

/// The features of one build. Other graders wait with their choice until it is dropped.
#[derive(Default)]
pub(super) struct Choice {
    /// The features to turn on; `None` for all.
    pub(super) features: Option<Vec<String>>,
    _lock: Option<File>,
}

impl Choice {
    /// Adds `wanted`, or else all features of `packages`, to those that `toolkit` was built with.
    ///
    /// # Errors
    /// If that list cannot be locked or written. The default, all features, is always right.
    pub(super) fn new(
        wanted: Option<&Wanted>,
        packages: &[&str],
        toolkit: &Toolkit,
        interrupt: &Interrupt,
    ) -> io::Result<Self> {
        let file = list_of(toolkit);
        fs::create_dir_all(file.parent().unwrap_or(&file))?;
        let mut list = File::options().read(true).append(true).create(true).open(&file)?;
        lock(&list, interrupt)?;
        let before = io::read_to_string(&list)?;
        let of = |package| {
            if packages.contains(&package) { defaults(toolkit, package) } else { Ok(Vec::new()) }
        };
        let all = [of(HARNESS)?, of(SUBMISSION_DEPS)?].concat();
        let mut features = Vec::new();
        for feature in &all {
            if !before.lines().any(|line| line == feature) {
                if wanted.is_some_and(|wanted| !wanted.contains(feature)) {
                    continue;
                }
                writeln!(list, "{feature}")?;
            }
            features.push(feature.clone());
        }
        let is_part = features != all;
        // The reference solves each lab that the judge has.
        let mut solutions = of(REFERENCE)?;
        solutions.retain(|solution| features.contains(&solution.replacen(REFERENCE, HARNESS, 1)));
        features.extend(solutions);
        Ok(Self { features: is_part.then_some(features), _lock: Some(list) })
    }

    /// What is built, for people: "the suites of raft, kv".
    pub(super) fn what(&self) -> String {
        let features = self.features.iter().flatten().cloned().collect();
        let labs: Vec<&str> = labs_in(Some(&features)).collect();
        if labs.is_empty() {
            "the suites".to_owned()
        } else {
            format!("the suites of {}", labs.join(", "))
        }
    }
}

/// Locks `file`, unless a signal comes first.
fn lock(file: &File, interrupt: &Interrupt) -> io::Result<()> {
    let mut activity = None;
    loop {
        match file.try_lock() {
            Err(TryLockError::WouldBlock) if interrupt.signal().is_none() => {}
            locked => return Ok(locked?),
        }
        if activity.is_none() {
            activity.insert(Activity::new("building the suites".to_owned())).waits(OTHER_BUILDS);
        }
        std::thread::sleep(Duration::from_millis(10));
    }
}

/// The default features of the toolkit's `package`.
fn defaults(toolkit: &Toolkit, package: &str) -> io::Result<Vec<String>> {
    let text = fs::read_to_string(toolkit.package(package).join(Manifest::FILE))?;
    let manifest: Table = text.parse().map_err(io::Error::other)?;
    let names = manifest.get("features").and_then(|all| all.get("default")?.as_array());
    let names = names.into_iter().flatten().filter_map(toml::Value::as_str);
    Ok(names.map(|name| format!("{package}/{name}")).collect())
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;

    #[test]
    fn a_starter_needs_only_its_own_labs() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
        let all = defaults(&Toolkit::find(Some(&root)).expect("a clone"), HARNESS).expect("read");
        for labs in Labs::singly() {
            let texts = labs.with_bases().flat_map(|lab| &lab.starter.files);
            let wanted: Wanted = texts.flat_map(|(_, text)| named_in(text)).collect();
            let built: Vec<_> = all.iter().filter(|it| wanted.contains(*it)).cloned().collect();
            let own: Vec<_> =
                labs.with_bases().map(|lab| format!("harness/{}", lab.name)).collect();
            assert_eq!(built, own);
        }
    }

    #[test]
    fn a_build_names_its_labs() {
        let features = ["harness/raft", "harness/kv", "submission-deps/rand"].map(str::to_owned);
        let choice = Choice { features: Some(features.into()), ..Choice::default() };
        assert_eq!(choice.what(), "the suites of raft, kv");
    }

    #[test]
    fn a_library_is_wanted_by_the_name_of_its_package() {
        let manifest = "[package]\nname = 'a'\n[dependencies]\nre = { package = 'regex' }";
        assert!(named_in(manifest).contains("submission-deps/regex"));
        assert!(!named_in("let regex = 1;").contains("submission-deps/regex"));
    }
}
