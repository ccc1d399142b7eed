//! Selects the labs and libraries that cargo compiles.
//!
//! Each lab or library is a default feature of `harness`, `reference` or `submission-deps`. A
//! feature that was built once stays enabled, so that a later build never removes a lab from the
//! judge of a running session.

use std::collections::BTreeSet;
use std::fs::{self, File, TryLockError};
use std::io::{self, Write};
use std::path::PathBuf;

use toml::Table;

use super::cache::OTHER_BUILDS;
use super::manifest::Manifest;
use super::names::{HARNESS, REFERENCE, SUBMISSION_DEPS};
use super::sources::Sources;
use crate::lab::{Labs, RAFT, course};
use crate::plan::submission::Source;
use crate::plan::toolkit::Toolkit;
use crate::settings::BuildSettings;
use crate::terminal::Activity;

/// A set of cargo features, written like `harness/raft`. Features that do not exist are ignored.
pub(crate) type FeatureSet = BTreeSet<String>;

/// Returns the features that `source` and the course's crates may need. Returns `None` if `source`
/// is neither a Rust package nor a set of servers in another language, or if a source file cannot
/// be read.
///
/// Every word in the source code is treated as a possible lab name, because code cannot implement a
/// lab without mentioning its name.
pub fn required_by(source: &Source, settings: &BuildSettings) -> Option<FeatureSet> {
    let mut texts: Vec<String> = if let Some(servers) = source.servers() {
        servers.implements.clone()
    } else {
        let files = Sources::read(&source.package()?.path).ok()?.files;
        files.into_iter().map(|(_, text)| text).collect()
    };
    for folder in &settings.labs {
        texts.extend(course::read_files(folder).ok()?.into_iter().map(|(_, text)| text));
    }
    // If the course has scenarios for labs that `grader explore` supports, build all such labs. A
    // scenario may belong to a suite of one of these labs. If that suite were not built, the
    // scenario would create a new suite.
    if settings
        .scenarios()
        .any(|(id, _)| !is_course_lab_test(id) && !settings.changes[id].is_from_submission)
    {
        texts.extend(Labs::explorable().map(|lab| lab.name.to_owned()));
    }
    let bridge = source.servers().map(|_| format!("{HARNESS}/json-lines"));
    Some(texts.iter().flat_map(|text| mentioned_in(text)).chain(bridge).collect())
}

/// Returns the features that add `labs` to the judge.
pub(super) fn for_labs(labs: &[&str]) -> FeatureSet {
    labs.iter().map(|lab| format!("{HARNESS}/{lab}")).collect()
}

/// Returns the names of the built-in labs that `wanted` enables, or of all built-in labs if
/// `wanted` is `None`.
pub(super) fn labs_in(wanted: Option<&FeatureSet>) -> impl Iterator<Item = &'static str> {
    let names = Labs::built_in().iter().map(|lab| lab.name);
    names.filter(move |lab| {
        wanted.is_none_or(|features| features.contains(&format!("{HARNESS}/{lab}")))
    })
}

/// Returns whether the test with the full ID `id` belongs to a suite of the course's own labs.
fn is_course_lab_test(id: &str) -> bool {
    let course_labs = Labs::course_labs().into_iter().flat_map(Labs::iter);
    course_labs.flat_map(|lab| &lab.starter.suites).any(|suite| id.split('/').next() == Some(suite))
}

/// Returns a possible lab feature for each word in `text`, ignoring comment lines. If `text` is a
/// manifest, also returns a feature for each dependency.
pub fn mentioned_in(text: &str) -> FeatureSet {
    let code = text.lines().filter(|line| !line.trim_start().starts_with("//"));
    let words: BTreeSet<&str> =
        code.flat_map(|line| line.split(|c: char| !c.is_alphanumeric())).collect();
    let manifest = text.contains("dependencies").then(|| Manifest::parse(text, None).ok());
    let libraries = manifest.flatten().into_iter().flat_map(|manifest| manifest.dependencies);
    let libraries = libraries.map(|dependency| format!("{SUBMISSION_DEPS}/{}", dependency.package));
    words.into_iter().map(|word| format!("{HARNESS}/{word}")).chain(libraries).collect()
}

/// Returns the path of the file that lists the features that `toolkit` was built with.
pub(super) fn built_features_file(toolkit: &Toolkit) -> PathBuf {
    toolkit.cache_root().join("features")
}

/// Returns the features that are needed to test Raft servers in other languages.
pub fn for_raft_servers() -> FeatureSet {
    for_labs(&[RAFT, "json-lines"])
}

/// The features that were selected for one cargo build. This value holds a file lock, so other
/// grader processes wait until it is dropped.
#[derive(Default)]
pub(super) struct FeatureSelection {
    /// The features to enable, or `None` for all features.
    pub(super) features: Option<Vec<String>>,
    _lock: Option<File>,
}

