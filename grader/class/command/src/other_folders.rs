//! Recognizes a download whose uploads another grades folder has already graded.
//!
//! The default grades folder is named after the download, and a browser gives a second download a
//! new name. The second download would then be graded without the earlier uploads and answers. The
//! instructor may also pass the download of an earlier lab by mistake.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use class_ledger::doubt::Doubt;
use class_ledger::download::label;
use class_ledger::ledger::Ledger;
use class_ledger::overlap::{Overlap, first_use};
use reports::class::{Class, Topic};
use reports::{Shard, replay};

use crate::plan::{ClassPlan, default_out_folder};
use crate::state::{self, ClassState, LEDGER_FILE};

/// Returns the doubt about the current download, if another grades folder has graded its uploads
/// first. `suites` are the IDs of the selected suites, if known.
pub(crate) fn check(plan: &ClassPlan, state: &ClassState, suites: &[String]) -> Option<Doubt> {
    // The command that merges the shards makes this check.
    if plan.shard != Shard::ALL {
        return None;
    }
    let earlier_labs: BTreeSet<&PathBuf> = state.term.labs.iter().map(|lab| &lab.folder).collect();
    let mut folders = neighbours(&default_out_folder(&plan.download, Shard::ALL));
    folders.extend(earlier_labs.iter().copied().cloned());
    folders.remove(&plan.out_folder.canonicalize().ok()?);
    let compare = |folder: &PathBuf| {
        let (ledger, other_due) = state::read_other_ledger(folder)?;
        let overlap = state.ledger.overlap_with(&ledger)?;
        let deadlines = other_due.zip(state.term.stored.due);
        let is_due_equal = deadlines.map(|(other, own)| other == own);
        // The deadline of a lab may be extended between two downloads. So a different deadline
        // shows another lab only if the instructor has also chosen a different folder.
        let is_other_lab = earlier_labs.contains(folder)
            || (is_due_equal == Some(false) && plan.is_out_chosen)
            || (is_due_equal != Some(true) && has_other_suites(folder, suites));
        let Overlap { total, in_both, repeated, continued, download } = overlap;
        // The clones for the next lab also continue the clones for this lab.
        let common = if is_other_lab || is_due_equal == Some(false) { repeated } else { continued };
        let is_suspicious = if is_other_lab {
            common > 1 && common * 2 > total
        } else {
            !plan.is_out_chosen && common > 0 && common * 4 >= in_both
        };
        let doubt = || doubt(&state.ledger, folder, &overlap, common, is_other_lab);
        is_suspicious.then(|| (first_use(download), doubt()))
    };
    let (_, doubt) = folders.iter().filter_map(compare).min_by_key(|(first_use, _)| *first_use)?;
    Some(doubt)
}

/// Returns the canonical paths of the grades folders beside `default_folder`, and of that folder
/// itself. Omits the default folders of its shards.
pub(crate) fn neighbours(default_folder: &Path) -> BTreeSet<PathBuf> {
    let name = |path: &Path| path.file_name().unwrap_or_default().to_string_lossy().into_owned();
    let is_shard = |folder: &Path| {
        name(folder).strip_prefix(&name(default_folder)).is_some_and(|rest| rest.contains("-of-"))
    };
    let entries = default_folder.parent().and_then(|parent| fs::read_dir(parent).ok());
    let folders = entries.into_iter().flatten().flatten().map(|entry| entry.path());
    let graded = folders.filter(|folder| folder.join(LEDGER_FILE).is_file() && !is_shard(folder));
    graded.filter_map(|folder| folder.canonicalize().ok()).collect()
}

/// Returns whether the class in `folder` was graded with none of the `suites`.
fn has_other_suites(folder: &Path, suites: &[String]) -> bool {
    let Ok(summary) = Class::read(folder) else { return false };
    let graded = summary.suites();
    !graded.is_empty() && !suites.is_empty() && suites.iter().all(|id| !graded.contains(&&**id))
}

/// Creates the question about `folder`, which has already graded `common` of the uploads.
fn doubt(
    ledger: &Ledger,
    folder: &Path,
    overlap: &Overlap<'_>,
    common: usize,
    is_other_lab: bool,
) -> Doubt {
    let working_folder = std::env::current_dir().and_then(fs::canonicalize).unwrap_or_default();
    let nearby = folder.strip_prefix(working_folder).ok().filter(|path| path.file_name().is_some());
    let folder = nearby.unwrap_or(folder).to_string_lossy();
    let (question, name, meaning) = if is_other_lab {
        let download = label(ledger.download_index(&ledger.current_download).unwrap_or_default());
        let question = format!(
            "That folder seems to belong to another lab. Is this the right download? If not, pass \
             this lab's download, and add `--ignore {download}`."
        );
        (question, "right-download", "yes, grade this download for this lab too")
    } else {
        let question = format!(
            "The earlier uploads, answers and repairs in that folder do not count in a new \
             folder, so grades may be wrong. Should the class be graded from scratch? To continue \
             the earlier grading instead, run the command again with `{}`.",
            replay::line(["--out", &folder])
        );
        (question, "from-scratch", "yes, grade without the other grades folder")
    };
    let text = format!(
        "{common} of the {} submissions in this download were already graded into `{folder}`. \
         {question}",
        overlap.total
    );
    Doubt::new(Topic::Class, &["other folder", &overlap.download.series], &text)
        .with_accept(name, meaning)
}
