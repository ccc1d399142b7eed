//! The JSON files that a class keeps beside its reports. People may edit them.

use std::path::Path;

use protocol::harmless;
use reports::Writer;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::files::{self, LIST_CAP, Links};
use crate::{Error, Result};

#[derive(Serialize, Deserialize)]
struct Versioned<T> {
    schema: String,
    #[serde(flatten)]
    content: T,
}

/// The content of `file`, or the default if there is none. An error is `FILE: CAUSE`.
pub fn read<T: DeserializeOwned + Default>(file: &Path, schema: &str) -> Result<T, String> {
    if file.symlink_metadata().is_err() {
        return Ok(T::default());
    }
    let bytes = files::bytes(file, LIST_CAP, Links::Followed).map_err(|why| format!("it {why}"));
    let stored = bytes.and_then(|bytes| {
        let text = files::decoded(&bytes).0;
        serde_json::from_str::<Versioned<T>>(&text).map_err(|why| why.to_string())
    });
    let why = match stored {
        Ok(stored) if stored.schema == schema => return Ok(stored.content),
        Ok(_) => format!("its schema is not {schema}"),
        Err(why) => harmless::line(&why),
    };
    Err(format!("{}: {why}", file.display()))
}

/// Writes `content` to `file`, whole or not at all.
pub fn write(file: &Path, schema: &str, content: &impl Serialize) -> Result<()> {
    let stored = Versioned { schema: schema.to_owned(), content };
    let text = serde_json::to_string_pretty(&stored).expect("its keys are texts") + "\n";
    // A folder that cannot be made shows in the write.
    let _ = file.parent().map(std::fs::create_dir_all);
    let written = Writer::open(file).and_then(|file| file.write(text.as_bytes()));
    written.map_err(|error| Error::Write(error.to_string()))
}
