//! Implements `grader merge`, which combines the results of several shards into one report.

use std::collections::BTreeSet;
use std::path::PathBuf;

use reports::Shard;
use reports::merge::{Merged, Parts};
use reports::part::{FailedBuild, PartError, Plan};

use super::{report, run};
use crate::build;
use crate::cli::MergeArgs;
use crate::exit::{Result, SETUP, Stop};
use crate::outputs::Outputs;
use crate::plan::BaseConfig;
use crate::plan::scoring::ScoringRules;
use crate::terminal;

/// Merges the result files of a session's shards, and writes the report as if the whole session had
/// run on this machine.
pub(crate) fn merge_shards(args: MergeArgs, base: &BaseConfig) -> Result<u8> {
    let outputs = Outputs::open(args.outputs, base)?;
    let setup_error = |error: PartError| Stop::new(SETUP, error.to_string());
    let mut non_empty_parts = args.parts.clone();
    non_empty_parts.retain(|part| {
        let is_empty = part.metadata().is_ok_and(|file| file.is_file() && file.len() == 0);
        if is_empty {
            terminal::warn(&format!(
                "the shard file `{}` is empty. That shard stopped before it recorded any test run",
                part.display()
            ));
        }
        !is_empty
    });
    let parts = if non_empty_parts.is_empty() { &args.parts } else { &non_empty_parts };
    check_builds(parts, &outputs)?;
    let (first, others) = parts.split_first().expect("a part is required");
    let parts = Parts::open(first, others).map_err(setup_error)?;
    check_settings(parts.plan(), base)?;
    let mut scoring = ScoringRules::new(&base.settings)?;
    scoring.hide(&parts.plan().hidden);
    let mut missing = parts.missing();
    let Merged { report, unfinished } = parts.merge().map_err(setup_error)?;
    missing.extend(unfinished);
    missing.sort();
    if !missing.is_empty() && !args.accept_missing {
        return Err(Stop::new(SETUP, missing_shards_message(&missing)));
    }
    let report = report::with_points(&report, &outputs, &scoring, args.accept_missing)?;
    let shown = outputs.visible(&report, &scoring);
    let text = outputs.screen().render(&shown, base.detail);
    let print_result = outputs.screen().print(&text);
    let write_result = outputs.write(&report, &scoring);
    if !base.settings.history.off {
        run::publish::save_to_history(&outputs.for_history(&report, &scoring), base);
    }
    write_result.and(print_result)?;
    Ok(run::report_exit_code(&report, &shown))
}

/// Returns an error if one of the shard files `parts` records a failed build. If the build has
/// failed in every shard of the session, also writes that failure to `outputs`.
fn check_builds(parts: &[PathBuf], outputs: &Outputs) -> Result<()> {
    let failures: Vec<_> = parts.iter().filter_map(|part| FailedBuild::read(part)).collect();
    let Some((part, FailedBuild { message, details })) = failures.first() else { return Ok(()) };
    let failed_shards: BTreeSet<Shard> = failures.iter().map(|(part, _)| part.shard).collect();
    if failures.len() < parts.len() || failed_shards.len() as u64 != part.shard.total() {
        let message = format!(
            "shard {} could not test the submission, but not all shards confirm this. A shard file \
             is missing, the shards have different code, or a machine is faulty. Run all shards \
             again with the same code",
            part.shard
        );
        return Err(Stop::new(SETUP, message));
    }
    let details = details.iter().flat_map(|line| [line, "\n"]).collect();
    let stop = Stop::does_not_build(message).with_details(details);
    outputs.write_failure(&stop, &part.session)?;
    Err(stop)
}

/// Returns an error if the settings define tests or limits that the shards of `plan` did not use.
fn check_settings(plan: &Plan, base: &BaseConfig) -> Result<()> {
    match (&plan.settings, build::settings_hash(&base.settings)?) {
        (Some(used), Some(current)) if *used != current => Err(Stop::usage(
            "the shards did not use the tests and limits of this settings file, and `grader merge` \
             cannot apply them afterwards. Run the shards again with the same `--config`",
        )),
        _ => Ok(()),
    }
}

/// Returns the error message that lists the missing or unfinished `shards`, which the user must
/// run.
fn missing_shards_message(shards: &[Shard]) -> String {
    let names: Vec<String> = shards.iter().map(|shard| format!("--shard {shard}")).collect();
    format!(
        "some shards are missing or did not finish. Repeat the `grader run` command once for each \
         of these shards: {}. To merge the incomplete results instead, pass `--accept-missing`",
        names.join(", ")
    )
}
