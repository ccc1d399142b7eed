//! `grader merge`.

use reports::Shard;
use reports::merge::{Merged, Parts};
use reports::part::PartError;

use super::{report, run};
use crate::cli::MergeArgs;
use crate::exit::{Result, SETUP, Stop};
use crate::outputs::Outputs;
use crate::plan::Base;
use crate::plan::marking::Marking;
use crate::terminal;

/// Joins the parts of a session, and reports on it as if it had been made here.
pub(crate) fn merge(args: MergeArgs, base: &Base) -> Result<u8> {
    let outputs = Outputs::open(args.outputs, &base.settings)?;
    let unusable = |error: PartError| Stop::new(SETUP, error.to_string());
    let mut begun = args.parts.clone();
    begun.retain(|part| {
        let is_empty = part.metadata().is_ok_and(|file| file.is_file() && file.len() == 0);
        if is_empty {
            terminal::warn(&format!(
                "{} is empty: its shard had no time for a run",
                part.display()
            ));
        }
        !is_empty
    });
    let parts = if begun.is_empty() { &args.parts } else { &begun };
    let (first, others) = parts.split_first().expect("a part is required");
    let parts = Parts::open(first, others).map_err(unusable)?;
    let is_named = parts.plan().is_named;
    let mut missing = parts.missing();
    let Merged { report, unfinished } = parts.merge().map_err(unusable)?;
    missing.extend(unfinished);
    missing.sort();
    if !missing.is_empty() && !args.accept_missing {
        return Err(Stop::new(SETUP, lacking(&missing)));
    }
    let marking = Marking::new(&base.settings)?;
    let report = report::marked(&report, &outputs, &marking)?;
    let text = outputs.screen().render(&outputs.for_screen(&report, &marking), base.detail);
    let shown = outputs.screen().print(&text);
    let written = outputs.write(&report, &marking);
    if !base.settings.history.off {
        run::keep(&report, base);
    }
    written.and(shown)?;
    Ok(run::code(&report, is_named))
}

/// Which shards have to be made, or made again.
fn lacking(shards: &[Shard]) -> String {
    let names: Vec<String> = shards.iter().map(|shard| format!("--shard {shard}")).collect();
    format!(
        "some runs are missing; make them with {}, or accept that with --accept-missing",
        names.join(", ")
    )
}