impl FeatureSelection {
    /// Selects the features that `toolkit` was built with before, plus `wanted`. If `wanted` is
    /// `None`, selects all features of `packages`.
    ///
    /// # Errors
    /// Fails if the file that lists the built features cannot be locked or written. The caller can
    /// then use the default value, which enables all features.
    pub(super) fn new(
        wanted: Option<&FeatureSet>,
        packages: &[String],
        toolkit: &Toolkit,
    ) -> io::Result<Self> {
        let file = built_features_file(toolkit);
        fs::create_dir_all(file.parent().unwrap_or(&file))?;
        let mut list = File::options().read(true).append(true).create(true).open(&file)?;
        wait_for_lock(&list)?;
        let built_features = io::read_to_string(&list)?;
        let defaults_of = |package| {
            if packages.iter().any(|name| name == package) {
                default_features(toolkit, package)
            } else {
                Ok(Vec::new())
            }
        };
        let all_features = [defaults_of(HARNESS)?, defaults_of(SUBMISSION_DEPS)?].concat();
        let mut features = Vec::new();
        for feature in &all_features {
            if !built_features.lines().any(|line| line == feature) {
                if wanted.is_some_and(|wanted| !wanted.contains(feature)) {
                    continue;
                }
                writeln!(list, "{feature}")?;
            }
            features.push(feature.clone());
        }
        let is_subset = features != all_features;
        // Enable the reference solution of each lab that is enabled in the judge.
        let mut solutions = defaults_of(REFERENCE)?;
        solutions.retain(|solution| features.contains(&solution.replacen(REFERENCE, HARNESS, 1)));
        features.extend(solutions);
        Ok(Self { features: is_subset.then_some(features), _lock: Some(list) })
    }

    /// Returns a description of the build for progress messages, such as "the test suites for raft,
    /// kv".
    pub(super) fn description(&self) -> String {
        let features = self.features.iter().flatten().cloned().collect();
        let labs: Vec<&str> = labs_in(Some(&features)).collect();
        if labs.is_empty() {
            "the test suites".to_owned()
        } else {
            format!("the test suites for {}", labs.join(", "))
        }
    }
}

/// Waits for the lock on `file`, and shows the wait to the user. Returns an error if a signal
/// arrives first.
fn wait_for_lock(file: &File) -> io::Result<()> {
    let mut activity = None;
    grader_base::signals::wait_for_lock(|| {
        let result = file.try_lock();
        if matches!(result, Err(TryLockError::WouldBlock)) && activity.is_none() {
            activity
                .insert(Activity::new("building the test suites".to_owned()))
                .waits(OTHER_BUILDS);
        }
        result
    })
}

/// Returns the default features of the toolkit's `package`, in the form `package/feature`.
fn default_features(toolkit: &Toolkit, package: &str) -> io::Result<Vec<String>> {
    let text = fs::read_to_string(toolkit.package_folder(package).join(Manifest::FILE))?;
    let manifest: Table = text.parse().map_err(io::Error::other)?;
    let names = manifest.get("features").and_then(|features| features.get("default")?.as_array());
    let names = names.into_iter().flatten().filter_map(toml::Value::as_str);
    Ok(names.map(|name| format!("{package}/{name}")).collect())
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;

    #[test]
    fn starter_code_enables_only_the_cargo_features_of_required_labs() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
        let all_features =
            default_features(&Toolkit::find(Some(&root)).expect("a clone"), HARNESS).expect("read");
        for labs in Labs::single_labs() {
            let texts = labs.with_bases().flat_map(|lab| &lab.starter.files);
            let wanted: FeatureSet = texts.flat_map(|(_, text)| mentioned_in(text)).collect();
            let selected: Vec<_> =
                all_features.iter().filter(|feature| wanted.contains(*feature)).cloned().collect();
            let expected: Vec<_> =
                labs.with_bases().map(|lab| format!("harness/{}", lab.name)).collect();
            assert_eq!(selected, expected);
        }
    }

    #[test]
    fn build_description_lists_the_selected_labs() {
        let features = ["harness/raft", "harness/kv", "submission-deps/rand"].map(str::to_owned);
        let choice =
            FeatureSelection { features: Some(features.into()), ..FeatureSelection::default() };
        assert_eq!(choice.description(), "the test suites for raft, kv");
    }

    #[test]
    fn renamed_dependency_is_detected_by_package_name() {
        let manifest = "[package]\nname = 'a'\n[dependencies]\nre = { package = 'regex' }";
        assert!(mentioned_in(manifest).contains("submission-deps/regex"));
        assert!(!mentioned_in("let regex = 1;").contains("submission-deps/regex"));
    }
}
