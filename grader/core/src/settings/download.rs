//! Reads the `[download]` settings, which specify where a course hosts the release archives of
//! `grader`. With these settings, a starter package does not need to include a copy of `grader`.

use serde::Deserialize;
use serde::de::{self, Deserializer};

/// The locations from which dev containers, CI jobs and autograders download the prebuilt `grader`.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct DownloadSettings {
    /// Release archive for Intel and AMD processors, written as
    /// `{ url = "https://…", sha256 = "…" }`.
    pub(crate) x86_64: Option<Download>,
    /// Release archive for ARM64 processors, such as those in Macs.
    pub(crate) aarch64: Option<Download>,
}

/// The URL and checksum of one release archive that `.ci/release` built.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Download {
    /// The URL of the release archive.
    #[serde(deserialize_with = "deserialize_url")]
    pub url: String,
    /// The SHA-256 checksum of the release archive, in lowercase hexadecimal.
    #[serde(deserialize_with = "deserialize_checksum")]
    pub sha256: String,
}

impl DownloadSettings {
    /// Returns each configured release archive with its processor architecture, as printed by
    /// `uname -m`.
    pub fn archives(&self) -> impl Iterator<Item = (&'static str, &Download)> {
        let entries = [("x86_64", &self.x86_64), ("aarch64", &self.aarch64)].into_iter();
        entries.filter_map(|(processor, download)| Some((processor, download.as_ref()?)))
    }

    /// Returns whether a release archive is configured for the architecture `processor`.
    pub fn has_archive(&self, processor: &str) -> bool {
        self.archives().any(|(architecture, _)| architecture == processor)
    }

    /// Returns an error if a URL contains the archive name of another `grader` version or another
    /// architecture. This happens, for example, if the course updates `grader` but keeps the old
    /// URL. Without this check, the mistake would first appear on a student's machine.
    pub fn check(&self) -> Result<(), String> {
        let archive_pattern =
            regex_lite::Regex::new(r"grader-[\d.]+-\w+-linux").expect("an expression");
        for (processor, Download { url, .. }) in self.archives() {
            let expected_name = format!("grader-{}-{processor}-linux", env!("CARGO_PKG_VERSION"));
            if let Some(name) = archive_pattern
                .find_iter(url)
                .last()
                .filter(|found| found.as_str() != expected_name)
            {
                return Err(format!(
                    "`url` in the `[download.{processor}]` table refers to the archive `{}`, but \
                     this `grader` needs `{expected_name}.tar.gz`. Set `url` and `sha256` to the \
                     address and checksum of the needed archive",
                    name.as_str()
                ));
            }
        }
        Ok(())
    }
}

fn deserialize_url<'de, D: Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
    let url = String::deserialize(deserializer)?.trim().replace(' ', "%20");
    let is_web = url.starts_with("https://") || url.starts_with("http://");
    if !is_web || url.contains(char::is_control) {
        return Err(de::Error::custom("expected a URL that starts with `https://` or `http://`"));
    }
    Ok(url)
}

/// Deserializes a SHA-256 checksum. Accepts the forms that users copy: with GitHub's `sha256:`
/// prefix, followed by a file name, or in uppercase as PowerShell prints it.
fn deserialize_checksum<'de, D: Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
    let text = String::deserialize(deserializer)?.to_ascii_lowercase();
    let sum = text.split_whitespace().next().unwrap_or_default().trim_start_matches("sha256:");
    if sum.len() != 64 || !sum.chars().all(|digit| digit.is_ascii_hexdigit()) {
        return Err(de::Error::custom(
            "expected a SHA-256 checksum (the 64 hexadecimal digits that `sha256sum` prints)",
        ));
    }
    Ok(sum.to_owned())
}
