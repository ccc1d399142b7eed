//! Deserializes values in the settings file.

use serde::{Deserialize, Deserializer, de};

/// Deserializes a setting that accepts the same keywords as the corresponding command-line flag.
pub fn word<'de, D: Deserializer<'de>, W: clap::ValueEnum>(
    deserializer: D,
) -> Result<Option<W>, D::Error> {
    let text = String::deserialize(deserializer)?;
    W::from_str(&text, false).map(Some).map_err(|_| {
        let valid_names: Vec<String> = W::value_variants()
            .iter()
            .filter_map(|value| Some(value.to_possible_value()?.get_name().to_owned()))
            .collect();
        de::Error::custom(format!("expected one of {}, but found {text:?}", valid_names.join(", ")))
    })
}
