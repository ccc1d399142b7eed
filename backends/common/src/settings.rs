//! Reads values of the settings file.

use serde::{Deserialize, Deserializer, de};

/// Reads one of the words that the flag takes.
pub fn word<'de, D: Deserializer<'de>, W: clap::ValueEnum>(from: D) -> Result<Option<W>, D::Error> {
    let text = String::deserialize(from)?;
    W::from_str(&text, false).map(Some).map_err(|_| {
        let known: Vec<String> = W::value_variants()
            .iter()
            .filter_map(|value| Some(value.to_possible_value()?.get_name().to_owned()))
            .collect();
        de::Error::custom(format!("expected one of {}, not {text:?}", known.join(", ")))
    })
}
