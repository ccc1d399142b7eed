//! Reads and writes the JSON files that are stored next to the reports of a class. Users may edit
//! these files.

use std::path::Path;

use protocol::harmless;
use reports::Writer;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::files::{self, Links, MAX_LIST_BYTES};
use crate::{Error, Result};

#[derive(Serialize, Deserialize)]
struct Versioned<T> {
    schema: String,
    #[serde(flatten)]
    content: T,
}

/// Parses the JSON `file`, or returns the default value if the file does not exist. An error
/// message has the form `FILE: CAUSE`.
pub fn read<T: DeserializeOwned + Default>(file: &Path, schema: &str) -> Result<T, String> {
    if file.symlink_metadata().is_err() {
        return Ok(T::default());
    }
    let error = |reason: String| format!("{}: {}", file.display(), harmless::line(&reason));
    let bytes = files::bytes(file, MAX_LIST_BYTES, Links::Followed)
        .map_err(|reason| error(format!("the file {reason}")))?;
    match serde_json::from_str::<Versioned<T>>(&files::decoded(&bytes).0) {
        Ok(versioned) if versioned.schema == schema => Ok(versioned.content),
        Ok(_) => Err(error(format!("the file's `schema` field is not `{schema}`"))),
        Err(reason) => Err(error(reason.to_string())),
    }
}

/// Writes `content` to `file` as JSON. The file is written either completely or not at all.
pub fn write(file: &Path, schema: &str, content: &impl Serialize) -> Result<()> {
    let versioned = Versioned { schema: schema.to_owned(), content };
    let text = serde_json::to_string_pretty(&versioned).expect("its keys are texts") + "\n";
    // Ignore a failure to create the folder, because the write below then reports an error.
    let _ = file.parent().map(std::fs::create_dir_all);
    let result = Writer::open(file).and_then(|file| file.write(text.as_bytes()));
    result.map_err(|error| Error::Write(error.to_string()))
}
