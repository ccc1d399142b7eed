//! The keys that name files for reports: one for each format that `reports` lists.
//!
//! Serde's `flatten` would accept unknown keys and lose the line of a mistake. So these keys are
//! taken aside as the table is read, and the derived code sees only the others.

use std::fmt;

use reports::format::Format;
use serde::de::value::{MapAccessDeserializer, StringDeserializer};
use serde::de::{Deserialize, DeserializeSeed, Deserializer, MapAccess, Visitor};

use super::Settings;
use crate::cli::ReportFiles;

impl<'de> Deserialize<'de> for Settings {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        from.deserialize_map(SettingsVisitor)
    }
}

struct SettingsVisitor;

impl<'de> Visitor<'de> for SettingsVisitor {
    type Value = Settings;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a table of settings")
    }

    fn visit_map<A: MapAccess<'de>>(self, table: A) -> Result<Settings, A::Error> {
        let mut reports = ReportFiles::default();
        let others = MapAccessDeserializer::new(OtherKeys { table, reports: &mut reports });
        let settings = Settings::deserialize(others)?;
        Ok(Settings { reports, ..settings })
    }
}

/// `table` without the keys of formats, which go to `reports`.
struct OtherKeys<'a, A> {
    table: A,
    reports: &'a mut ReportFiles,
}

impl<'de, A: MapAccess<'de>> MapAccess<'de> for OtherKeys<'_, A> {
    type Error = A::Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(
        &mut self,
        seed: K,
    ) -> Result<Option<K::Value>, A::Error> {
        match self.table.next_key_seed(KeySeed(seed))? {
            None => Ok(None),
            Some(Key::Other(key)) => Ok(Some(key)),
            Some(Key::Format(format, unused)) => {
                self.reports.0.insert(format.name, self.table.next_value()?);
                self.next_key_seed(unused)
            }
        }
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, A::Error> {
        self.table.next_value_seed(seed)
    }
}

/// Reads a key. An unknown one must be refused in here, where the parser knows its line.
struct KeySeed<K>(K);

enum Key<K, Value> {
    Format(&'static Format, K),
    Other(Value),
}

impl<'de, K: DeserializeSeed<'de>> DeserializeSeed<'de> for KeySeed<K> {
    type Value = Key<K, K::Value>;

    fn deserialize<D: Deserializer<'de>>(self, from: D) -> Result<Self::Value, D::Error> {
        let key = String::deserialize(from)?;
        match Format::named(&key) {
            Some(format) => Ok(Key::Format(format, self.0)),
            None => self.0.deserialize(StringDeserializer::new(key)).map(Key::Other),
        }
    }
}
