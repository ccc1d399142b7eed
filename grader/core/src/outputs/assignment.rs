//! The assignment of a result, and its owner: Classroom 50 needs them, and a report does not say
//! them.

use std::env;

use reports::classroom50::About;

use crate::exit::{Result, Stop};
use crate::settings::AssignmentSettings;

/// Prefix of a submission's tag.
const SUBMIT: &str = "submit/";

/// The variable in which Classroom 50's runner has that tag.
const TAG: &str = "SUBMISSION_TAG";

/// Finds them in our variables, those of Classroom 50's runner, the settings file, or what GitHub
/// Actions says, in this order. Classroom 50 refuses empty values, so none is.
///
/// # Errors
/// When something is nowhere to be found, or the submission's tag has another prefix.
pub(super) fn about(settings: &AssignmentSettings) -> Result<About> {
    let AssignmentSettings {
        classroom,
        assignment,
        assignment_type,
        owner,
        submission,
        commit,
        release,
        review,
    } = settings.clone();
    let tag = variable("GITHUB_REF_NAME").filter(|name| name.starts_with(SUBMIT));
    let submission = known("submission", TAG, submission, tag)?;
    if !submission.starts_with(SUBMIT) {
        return Err(Stop::usage(format!(
            "--classroom50: the submission's tag begins with `{SUBMIT}`, not `{submission}`"
        )));
    }
    let commit = known("commit", "COMMIT_URL", commit, variable("GITHUB_SHA"))?;
    let individual = Some("individual".to_owned());
    Ok(About {
        classroom: known("classroom", "CLASSROOM", classroom, None)?,
        assignment: known("assignment", "ASSIGNMENT", assignment, None)?,
        assignment_type: known("assignment-type", "ASSIGNMENT_TYPE", assignment_type, individual)?,
        owner: known("owner", "OWNER", owner, variable("GITHUB_REPOSITORY_OWNER"))?,
        release: known("release", "RELEASE_URL", release, Some(submission.clone()))?,
        review: known("review", "REVIEW_URL", review, Some(commit.clone()))?,
        commit,
        submission,
    })
}

fn variable(name: &str) -> Option<String> {
    env::var(name).ok().filter(|value| !value.is_empty())
}

/// The value of `key`, which the runner has in the variable `of_runner`.
fn known(key: &str, of_runner: &str, set: Option<String>, usual: Option<String>) -> Result<String> {
    let ours = format!("CLASSROOM50_{}", key.to_uppercase().replace('-', "_"));
    // Outside of the runner, a name such as `OWNER` may mean anything.
    let of_runner = variable(TAG).and_then(|_| variable(of_runner));
    let set = set.filter(|value| !value.is_empty());
    variable(&ours).or(of_runner).or(set).or(usual).ok_or_else(|| {
        Stop::usage(format!(
            "--classroom50 needs `{key}` in [assignment] of grader.toml, or the variable {ours}"
        ))
    })
}
