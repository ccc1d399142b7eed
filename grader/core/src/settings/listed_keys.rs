//! Deserializes the settings keys that come from a list instead of from the fields of a struct.
//! There is one key for each report format, and one key for each limit of a run.
//!
//! Serde's `flatten` would accept unknown keys and lose the line number of an error. This module
//! therefore extracts the listed keys while a table is read, and passes only the other keys to the
//! derived code. A struct with listed keys has the attribute `serde(remote = "Self")`, with which
//! serde derives only an inherent function. The `Deserialize` implementations here call that
//! function.

use std::fmt;

use protocol::Limits;
use protocol::limits::{self, Field, RunLimit};
use reports::format::{self, Format};
use serde::de::{self, DeserializeSeed, Deserializer, IntoDeserializer, MapAccess, Visitor};
use serde::{Deserialize, forward_to_deserialize_any};

use super::{Settings, SuiteSettings, TestSettings};
use crate::cli::ReportFiles;
use crate::cli::values::Seconds;

/// A type that stores the values of a list of keys.
trait ListedKeys {
    /// The definition of one key.
    type Key: 'static;

    /// The definitions of all keys.
    const KEYS: &[Self::Key];

    fn name(key: &Self::Key) -> &'static str;

    /// Reads the next value of `table`, and stores it as the value of `key`.
    fn read_value<'de, A: MapAccess<'de>>(
        &mut self,
        key: &Self::Key,
        table: &mut A,
    ) -> Result<(), A::Error>;
}

impl ListedKeys for ReportFiles {
    type Key = Format;
    const KEYS: &[Format] = format::ALL;

    fn name(format: &Format) -> &'static str {
        format.name
    }

    fn read_value<'de, A: MapAccess<'de>>(
        &mut self,
        format: &Format,
        table: &mut A,
    ) -> Result<(), A::Error> {
        self.0.insert(format.name, table.next_value()?);
        Ok(())
    }
}

impl ListedKeys for Limits {
    type Key = RunLimit;
    const KEYS: &[RunLimit] = limits::ALL;

    fn name(limit: &RunLimit) -> &'static str {
        limit.name
    }

    fn read_value<'de, A: MapAccess<'de>>(
        &mut self,
        limit: &RunLimit,
        table: &mut A,
    ) -> Result<(), A::Error> {
        match limit.field {
            Field::Seconds(field) => *field(self) = Some(table.next_value::<Seconds>()?.0),
            Field::Count(field) => *field(self) = Some(table.next_value()?),
        }
        Ok(())
    }
}

impl<'de> Deserialize<'de> for Settings {
    fn deserialize<D: Deserializer<'de>>(table: D) -> Result<Self, D::Error> {
        let mut reports = ReportFiles::default();
        let settings = Self::deserialize(FilteredDeserializer { table, listed: &mut reports })?;
        Ok(Self { reports, ..settings })
    }
}

impl<'de> Deserialize<'de> for SuiteSettings {
    fn deserialize<D: Deserializer<'de>>(table: D) -> Result<Self, D::Error> {
        let mut run_limits = Limits::default();
        let settings = Self::deserialize(FilteredDeserializer { table, listed: &mut run_limits })?;
        Ok(Self { run_limits, ..settings })
    }
}

impl<'de> Deserialize<'de> for TestSettings {
    fn deserialize<D: Deserializer<'de>>(table: D) -> Result<Self, D::Error> {
        let mut run_limits = Limits::default();
        let settings = Self::deserialize(FilteredDeserializer { table, listed: &mut run_limits })?;
        Ok(Self { run_limits, ..settings })
    }
}

/// Deserializes the table `[limits]`, which contains only the limits of a run.
pub(super) fn deserialize_limits<'de, D: Deserializer<'de>>(table: D) -> Result<Limits, D::Error> {
    #[derive(Deserialize)]
    struct NoOtherKeys {}

    let mut run_limits = Limits::default();
    NoOtherKeys::deserialize(FilteredDeserializer { table, listed: &mut run_limits })?;
    Ok(run_limits)
}

/// A deserializer that shows a struct's derived code a [`FilteredTable`].
struct FilteredDeserializer<'a, D, L> {
    table: D,
    listed: &'a mut L,
}

