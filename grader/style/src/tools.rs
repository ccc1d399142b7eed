//! Builds the command-line arguments for rustfmt and clippy-driver that the style rules rely on.
//!
//! The grader runs both tools in the submission's folder. It uses the same sandbox as for the
//! submission, because a macro that the tools expand is the submission's code.

use crate::lints::{self, Lint};

/// Returns the arguments for running `rustfmt` on one file.
///
/// rustfmt reads the file's text from standard input and writes the formatted text to standard
/// output. If it exits with a nonzero code, standard error contains the reason.
///
/// rustfmt runs in the file's folder, so the submission's `rustfmt.toml` applies as it does for
/// `cargo fmt`. Only its `disable_all_formatting` option is overridden. To require a uniform style
/// instead, pass the path of another `rustfmt.toml` as `config`.
pub fn rustfmt(edition: &str, config: Option<&str>) -> Vec<String> {
    let mut args =
        ["--edition", edition, "--emit", "stdout", "--quiet"].map(str::to_owned).to_vec();
    args.extend(["--config", "disable_all_formatting=false"].map(str::to_owned));
    args.extend(
        config.into_iter().flat_map(|config| ["--config-path".to_owned(), config.to_owned()]),
    );
    args
}

/// Returns the arguments that select the lints and the JSON output format of `clippy-driver`. The
/// diagnostics are written to standard error.
///
/// Append these arguments to rustc's arguments for the library, because the last setting for a lint
/// takes effect.
///
/// Run the driver in the submission's folder and pass the crate root as `src/lib.rs`, so that the
/// diagnostics contain relative paths. [`CONFIG_FOLDER`] specifies where clippy finds its
/// thresholds.
pub fn clippy() -> Vec<String> {
    let mut args = ["--error-format=json", "--cap-lints=warn"].map(str::to_owned).to_vec();
    args.extend(["-A", "clippy::all", "-W", "deprecated"].map(str::to_owned));
    for Lint { name: lint, even_if_allowed, .. } in lints::ENABLED_LINTS {
        let flag = if *even_if_allowed { "--force-warn" } else { "-W" };
        args.extend([flag.to_owned(), (*lint).to_owned()]);
    }
    args
}

/// The environment variable that tells `clippy-driver` which folder contains its `clippy.toml`.
///
/// With an empty folder, clippy uses its default thresholds. Without the variable, a submission
/// could set its own thresholds.
pub const CONFIG_FOLDER: &str = "CLIPPY_CONF_DIR";
