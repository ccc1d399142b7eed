//! The traits that a backend implements for the `grader` command. [`Find`] locates submissions,
//! [`Build`] builds a submission, and [`List`] lists the tests that a class is graded with.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use handin::Found;
use protocol::Catalogue;
use reports::model::TestReport;
use sha2::{Digest, Sha256};

use crate::exit::{Result, Stop};
use crate::harness::{Harness, Needs};

/// A submission that a backend can [`Build`].
pub trait Buildable {
    /// Returns the submission's folder or file, as it appears in reports and replay commands.
    fn path(&self) -> &Path;

    /// Adds the parts of the submission that the build uses to `hash`. If the submission is
    /// rejected, adds all of its files.
    fn hash(&self, hash: &mut Sha256);

    /// Returns whether the submission is rejected before it is compiled.
    fn is_rejected(&self) -> bool {
        false
    }

    /// Returns the command-line options that select this submission.
    fn options(&self) -> Vec<OsString> {
        vec!["-S".into(), self.path().into()]
    }

    /// Returns whether the toolkit's suites test the submission through the labs' standard
    /// interfaces (contracts). If not, the submission shares a process with a course's own tests,
    /// and its runs may need the real clock.
    fn has_contracts(&self) -> bool {
        true
    }

    /// Returns whether the simulated clock has a calendar date in this submission's runs. If so, a
    /// replay must be given the same date.
    fn has_date(&self) -> bool {
        false
    }

    /// Returns whether the build failure `stop` points to a mistake in the submission. If not, the
    /// grading machine may have caused the failure.
    fn explains(&self, stop: &Stop) -> bool {
        !stop.mistakes.is_empty()
    }

    /// Returns whether the submission is an unchanged copy of the source files in the course's test
    /// folder. Test files are not compared. Only Go submissions can return `true`.
    fn is_the_courses(&self) -> bool {
        false
    }
}

/// Finds submissions of type `S` in an upload.
pub trait Find<S> {
    /// Returns whether `folder` itself is a submission.
    fn is_submission(&self, folder: &Path) -> bool;

    /// Returns the submissions in `folder` and in its subfolders, down to `depth` levels. Symlinks
    /// are followed only if they point inside `root`.
    fn all(&self, folder: &Path, root: &Path, depth: usize) -> Vec<Found<S>>;
}

/// Builds submissions of type `S`.
pub trait Build<S> {
    /// Builds `submission` for the runs that `needs` describes, and lists its tests.
    fn build(&self, submission: &S, needs: Needs<'_>) -> Result<Harness>;

    /// Checks that this machine works, by building and running a known-good submission (a
    /// [trial](crate::trial)). Called after `submission` has failed. `output` is the tool output
    /// from that failure.
    fn trial(&self, submission: &S, output: &str) -> Result<()>;
}

/// Describes the tests that are used to grade all submissions of a class.
pub trait List {
    /// Returns the catalogue of the suites that the class is graded with.
    fn suites(&self) -> Result<Catalogue>;

    /// Returns name-value pairs for everything that affects a result, apart from the submission,
    /// the plan and the seed. Examples are the compiler version and the sandbox mode.
    fn terms(&self) -> Result<Vec<(&'static str, String)>>;

    /// Returns the folder of the tests, if the user specified it with `--tests`.
    fn folder(&self) -> Option<&Path>;

    /// Returns the course's source files as (path, text) pairs, and a search string. Searching the
    /// files for that string finds the definition of `test`.
    fn definition(&self, test: &TestReport) -> (Vec<(PathBuf, String)>, String);
}

/// Adds `part` to `hash` with a length prefix, so that different lists of parts never produce the
/// same hash input.
pub fn add(hash: &mut Sha256, part: impl AsRef<[u8]>) {
    hash.update((part.as_ref().len() as u64).to_le_bytes());
    hash.update(part);
}
