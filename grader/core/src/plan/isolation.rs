//! Decides whether each server of a run gets a separate process.

use protocol::Isolation;

use super::submission::Source;
use crate::cli::SubmissionArgs;
use crate::exit::{Result, Stop};
use crate::settings::Settings;

/// Resolves the `requested` isolation mode. `auto` stays `auto` if `is_own_code` is true and this
/// is not a CI job. Otherwise `auto` becomes `full`. `is_own_code` means that the user is testing
/// their own code.
pub fn resolve(requested: Isolation, is_own_code: bool) -> Isolation {
    match requested {
        Isolation::Auto if !is_own_code || protocol::is_ci() => Isolation::Full,
        requested => requested,
    }
}

/// Returns `true` if `source` is the user's own Rust package. This means that the user passed
/// `--reference`, or specified no submission in the flags or the settings.
pub fn is_own_code(source: &Source, args: &SubmissionArgs, settings: &Settings) -> bool {
    let is_named = args.submission.is_some() || settings.submission.is_some();
    source.package().is_some() && (args.reference || !is_named)
}

/// Rejects `--isolation none` for servers that are started by a command, because these always run
/// in separate processes.
pub fn validate(isolation: Isolation, source: &Source) -> Result<()> {
    if isolation == Isolation::None && source.servers().is_some() {
        let message = "cannot use `--isolation none`, because servers that are started by \
                       `node.toml` or `--node` always run in separate processes. Remove \
                       `--isolation none`";
        return Err(Stop::usage(message));
    }
    Ok(())
}
