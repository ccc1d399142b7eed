//! Creates the flags that come from a list, and therefore cannot be declared with clap's derive
//! macro.

use clap::Arg;

/// Returns the flag `--name`, with an environment variable that is named after the flag. `-h` shows
/// `summary`, and `--help` also shows `details`.
pub(super) fn flag_with_variable(name: &'static str, summary: &'static str, details: &str) -> Arg {
    let variable = format!("GRADER_{}", name.to_uppercase().replace('-', "_"));
    let flag = Arg::new(name).long(name).env(variable).hide_env_values(true);
    flag.help(summary).long_help(format!("{summary}\n\n{details}"))
}
