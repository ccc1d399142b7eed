//! Reads values from a parsed manifest, and records errors with their line numbers.

use std::ops::Range;

use toml::Spanned;
use toml::de::{DeTable, DeValue};

use super::{Manifest, Refusal};

pub(super) type Table<'a> = DeTable<'a>;

pub(super) type Value<'a> = Spanned<DeValue<'a>>;

/// Reads the values of one manifest, and collects an error for each value that is rejected.
pub(super) struct Reader {
    /// The byte offset of each newline in the manifest, in ascending order.
    newline_offsets: Vec<usize>,
    pub(super) refusals: Vec<Refusal>,
}

impl Reader {
    /// Creates a reader for the manifest `text`.
    pub(super) fn new(text: &str) -> Self {
        let newline_offsets = text.match_indices('\n').map(|(offset, _)| offset).collect();
        Self { newline_offsets, refusals: Vec::new() }
    }

    pub(super) fn line(&self, span: &Range<usize>) -> usize {
        self.newline_offsets.partition_point(|offset| *offset < span.start) + 1
    }

    pub(super) fn refuse(&mut self, span: Option<&Range<usize>>, reason: impl Into<String>) {
        let line = span.map(|span| self.line(span));
        self.refusals.push(Refusal { file: Manifest::FILE.into(), line, why: reason.into() });
    }

    /// Returns the string value of `key`, or `None` if the key is missing or inherited from a
    /// workspace. Records an error if the value has another type.
    pub(super) fn string_value(&mut self, table: &Table<'_>, key: &str) -> Option<String> {
        let value = table.get(key)?;
        match value.get_ref() {
            DeValue::String(text) => Some(text.clone().into_owned()),
            // A table means that the value is inherited from a workspace, and workspace values are
            // ignored here.
            DeValue::Table(_) => None,
            _ => {
                self.refuse(Some(&value.span()), format!("the value of `{key}` must be a string"));
                None
            }
        }
    }
}
