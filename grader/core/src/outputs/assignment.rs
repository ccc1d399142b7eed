//! Determines the assignment and the owner of a result. Classroom 50 requires this information, and
//! a report does not contain it.

use std::env;

use reports::classroom50::About;

use crate::exit::{Result, Stop};
use crate::settings::AssignmentSettings;

/// Prefix of the git tag that marks a submission.
const SUBMIT_TAG_PREFIX: &str = "submit/";

/// The environment variable in which the Classroom 50 runner passes the submission's git tag.
const TAG_VARIABLE: &str = "SUBMISSION_TAG";

/// Collects the assignment details for Classroom 50. Each value comes from the first of these
/// sources that has it: a `CLASSROOM50_*` variable, a variable of the Classroom 50 runner, the
/// settings file, or a variable of GitHub Actions. Empty values are ignored, because Classroom 50
/// rejects them.
///
/// # Errors
/// Fails if a required value is missing, or if the submission's tag does not start with `submit/`.
pub(super) fn resolve_details(settings: &AssignmentSettings) -> Result<About> {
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
    let tag = non_empty_env("GITHUB_REF_NAME").filter(|name| name.starts_with(SUBMIT_TAG_PREFIX));
    let submission = resolve_value("submission", TAG_VARIABLE, submission, tag)?;
    if !submission.starts_with(SUBMIT_TAG_PREFIX) {
        return Err(Stop::usage(format!(
            "the submission's git tag is `{submission}`, but `--classroom50` needs a tag that \
             starts with `{SUBMIT_TAG_PREFIX}`. Set `CLASSROOM50_SUBMISSION` to such a tag"
        )));
    }
    let commit = resolve_value("commit", "COMMIT_URL", commit, non_empty_env("GITHUB_SHA"))?;
    let individual = Some("individual".to_owned());
    Ok(About {
        classroom: resolve_value("classroom", "CLASSROOM", classroom, None)?,
        assignment: resolve_value("assignment", "ASSIGNMENT", assignment, None)?,
        assignment_type: resolve_value(
            "assignment-type",
            "ASSIGNMENT_TYPE",
            assignment_type,
            individual,
        )?,
        owner: resolve_value("owner", "OWNER", owner, non_empty_env("GITHUB_REPOSITORY_OWNER"))?,
        release: resolve_value("release", "RELEASE_URL", release, Some(submission.clone()))?,
        review: resolve_value("review", "REVIEW_URL", review, Some(commit.clone()))?,
        commit,
        submission,
    })
}

fn non_empty_env(name: &str) -> Option<String> {
    env::var(name).ok().filter(|value| !value.is_empty())
}

/// Returns the value for `key` from the first source that has one: the `CLASSROOM50_*` variable,
/// the runner's variable `runner_var`, `setting`, or `default`.
fn resolve_value(
    key: &str,
    runner_var: &str,
    setting: Option<String>,
    default: Option<String>,
) -> Result<String> {
    let our_var = format!("CLASSROOM50_{}", key.to_uppercase().replace('-', "_"));
    // Read the runner's variable only inside the Classroom 50 runner. Elsewhere, a variable such as
    // `OWNER` may have an unrelated meaning.
    let runner_value = non_empty_env(TAG_VARIABLE).and_then(|_| non_empty_env(runner_var));
    let setting = setting.filter(|value| !value.is_empty());
    non_empty_env(&our_var).or(runner_value).or(setting).or(default).ok_or_else(|| {
        Stop::usage(format!(
            "`--classroom50` needs a value for `{key}`. Set `{key}` in the `[assignment]` table of \
             `grader.toml`, or set the environment variable `{our_var}`"
        ))
    })
}