impl<'de, D: Deserializer<'de>, L: ListedKeys> Deserializer<'de>
    for FilteredDeserializer<'_, D, L>
{
    type Error = D::Error;

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _name: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, D::Error> {
        self.table.deserialize_map(FilteredVisitor { visitor, fields, listed: self.listed })
    }

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, D::Error> {
        self.table.deserialize_any(visitor)
    }

    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 u8 u16 u32 u64 f32 f64 char str string bytes byte_buf option unit
        unit_struct newtype_struct seq tuple tuple_struct map enum identifier ignored_any
    }
}

/// Passes a [`FilteredTable`] to the derived `visitor` of a struct with these `fields`.
struct FilteredVisitor<'a, V, L> {
    visitor: V,
    fields: &'static [&'static str],
    listed: &'a mut L,
}

impl<'de, V: Visitor<'de>, L: ListedKeys> Visitor<'de> for FilteredVisitor<'_, V, L> {
    type Value = V::Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.visitor.expecting(f)
    }

    fn visit_map<A: MapAccess<'de>>(self, table: A) -> Result<V::Value, A::Error> {
        let Self { visitor, fields, listed } = self;
        visitor.visit_map(FilteredTable { table, fields, listed })
    }
}

/// A view of `table` that skips the listed keys, and stores their values in `listed`. All other
/// keys must be among `fields`.
struct FilteredTable<'a, A, L> {
    table: A,
    fields: &'static [&'static str],
    listed: &'a mut L,
}

impl<'de, A: MapAccess<'de>, L: ListedKeys> MapAccess<'de> for FilteredTable<'_, A, L> {
    type Error = A::Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(
        &mut self,
        seed: K,
    ) -> Result<Option<K::Value>, A::Error> {
        let valid_keys: Vec<_> =
            L::KEYS.iter().map(L::name).chain(self.fields.iter().copied()).collect();
        while let Some(name) = self.table.next_key_seed(OneOf(&valid_keys))? {
            match L::KEYS.iter().find(|key| L::name(key) == name) {
                Some(key) => self.listed.read_value(key, &mut self.table)?,
                None => return seed.deserialize(name.into_deserializer()).map(Some),
            }
        }
        Ok(None)
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, A::Error> {
        self.table.next_value_seed(seed)
    }
}

/// Deserializes a key that must have one of these names. An unknown key must be rejected at this
/// point, because the parser still has the key's line number here.
struct OneOf<'a>(&'a [&'static str]);

impl<'de> DeserializeSeed<'de> for OneOf<'_> {
    type Value = String;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<String, D::Error> {
        let key = String::deserialize(deserializer)?;
        if self.0.contains(&key.as_str()) {
            return Ok(key);
        }
        // The module `wording` rewrites this message, so it must have the same form as serde's.
        let valid_keys = self.0.join("`, `");
        Err(de::Error::custom(format!("unknown field `{key}`, expected one of `{valid_keys}`")))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::settings::parse;

    #[test]
    fn every_limit_can_be_set_for_all_tests_for_a_suite_and_for_a_test() {
        for name in limits::NAMES {
            let text =
                format!("[limits]\n{name} = 1\n[suites.s]\n{name} = 2\n[tests.t]\n{name} = 3");
            let settings: Settings = parse(&text).expect(&text);
            let tables =
                [settings.limits, settings.suites["s"].run_limits, settings.tests["t"].run_limits];
            for (table, value) in tables.into_iter().zip(["1", "2", "3"]) {
                let values: Vec<_> = table.named_values().collect();
                assert_eq!(values, [(*name, value.to_owned())]);
            }
        }
    }

    #[test]
    fn misspelled_limit_gets_a_suggestion_and_its_line_number_in_every_table() {
        for table in ["limits", "suites.s", "tests.t"] {
            let error = parse::<Settings>(&format!("[{table}]\ntime-limit = 1\nrpc-limt = 2"));
            assert_eq!(
                error.expect_err(table).to_string(),
                ":3: unknown key `rpc-limt` (did you mean `rpc-limit`?). The line is `rpc-limt = 2`"
            );
        }
    }
}
