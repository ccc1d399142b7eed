//! Resolves a user's reference to a stored session: `latest`, `latest~2`, or a prefix of the
//! session's ID.

use std::path::Path;
use std::str::FromStr;

use anyhow::Context;

use super::{HistoryStore, SessionSummary};
use crate::exit::{NO_TESTS, Result, Stop};

/// A reference to a stored session, as given on the command line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SessionRef {
    /// The session that is this many sessions older than the latest. 0 means the latest session.
    Latest(usize),
    /// The session whose ID starts with this prefix.
    IdPrefix(String),
}

const LATEST: &str = "latest";

impl FromStr for SessionRef {
    type Err = anyhow::Error;

    fn from_str(text: &str) -> anyhow::Result<Self> {
        let parse_offset = |digits: &str| digits.parse().ok().map(Self::Latest);
        let parsed = match text.split_once('~') {
            _ if text == LATEST => Some(Self::Latest(0)),
            Some((LATEST, digits)) => parse_offset(digits),
            Some(_) => None,
            None => (!text.is_empty()).then(|| Self::IdPrefix(text.to_owned())),
        };
        parsed.with_context(|| {
            format!(
                "{text:?} does not refer to a session. Use `latest`, `latest~N` or the first \
                 characters of a session ID"
            )
        })
    }
}

impl HistoryStore {
    /// Finds the session that `name` refers to. `latest` refers to the sessions of the package in
    /// `folder`, or to all sessions if that package has none.
    ///
    /// # Errors
    /// Fails if no session matches, or if several session IDs start with the prefix.
    pub fn find(&self, name: &SessionRef, folder: &Path) -> Result<SessionSummary> {
        let not_found = |problem: String| {
            let store = self.folder().display();
            Stop::new(
                NO_TESTS,
                format!(
                    "{problem} in the history folder `{store}`. Run `grader history` to list all \
                     sessions"
                ),
            )
        };
        let mut entries = match name {
            SessionRef::Latest(_) => self.package_entries_or_all(folder),
            SessionRef::IdPrefix(_) => self.entries(),
        };
        match name {
            SessionRef::Latest(offset) if *offset < entries.len() => {
                Ok(entries.swap_remove(*offset))
            }
            SessionRef::Latest(_) => {
                let sessions = match entries.len() {
                    0 => "there are no saved sessions".to_owned(),
                    1 => "there is only 1 matching session".to_owned(),
                    count => format!("there are only {count} matching sessions"),
                };
                let store = self.folder().display();
                let message = format!(
                    "{sessions} in the history folder `{store}`. Each `grader run` saves one \
                     session"
                );
                Err(Stop::new(NO_TESTS, message))
            }
            SessionRef::IdPrefix(prefix) => {
                entries.retain(|entry| entry.id.starts_with(prefix.as_str()));
                match entries.as_slice() {
                    [_] => Ok(entries.remove(0)),
                    [] => Err(not_found(format!("no session ID starts with `{prefix}`"))),
                    [first, second, ..] => Err(Stop::usage(format!(
                        "`{prefix}` is ambiguous, because it matches both session `{}` and session \
                         `{}`. Type more characters of the session ID",
                        first.id, second.id
                    ))),
                }
            }
        }
    }

    /// Returns the sessions of the package that contains `folder`, newest first. Returns all
    /// sessions if that package has none.
    pub fn package_entries_or_all(&self, folder: &Path) -> Vec<SessionSummary> {
        let mut entries = self.package_entries(folder);
        if let Some(package) =
            crate::package::enclosing_submission(folder).filter(|_| entries.is_empty())
        {
            entries = self.package_entries(package);
        }
        if entries.is_empty() { self.entries() } else { entries }
    }

    /// Returns the sessions whose submission is exactly `folder`, newest first.
    pub fn package_entries(&self, folder: &Path) -> Vec<SessionSummary> {
        let is_in_folder = |entry: &SessionSummary| entry.path.as_deref() == Some(folder);
        self.entries().into_iter().filter(is_in_folder).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn session_name_parser_accepts_latest_and_id_prefixes() {
        assert_eq!("latest".parse().ok(), Some(SessionRef::Latest(0)));
        assert_eq!("latest~12".parse().ok(), Some(SessionRef::Latest(12)));
        assert_eq!("20261126".parse().ok(), Some(SessionRef::IdPrefix("20261126".to_owned())));
        for invalid in ["", "latest~", "latest~x", "a~1"] {
            assert!(invalid.parse::<SessionRef>().is_err(), "{invalid}");
        }
    }
}
