//! A class in a temporary folder, for tests that grade several downloads in turn.

use std::fs;
use std::ops::Deref;
use std::process::Command;
use std::sync::Mutex;

use grader_core::plan::TestPlan;
use grader_core::plan::submission::{Executable, Source};
use reports::Report;
use reports::class::{Class, Row};

use super::test_folder::TestFolder;
use crate::exit::Result;
use crate::histories::fake_examiner::{
    FakeExaminer, FakeRuns, library_source, parse_plan, run_plan,
};
use crate::plan::ClassPlan;

/// A temporary folder with the download in `class`. As an `Examiner`, it lets every submission pass
/// and records what was tested.
pub(crate) struct TestClass {
    folder: TestFolder,
    tested: Mutex<Vec<Source>>,
}

impl Deref for TestClass {
    type Target = TestFolder;

    fn deref(&self) -> &TestFolder {
        &self.folder
    }
}

impl TestClass {
    pub(crate) fn new(settings: &str) -> Self {
        let class = Self { folder: TestFolder::create(), tested: Mutex::default() };
        class.write("grader.toml", settings);
        class.write("passing/src/lib.rs", &library_source(2, 0));
        class
    }

    /// Unpacks the class that release 1.3.0 has graded. See `fixtures/record-class-1.3.0`.
    pub(crate) fn from_version_1_3() -> Self {
        let class = Self::new("");
        let archive = concat!(env!("CARGO_MANIFEST_DIR"), "/fixtures/class-1.3.0.tar.gz");
        let status = Command::new("tar").args(["xzf", archive, "-C"]).arg(class.path("")).status();
        assert!(status.expect("tar").success());
        class
    }

    pub(crate) fn remove(&self, folder: &str) {
        fs::remove_dir_all(self.path(folder)).expect(folder);
    }

    /// Returns the sorted names of the entries in `folder`.
    pub(crate) fn list(&self, folder: &str) -> Vec<String> {
        let entries = confine::walk::entries(self.path(folder));
        entries.map(|entry| entry.name().to_string_lossy().into_owned()).collect()
    }

    /// Writes a Rust package. Packages with different `version`s have different digests.
    pub(crate) fn add_package(&self, folder: &str, version: usize) {
        self.write_package(folder, 2, version);
    }

    /// Parses `args`, in which `@` stands for the temporary folder.
    pub(crate) fn plan(&self, args: &str) -> ClassPlan {
        let args = format!("@/class --count 1 --seed 1 {args}");
        parse_plan(&args, self.root(), &self.path("grader.toml")).expect("a plan")
    }

    /// Grades the class. Returns the exit code and the submissions that were tested.
    pub(crate) fn run(&self, args: &str) -> (u8, Vec<Source>) {
        let code = run_plan(self.plan(args), self).expect(args);
        (code, std::mem::take(&mut self.tested.lock().expect("no panic")))
    }

    /// Returns the row `id` in the summary of the grades folder `out`.
    pub(crate) fn row(&self, out: &str, id: &str) -> Option<Row> {
        let rows = Class::read(&self.path(out)).expect("a summary").submissions;
        rows.into_iter().find(|row| row.id == id)
    }
}

impl FakeRuns for TestClass {
    fn report(&self, source: &Source, plan: &TestPlan) -> Result<Report> {
        self.tested.lock().expect("no panic").push(source.clone());
        let passing = Source::Harness(Executable(self.path("passing")));
        FakeExaminer.report(&passing, plan)
    }
}
