//! Checks whether a dependency of a submission is allowed, and suggests a replacement if it is not.

use semver::{Op, Version, VersionReq};

use super::manifest::Dependency;
use crate::suggest::hint;

/// Popular crates that are not allowed, each group with its recommended replacement.
const REPLACEMENTS: &[(&[&str], &str)] = &[
    (&["log", "slog"], "the crate `tracing`, which has the same logging macros"),
    (
        &["env_logger", "pretty_env_logger", "simple_logger", "simplelog", "tracing-subscriber"],
        "the crate `tracing` without a logger, because the grader itself prints the log messages",
    ),
    (
        &["bincode", "bitcode", "borsh", "ciborium", "prost", "rmp-serde", "serde_cbor"],
        "`postcard`",
    ),
    (&["serde_derive"], "the crate `serde` with the feature `derive`"),
    (&["async-std", "futures", "rayon", "smol", "threadpool", "tokio"], "`labrt::thread`"),
    (&["async-channel", "crossbeam", "flume"], "`labrt::channel`"),
    (&["crossbeam-utils", "dashmap", "spin"], "`labrt::sync`"),
    (&["chrono", "jiff", "time"], "`labrt::time`"),
    (&["fastrand", "getrandom", "nanoid", "uuid"], "`labrt::rand::rng()`"),
    (&["lazy_static", "once_cell"], "`std::sync::LazyLock`"),
    (&["ahash", "fnv", "fxhash", "rustc-hash"], "the crate `hashbrown` or `indexmap`"),
    (&["color-eyre", "eyre", "failure", "snafu"], "the crate `anyhow` or `thiserror`"),
];

/// Returns the error message for a dependency on `package`, which is not in the `allowed` list.
/// The message recommends `labrt` only if the submission already depends on that crate.
pub(super) fn rejection_message(package: &str, allowed: &[&str], uses_labrt: bool) -> String {
    let replacement = REPLACEMENTS.iter().find(|(crates, _)| crates.contains(&package));
    let replacement = replacement.filter(|(_, text)| uses_labrt || !text.contains("labrt"));
    let remedy = if let Some((_, alternative)) = replacement {
        format!(". Run `cargo remove {package}`. As a replacement, use {alternative}")
    } else {
        format!(
            "{}. The allowed crates are: {}",
            hint(package, allowed.iter().copied()),
            allowed.join(", ")
        )
    };
    format!("a submission may not depend on the crate `{package}`{remedy}")
}

/// Checks that the allowed crate satisfies `dependency`. `version` and `features` describe how the
/// allowed crate was built.
///
/// # Errors
/// Returns a one-line message that describes the mismatch and how to fix it.
pub(super) fn check(
    dependency: &Dependency,
    version: &Version,
    features: &[String],
) -> Result<(), String> {
    let Dependency { name, package, .. } = dependency;
    if let Some(origin) = dependency.origin {
        return Err(format!(
            "the dependency `{package}` must come from crates.io. Remove the key `{origin}` from \
             this dependency"
        ));
    }
    if let Some(versions) = &dependency.version_req {
        let requirement = VersionReq::parse(versions)
            .map_err(|error| format!("`{versions}` is not a valid version requirement: {error}"))?;
        if !is_compatible(requirement, version) {
            let is_renamed = *name != package.replace('-', "_");
            let rename = if is_renamed { format!(" --rename {name}") } else { String::new() };
            return Err(format!(
                "the grader provides version {version} of the crate `{package}`, but Cargo.toml \
                 requires `{versions}`. Run `cargo add {package}@{version}{rename}`"
            ));
        }
    }
    let Some(feature) = dependency.features.iter().find(|feature| !features.contains(feature))
    else {
        return Ok(());
    };
    let available = if features.is_empty() { "none".to_owned() } else { features.join(", ") };
    Err(format!(
        "the grader does not provide the feature `{feature}` of the crate `{package}`. Remove this \
         feature from Cargo.toml. Available features: {available}"
    ))
}

/// Returns whether `version` satisfies the version requirement of `dependency`.
pub(super) fn accepts(dependency: &Dependency, version: &Version) -> bool {
    dependency.version_req.as_deref().is_none_or(|requirement| {
        VersionReq::parse(requirement).is_ok_and(|requirement| is_compatible(requirement, version))
    })
}

/// Returns whether `version` matches `requirement`, or is an older but semver-compatible release.
/// Older releases are accepted because `cargo add` writes the newest release as the requirement,
/// even if the code does not need that release.
fn is_compatible(mut requirement: VersionReq, version: &Version) -> bool {
    for comparator in
        requirement.comparators.iter_mut().filter(|comparator| comparator.op == Op::Caret)
    {
        match (comparator.major, comparator.minor) {
            (0, Some(0)) => {}
            (0, _) => comparator.patch = None,
            _ => (comparator.minor, comparator.patch) = (None, None),
        }
    }
    requirement.matches(version)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rejected_dependency_gets_a_replacement_from_labrt_only_in_a_lab_that_uses_labrt() {
        assert!(rejection_message("tokio", &["csv"], true).contains("labrt::thread"));
        assert!(rejection_message("tokio", &["csv"], false).ends_with("allowed crates are: csv"));
    }

    #[test]
    fn dependency_check_accepts_any_semver_compatible_version() {
        for (required, available, is_accepted) in [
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
            let (versions, version) = (required.parse(), available.parse());
            let (versions, version) = (versions.expect("versions"), version.expect("a version"));
            assert_eq!(
                is_compatible(versions, &version),
                is_accepted,
                "{required} and {available}"
            );
        }
    }
}
