//! The flags of `grader check`.

use clap::Args;

use super::SubmissionArgs;

/// The arguments of `grader check`.
#[derive(Debug, Args)]
// Hide the flags that do not apply, because `grader check` can only talk to a server. If one of
// these flags is given anyway, the command rejects it with an explanation.
#[command(mut_arg("tests", |arg| arg.hide(true)), mut_arg("race", |arg| arg.hide(true)))]
#[command(mut_arg("harness", |arg| arg.hide(true)), mut_arg("reference", |arg| arg.hide(true)))]
pub struct CheckArgs {
    /// The options that select the submission.
    #[command(flatten)]
    pub submission: SubmissionArgs,
}
