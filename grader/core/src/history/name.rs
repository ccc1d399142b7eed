//! How a person names a session: `latest`, `latest~2`, or how its name begins.

use std::path::Path;
use std::str::FromStr;

use anyhow::Context;

use super::{Entry, Store};
use crate::exit::{NO_TESTS, Result, Stop};

/// A name as it was typed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Name {
    /// So many sessions before the latest.
    Latest(usize),
    /// The one whose name begins so.
    Beginning(String),
}

const LATEST: &str = "latest";

impl FromStr for Name {
    type Err = anyhow::Error;

    fn from_str(text: &str) -> anyhow::Result<Self> {
        let back = |digits: &str| digits.parse().ok().map(Self::Latest);
        let found = match text.split_once('~') {
            _ if text == LATEST => Some(Self::Latest(0)),
            Some((LATEST, digits)) => back(digits),
            Some(_) => None,
            None => (!text.is_empty()).then(|| Self::Beginning(text.to_owned())),
        };
        found.with_context(|| {
            format!(
                "expected `latest`, `latest~N` or the beginning of a session's name, not {text:?}"
            )
        })
    }
}

impl Store {
    /// The session of this name. `latest` is of the package in `folder`, if any session is.
    ///
    /// # Errors
    /// When there is none, or several begin so.
    pub fn find(&self, name: &Name, folder: &Path) -> Result<Entry> {
        let none = |what: String| {
            let store = self.folder().display();
            Stop::new(NO_TESTS, format!("{what} in {store}; `grader history` lists all sessions"))
        };
        let mut entries = match name {
            Name::Latest(_) => self.of_folder(folder),
            Name::Beginning(_) => self.entries(),
        };
        match name {
            Name::Latest(back) if *back < entries.len() => Ok(entries.swap_remove(*back)),
            Name::Latest(_) => {
                let sessions = match entries.len() {
                    0 => "no session is kept".to_owned(),
                    1 => "only 1 session is kept".to_owned(),
                    many => format!("only {many} sessions are kept"),
                };
                let store = self.folder().display();
                let why = format!("{sessions} in {store}; each `grader run` adds one");
                Err(Stop::new(NO_TESTS, why))
            }
            Name::Beginning(beginning) => {
                entries.retain(|entry| entry.id.starts_with(beginning.as_str()));
                match entries.as_slice() {
                    [_] => Ok(entries.remove(0)),
                    [] => Err(none(format!("no session `{beginning}`"))),
                    [first, second, ..] => Err(Stop::usage(format!(
                        "`{beginning}` is ambiguous: both {} and {} begin with it; type more of \
                         the name",
                        first.id, second.id
                    ))),
                }
            }
        }
    }

    /// The sessions of the package around `folder`, the latest first; all where there is none.
    pub fn of_folder(&self, folder: &Path) -> Vec<Entry> {
        let mut here = self.only_of(folder);
        if let Some(package) = crate::package::around(folder).filter(|_| here.is_empty()) {
            here = self.only_of(package);
        }
        if here.is_empty() { self.entries() } else { here }
    }

    /// The sessions of the package in `folder`, the latest first.
    pub fn only_of(&self, folder: &Path) -> Vec<Entry> {
        let is_here = |entry: &Entry| entry.path.as_deref() == Some(folder);
        self.entries().into_iter().filter(is_here).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_read() {
        assert_eq!("latest".parse().ok(), Some(Name::Latest(0)));
        assert_eq!("latest~12".parse().ok(), Some(Name::Latest(12)));
        assert_eq!("20261126".parse().ok(), Some(Name::Beginning("20261126".to_owned())));
        for wrong in ["", "latest~", "latest~x", "a~1"] {
            assert!(wrong.parse::<Name>().is_err(), "{wrong}");
        }
    }
}
