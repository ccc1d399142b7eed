//! Reads and updates a JSON file that several processes use at the same time.

use std::fs::File;
use std::io::{self, Seek, Write};
use std::path::Path;

use serde::Serialize;
use serde::de::DeserializeOwned;

/// Returns the value in the file at `path`. A missing or damaged file gives the default value.
pub(crate) fn read<T: Default + DeserializeOwned>(path: &Path) -> T {
    let file = File::open(path).and_then(|file| file.lock_shared().map(|()| file));
    file.map_or_else(|_| T::default(), |file| parse(&file))
}

/// Applies `change` to the value in the file at `path`, and returns the new value. A missing or
/// damaged file counts as the default value.
///
/// # Errors
/// Fails if the file cannot be locked or written.
pub fn update<T>(path: &Path, change: impl FnOnce(&mut T)) -> io::Result<T>
where
    T: Default + Serialize + DeserializeOwned,
{
    let mut file =
        File::options().read(true).write(true).create(true).truncate(false).open(path)?;
    file.lock()?;
    let mut value = parse(&file);
    change(&mut value);
    let bytes = serde_json::to_vec(&value)?;
    file.rewind()?;
    file.write_all(&bytes)?;
    file.set_len(bytes.len() as u64)?;
    Ok(value)
}

fn parse<T: Default + DeserializeOwned>(file: &File) -> T {
    let text = io::read_to_string(file).unwrap_or_default();
    serde_json::from_str(&text).unwrap_or_default()
}
