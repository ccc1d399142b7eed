//! Whether a submission may have a dependency as it asks for it, and what it can write instead.

use semver::{Op, Version, VersionReq};

use super::manifest::Dependency;
use crate::suggest::hint;

/// Popular crates that are not allowed, and what does their job.
const REPLACEMENTS: &[(&[&str], &str)] = &[
    (&["log", "slog"], "`tracing`, which has the same macros"),
    (
        &["env_logger", "pretty_env_logger", "simple_logger", "simplelog", "tracing-subscriber"],
        "`tracing` alone: the grader shows its lines",
    ),
    (
        &["bincode", "bitcode", "borsh", "ciborium", "prost", "rmp-serde", "serde_cbor"],
        "`postcard`",
    ),
    (&["serde_derive"], "`serde` with its feature `derive`"),
    (&["async-std", "futures", "rayon", "smol", "threadpool", "tokio"], "`labrt::thread`"),
    (&["async-channel", "crossbeam", "flume"], "`labrt::channel`"),
    (&["crossbeam-utils", "dashmap", "spin"], "`labrt::sync`"),
    (&["chrono", "jiff", "time"], "`labrt::time`"),
    (&["fastrand", "getrandom", "nanoid", "uuid"], "`labrt::rand::rng()`"),
    (&["lazy_static", "once_cell"], "`std::sync::LazyLock`"),
    (&["ahash", "fnv", "fxhash", "rustc-hash"], "`hashbrown` or `indexmap`"),
    (&["color-eyre", "eyre", "failure", "snafu"], "`anyhow` or `thiserror`"),
];

/// The reason to refuse `package`, which is none of the `allowed` ones.
pub(super) fn refusal(package: &str, allowed: &[&str]) -> String {
    let replacement = REPLACEMENTS.iter().find(|(crates, _)| crates.contains(&package));
    let remedy = if let Some((_, instead)) = replacement {
        format!("; run `cargo remove {package}` and use {instead}")
    } else {
        format!(
            "{}; it may depend on {}",
            hint(package, allowed.iter().copied()),
            allowed.join(", ")
        )
    };
    format!("a submission may not depend on `{package}`{remedy}")
}

/// Checks that an allowed crate, built in `version` with `features`, is what `dependency` asks for.
///
/// # Errors
/// One line with the difference and its remedy.
pub(super) fn check(
    dependency: &Dependency,
    version: &Version,
    features: &[String],
) -> Result<(), String> {
    let Dependency { name, package, .. } = dependency;
    if let Some(origin) = dependency.origin {
        return Err(format!("`{package}` must come from the public registry; remove `{origin}`"));
    }
    if let Some(versions) = &dependency.versions {
        let wanted = VersionReq::parse(versions)
            .map_err(|error| format!("`{versions}` is not a version: {error}"))?;
        if !is_compatible(wanted, version) {
            let is_renamed = *name != package.replace('-', "_");
            let rename = if is_renamed { format!(" --rename {name}") } else { String::new() };
            return Err(format!(
                "`{package}` is available in version {version}, which does not match \
                 `{versions}`; run `cargo add {package}@{version}{rename}`"
            ));
        }
    }
    let Some(feature) = dependency.features.iter().find(|it| !features.contains(it)) else {
        return Ok(());
    };
    let all = if features.is_empty() { "none".to_owned() } else { features.join(", ") };
    Err(format!(
        "`{package}` is available without its feature `{feature}`, so remove that; it has {all}"
    ))
}

/// Whether `version` is `wanted`, or an earlier release of the same series: `cargo add` asks for
/// the newest release, whether or not the code needs it.
fn is_compatible(mut wanted: VersionReq, version: &Version) -> bool {
    for least in wanted.comparators.iter_mut().filter(|it| it.op == Op::Caret) {
        match (least.major, least.minor) {
            (0, Some(0)) => {}
            (0, _) => least.patch = None,
            _ => (least.minor, least.patch) = (None, None),
        }
    }
    wanted.matches(version)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_release_of_the_same_series_will_do() {
        for (wanted, built, is_taken) in [
            ("2.0.24", "2.0.21", true),
            ("2.7", "2.0.21", true),
            ("0.12.9", "0.12.5", true),
            ("*", "0.12.5", true),
            ("3", "2.0.21", false),
            ("1.9", "2.0.21", false),
            ("0.13", "0.12.5", false),
            ("0.0.4", "0.0.3", false),
            ("=2.0.24", "2.0.21", false),
        ] {
            let (versions, version) = (wanted.parse(), built.parse());
            let (versions, version) = (versions.expect("versions"), version.expect("a version"));
            assert_eq!(is_compatible(versions, &version), is_taken, "{wanted} and {built}");
        }
    }
}
