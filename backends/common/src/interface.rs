//! What the command asks of a backend: to [`Find`] submissions of its kind, to [`Build`] one, and
//! to [`List`] the tests that a class is graded by.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use handin::Found;
use protocol::Catalogue;
use reports::model::TestReport;
use sha2::{Digest, Sha256};

use crate::exit::{Result, Stop};
use crate::harness::{Harness, Needs};

/// A submission of some kind, as a backend takes it to [`Build`] it.
pub trait Buildable {
    /// Its folder or file, as replay lines and reports name it.
    fn path(&self) -> &Path;

    /// Adds to `hash` all that is taken of it. If it is refused, that is all of its files.
    fn hash(&self, hash: &mut Sha256);

    /// Like [`hash`](Self::hash), as version 1.1 did it. Stored classes know it by that hash.
    fn former_hash(&self, hash: &mut Sha256) {
        self.hash(hash);
    }

    /// The options that name it on a command line.
    fn options(&self) -> Vec<OsString> {
        vec!["-S".into(), self.path().into()]
    }

    /// Whether our suites test it, through contracts. Otherwise it shares a process with the tests
    /// of a course, and its runs may need the real clock.
    fn has_contracts(&self) -> bool {
        true
    }

    /// Whether the simulated clock of its runs has a date, which a replay must then be told.
    fn has_date(&self) -> bool {
        false
    }

    /// Whether its failed build shows a mistake of its own, so that the machine is not suspected.
    fn explains(&self, stop: &Stop) -> bool {
        !stop.mistakes.is_empty()
    }

    /// Whether each of its sources is as in the folder with the course's tests.
    fn is_the_courses(&self) -> bool {
        false
    }
}

/// Finds submissions in what somebody handed in, and gives each as an `S`.
pub trait Find<S> {
    /// Whether `folder` is a submission itself.
    fn is_submission(&self, folder: &Path) -> bool;

    /// The submissions in `folder` and at most `depth` folders down. Links are followed as long as
    /// they stay in `root`.
    fn all(&self, folder: &Path, root: &Path, depth: usize) -> Vec<Found<S>>;
}

/// Builds submissions of the kind `S`.
pub trait Build<S> {
    /// Builds `submission` for the runs that `needs` names, and lists its tests.
    fn build(&self, submission: &S, needs: Needs<'_>) -> Result<Harness>;

    /// Makes the [trial](crate::trial) for `submission`, whose failure has printed `output`.
    fn trial(&self, submission: &S, output: &str) -> Result<()>;
}

/// The tests that all submissions of a class are graded by.
pub trait List {
    /// Their suites.
    fn suites(&self) -> Result<Catalogue>;

    /// All that a result depends on besides submission, plan and seed, in words.
    fn terms(&self) -> Result<Vec<(&'static str, String)>>;

    /// Their folder, if `--tests` names one.
    fn folder(&self) -> Option<&Path>;

    /// The course's source files with their texts, and the words that define `test` in one.
    fn definition(&self, test: &TestReport) -> (Vec<(PathBuf, String)>, String);
}

/// Adds `part` to `hash`, so that no two lists of parts give the same bytes.
pub fn add(hash: &mut Sha256, part: impl AsRef<[u8]>) {
    hash.update((part.as_ref().len() as u64).to_le_bytes());
    hash.update(part);
}
