//! Builds the command that audits one solution again. The command repeats the same runs, because
//! the seed of each run is derived from the base seed.

use crate::audit::Audit;
use crate::terminal::text::plain;

/// Returns the command that audits the solution `lab`/`name` again. `count_flag` sets the number of
/// iterations, for example `--count 50`.
///
/// Names need no escaping for the shell or the regular expression, because they contain only
/// letters, digits and hyphens.
pub(super) fn rerun_command(lab: &str, name: &str, count_flag: &str, audit: &Audit) -> String {
    let Audit { real_count, seed, exhaustive, .. } = audit;
    let extra_flag = if *exhaustive { " --exhaustive" } else { "" };
    plain(&format!(
        "grader audit --only '^{lab}/{name}$' {count_flag}{extra_flag} --real-count {real_count} \
         --seed {seed}"
    ))
}
