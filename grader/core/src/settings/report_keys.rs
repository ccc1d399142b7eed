//! Deserializes the settings keys that specify report files. There is one key for each format in
//! the crate `reports`.
//!
//! Serde's `flatten` would accept unknown keys and lose the line number of an error. This module
//! therefore extracts the report keys while the table is read, and passes only the other keys to
//! the derived code.

use std::fmt;

use reports::format::Format;
use serde::de::value::{MapAccessDeserializer, StringDeserializer};
use serde::de::{Deserialize, DeserializeSeed, Deserializer, MapAccess, Visitor};

use super::Settings;
use crate::cli::ReportFiles;

impl<'de> Deserialize<'de> for Settings {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(SettingsVisitor)
    }
}

struct SettingsVisitor;

impl<'de> Visitor<'de> for SettingsVisitor {
    type Value = Settings;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a TOML table of settings")
    }

    fn visit_map<A: MapAccess<'de>>(self, table: A) -> Result<Settings, A::Error> {
        let mut reports = ReportFiles::default();
        let other_keys = MapAccessDeserializer::new(NonReportKeys { table, reports: &mut reports });
        let settings = Settings::deserialize(other_keys)?;
        Ok(Settings { reports, ..settings })
    }
}

/// A view of `table` that skips the keys of report formats, and stores their values in `reports`.
struct NonReportKeys<'a, A> {
    table: A,
    reports: &'a mut ReportFiles,
}

impl<'de, A: MapAccess<'de>> MapAccess<'de> for NonReportKeys<'_, A> {
    type Error = A::Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(
        &mut self,
        seed: K,
    ) -> Result<Option<K::Value>, A::Error> {
        match self.table.next_key_seed(KeySeed(seed))? {
            None => Ok(None),
            Some(Key::Other(key)) => Ok(Some(key)),
            Some(Key::Format(format, unused_seed)) => {
                self.reports.0.insert(format.name, self.table.next_value()?);
                self.next_key_seed(unused_seed)
            }
        }
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, A::Error> {
        self.table.next_value_seed(seed)
    }
}

/// Deserializes one key of the settings table. An unknown key must be rejected at this point,
/// because the parser still has the key's line number here.
struct KeySeed<K>(K);

enum Key<K, Value> {
    Format(&'static Format, K),
    Other(Value),
}

impl<'de, K: DeserializeSeed<'de>> DeserializeSeed<'de> for KeySeed<K> {
    type Value = Key<K, K::Value>;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Self::Value, D::Error> {
        let key = String::deserialize(deserializer)?;
        match Format::named(&key) {
            Some(format) => Ok(Key::Format(format, self.0)),
            None => self.0.deserialize(StringDeserializer::new(key)).map(Key::Other),
        }
    }
}
