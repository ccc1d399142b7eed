//! Reads and writes timeline files, which contain gzipped JSON. HTML pages embed the same bytes.

use std::io;
use std::io::{Read, Write};
use std::path::Path;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use confine::files::{self, Links};
use flate2::Compression;
use flate2::read::GzDecoder;
use flate2::write::GzEncoder;
use serde::Deserialize;

use super::{SCHEMA_NAME, SCHEMA_VERSION, Timeline};
use crate::old_reports;
use crate::stored::{ReadError, StoredFile};

/// Maximum decompressed size of a timeline file, in bytes. A timeline with the maximum number of
/// events and the longest descriptions stays below this limit.
const MAX_UNPACKED_BYTES: u64 = 256 << 20;

/// A timeline that is compressed and Base64-encoded for embedding in an HTML page.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Payload(String);

impl Payload {
    /// Returns the encoded timeline, which is gzipped JSON in Base64.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Encodes `timeline` for embedding in an HTML page.
    pub fn from_timeline(timeline: &Timeline) -> Self {
        Self(BASE64_STANDARD.encode(to_gzipped_json(timeline)))
    }
}

impl Timeline {
    /// Serializes the timeline to the contents of a timeline file.
    pub fn to_bytes(&self) -> Vec<u8> {
        to_gzipped_json(self)
    }

    /// Reads a timeline file. Fields that a later release added are ignored.
    ///
    /// # Errors
    ///
    /// Returns an error if the file cannot be read, is not a timeline, or has a newer schema
    /// version. The error message includes the file's path.
    pub fn read(path: &Path) -> Result<Self, ReadError> {
        let bytes = files::bytes(path, MAX_UNPACKED_BYTES, Links::Followed);
        let file = StoredFile { kind: "timeline", path };
        let bytes = bytes.map_err(|error| file.unreadable(error))?;
        let json = decompress(&bytes).map_err(|error| file.invalid(error))?;
        let SchemaHeader { schema } =
            serde_json::from_slice(&json).map_err(|error| file.invalid(error))?;
        if file.parse_version(&schema, SCHEMA_NAME, SCHEMA_VERSION)?.is_none() {
            return Err(file.invalid(format!(
                "the file has the schema {schema:?}, which is not a timeline schema"
            )));
        }
        let mut timeline: Self =
            serde_json::from_slice(&json).map_err(|error| file.invalid(error))?;
        old_reports::upgrade_timeline(&mut timeline);
        let problem = timeline
            .events
            .validation_error()
            .or_else(|| timeline.logs.as_ref()?.validation_error());
        problem.map_or(Ok(timeline), |message| Err(file.invalid(message)))
    }
}

/// The `schema` field of a timeline file, which is parsed and checked before the rest of the file.
#[derive(Deserialize)]
struct SchemaHeader {
    schema: String,
}

fn to_gzipped_json(timeline: &Timeline) -> Vec<u8> {
    let json = serde_json::to_vec(timeline).expect("a timeline is always JSON");
    let mut gzip = GzEncoder::new(Vec::new(), Compression::default());
    gzip.write_all(&json).and_then(|()| gzip.finish()).expect("a vector takes all")
}

fn decompress(bytes: &[u8]) -> io::Result<Vec<u8>> {
    let mut json = Vec::new();
    let bytes_read = GzDecoder::new(bytes).take(MAX_UNPACKED_BYTES + 1).read_to_end(&mut json)?;
    if bytes_read as u64 > MAX_UNPACKED_BYTES {
        return Err(io::Error::other(format!(
            "the decompressed file is larger than {MAX_UNPACKED_BYTES} bytes"
        )));
    }
    Ok(json)
}
