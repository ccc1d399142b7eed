//! Decides whether the servers of a command's runs have processes of their own.

use protocol::Isolation;

use super::submission::Source;
use crate::cli::SubmissionArgs;
use crate::exit::{Result, Stop};
use crate::settings::Settings;

/// The isolation that was `asked` for. `auto` is `full` unless the code `is_own` and the result is
/// for nobody else.
pub(crate) fn resolve(asked: Isolation, is_own: bool) -> Isolation {
    match asked {
        Isolation::Auto if !is_own || protocol::is_ci() => Isolation::Full,
        asked => asked,
    }
}

/// Whether `source` is the reference, or the package in the current folder.
pub fn is_own(source: &Source, args: &SubmissionArgs, settings: &Settings) -> bool {
    let is_named = args.submission.is_some() || settings.submission.is_some();
    source.package().is_some() && (args.reference || !is_named)
}

/// Refuses one process for servers that a command starts.
pub fn check(isolation: Isolation, source: &Source) -> Result<()> {
    if isolation == Isolation::None && source.servers().is_some() {
        let why = "servers that a command starts always have processes of their own; leave out \
                   --isolation none";
        return Err(Stop::usage(why));
    }
    Ok(())
}
