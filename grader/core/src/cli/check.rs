//! The flags of `grader check`.

use clap::Args;

use super::SubmissionArgs;

/// `grader check`.
#[derive(Debug, Args)]
// Nothing but a server can be talked to; these are refused with a reason.
#[command(mut_arg("tests", |arg| arg.hide(true)), mut_arg("race", |arg| arg.hide(true)))]
#[command(mut_arg("harness", |arg| arg.hide(true)), mut_arg("reference", |arg| arg.hide(true)))]
pub struct CheckArgs {
    /// Which submission.
    #[command(flatten)]
    pub submission: SubmissionArgs,
}
