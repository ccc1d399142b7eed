//! The first line of the journal, and the check that grading continues with the same settings.

use std::collections::BTreeMap;
use std::path::Path;

use reports::terms::{COMPILER, difference, grader_version_terms};
use serde::{Deserialize, Serialize};

use crate::exit::{Result, Stop};
use crate::stored_keys;

/// The schema identifier of the current journal format.
pub(super) const SCHEMA: &str = "lab-class-journal/2";

/// The schema identifier of the first journal format. In that format, lines have no test counts,
/// and the reports are next to the journal file. When the grader continues such an old journal, it
/// writes the new lines in the current format.
pub(super) const SCHEMA_1: &str = "lab-class-journal/1";

/// Names of the settings that select the tests and their runs. They affect the class summary, so
/// they must always equal the settings in the journal. The other settings matter only for new test
/// runs, and may differ if another version of the grader created the journal.
const SELECTION_SETTINGS: [&str; 6] =
    ["suite", "test", "count", "explore", "clock", stored_keys::COURSE_TESTS_SETTING];

/// The seed and the settings that a class is graded with. They are the first line of the journal.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct GradingParams {
    /// The schema identifier of the journal, which is [`SCHEMA`] for a new journal.
    pub(crate) schema: String,
    /// The base seed of all test runs.
    pub(crate) seed: u64,
    /// All settings other than the seed that affect a test result, keyed by the name of the flag or
    /// setting.
    pub settings: BTreeMap<String, String>,
    /// Whether these parameters have already been compared with an existing journal. If so, any
    /// journal that is compared later must come from the same grader version as that first journal.
    #[serde(skip)]
    is_binding: bool,
    /// Describes how the grader that created the journal differs from the running grader. `None` if
    /// there is no difference.
    #[serde(skip)]
    pub(super) other_grader: Option<String>,
}

impl GradingParams {
    /// Checks that grading of the class in `folder` can continue with the new parameters `params`.
    /// `self` contains the parameters with which the class was graded so far. Copies the seed of
    /// `self` to `params` unless `seed_given` is true. On a mismatch, the error message ends with
    /// `advice`.
    pub(super) fn check_compatible(
        &self,
        params: &mut Self,
        seed_given: bool,
        folder: &Path,
        advice: &str,
    ) -> Result<()> {
        let folder = folder.display();
        // Ignore the compiler setting if only one of `self` and `params` has it. Installing or
        // removing Rust does not affect a class that does not use Rust.
        let mut earlier = self.clone();
        if let Some(compiler) =
            self.settings.get(COMPILER).or(params.settings.get(COMPILER)).cloned()
        {
            for settings in [&mut earlier.settings, &mut params.settings] {
                settings.entry(COMPILER.to_owned()).or_insert_with(|| compiler.clone());
            }
        }
        if !std::mem::replace(&mut params.is_binding, true) {
            params.adopt_grader_of(&earlier);
        }
        if !seed_given {
            params.seed = self.seed;
        }
        let reason = match difference(&earlier.settings, &params.settings) {
            Some(reason) => reason,
            None if self.seed != params.seed => {
                format!("the seed was {}, but is now {}", self.seed, params.seed)
            }
            None => return Ok(()),
        };
        Err(Stop::usage(format!(
            "the class in `{folder}` was graded with different settings: {reason}. {advice}"
        )))
    }

    /// If `earlier` comes from a different grader, records the difference and adopts all settings
    /// of `earlier` except those in `SELECTION_SETTINGS`.
    fn adopt_grader_of(&mut self, earlier: &Self) {
        self.other_grader = if earlier.schema == self.schema {
            let [earlier_grader, current_grader] =
                [earlier, self].map(|params| grader_version_terms(&params.settings));
            // Prefer the version number to a hash, because the version tells the instructor what to
            // install.
            let other_version = earlier_grader
                .get("version")
                .filter(|old| current_grader.get("version") != Some(old));
            other_version
                .map(|version| format!("version {version}"))
                .or_else(|| difference(&earlier_grader, &current_grader))
        } else {
            Some(format!("the grading journal has the format `{}`", earlier.schema))
        };
        if self.other_grader.is_some() {
            let mut current_settings =
                std::mem::replace(&mut self.settings, earlier.settings.clone());
            let selection = SELECTION_SETTINGS
                .map(|key| (key.into(), current_settings.remove(key).unwrap_or_default()));
            self.settings.extend(selection);
            self.schema.clone_from(&earlier.schema);
        }
    }

    /// Creates the parameters for a new journal from `seed` and `settings`.
    pub(crate) fn new(seed: u64, settings: BTreeMap<String, String>) -> Self {
        Self { schema: SCHEMA.to_owned(), seed, settings, is_binding: false, other_grader: None }
    }
}
