//! `[download]`: where a course keeps the release archives, so that its starters need no copy.

use serde::Deserialize;
use serde::de::{self, Deserializer};

/// Where dev containers, CI jobs and autograders download the prebuilt `grader`.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct DownloadSettings {
    /// Release archive for Intel and AMD: `{ url = "https://…", sha256 = "…" }`.
    pub(crate) x86_64: Option<Download>,
    /// Release archive for ARM64, as in a Mac.
    pub(crate) aarch64: Option<Download>,
}

/// One archive that `.ci/release` has made.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Download {
    /// Its address.
    #[serde(deserialize_with = "address")]
    pub url: String,
    /// Its checksum, in lower case.
    #[serde(deserialize_with = "checksum")]
    pub sha256: String,
}

impl DownloadSettings {
    /// Each release archive with its processor, as `uname -m` names it.
    pub fn each(&self) -> impl Iterator<Item = (&'static str, &Download)> {
        let all = [("x86_64", &self.x86_64), ("aarch64", &self.aarch64)].into_iter();
        all.filter_map(|(processor, download)| Some((processor, download.as_ref()?)))
    }

    /// Whether there is a release archive for `processor`.
    pub fn has(&self, processor: &str) -> bool {
        self.each().any(|(named, _)| named == processor)
    }

    /// Refuses an address that names another version or processor, as an old one does after an
    /// update. Otherwise the mistake would show first on a student's machine.
    pub fn check(&self) -> Result<(), String> {
        let usual = regex_lite::Regex::new(r"grader-[\d.]+-\w+-linux").expect("an expression");
        for (processor, Download { url, .. }) in self.each() {
            let wanted = format!("grader-{}-{processor}-linux", env!("CARGO_PKG_VERSION"));
            if let Some(name) = usual.find_iter(url).last().filter(|it| it.as_str() != wanted) {
                return Err(format!(
                    "`{processor}` in [download] names {}; give the address and the checksum of \
                     {wanted}.tar.gz",
                    name.as_str()
                ));
            }
        }
        Ok(())
    }
}

fn address<'de, D: Deserializer<'de>>(from: D) -> Result<String, D::Error> {
    let url = String::deserialize(from)?.trim().replace(' ', "%20");
    let is_web = url.starts_with("https://") || url.starts_with("http://");
    if !is_web || url.contains(char::is_control) {
        return Err(de::Error::custom("expected an address that begins with https:// or http://"));
    }
    Ok(url)
}

/// Reads a checksum as people copy it: with GitHub's prefix, with the name of its file, or in
/// PowerShell's capitals.
fn checksum<'de, D: Deserializer<'de>>(from: D) -> Result<String, D::Error> {
    let text = String::deserialize(from)?.to_ascii_lowercase();
    let sum = text.split_whitespace().next().unwrap_or_default().trim_start_matches("sha256:");
    if sum.len() != 64 || !sum.chars().all(|digit| digit.is_ascii_hexdigit()) {
        return Err(de::Error::custom("expected the 64 digits that `sha256sum` prints"));
    }
    Ok(sum.to_owned())
}
