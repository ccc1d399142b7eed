//! Creates the flags that come from a list, and therefore cannot be declared with clap's derive
//! macro.

use clap::Arg;

/// Returns the flag `--name`, with an environment variable that is named after the flag. `-h` shows
/// `summary`, and `--help` also shows `details`.
pub(super) fn flag_with_variable(name: &'static str, summary: &'static str, details: &str) -> Arg {
    let flag = Arg::new(name).long(name).env(variable_for_flag(name)).hide_env_values(true);
    flag.help(summary).long_help(format!("{summary}\n\n{details}"))
}

/// Returns the name of the environment variable for the flag `--name`.
pub(super) fn variable_for_flag(name: &str) -> String {
    format!("GRADER_{}", name.to_uppercase().replace('-', "_"))
}
