//! A timeline's file: JSON, compressed. A page carries the same bytes.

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
// Versions before 0.3 have it here.
#[doc(hidden)]
pub use crate::stored::ReadError;
use crate::stored::Stored;

/// Most bytes that a file unpacks to. A full timeline of the longest words stays under it.
const UNPACKED_CAP: u64 = 256 << 20;

/// A timeline as it goes into a page: compressed, in letters.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Payload(String);

impl Payload {
    /// Base64 of gzip of JSON.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// The payload of a timeline.
    pub fn of(timeline: &Timeline) -> Self {
        Self(BASE64_STANDARD.encode(packed(timeline)))
    }

    /// The payload of the timeline in a file.
    ///
    /// # Errors
    ///
    /// When the file cannot be read or is no timeline that can be drawn.
    pub fn read(path: &Path) -> Result<Self, ReadError> {
        Timeline::read(path).map(|timeline| Self::of(&timeline))
    }
}

impl Timeline {
    /// The bytes of its file.
    pub fn to_bytes(&self) -> Vec<u8> {
        packed(self)
    }

    /// Reads a file. Fields that a later release added are ignored.
    ///
    /// # Errors
    ///
    /// When the file cannot be read, is no timeline, or is one of a later schema; the message names
    /// the file.
    pub fn read(path: &Path) -> Result<Self, ReadError> {
        let bytes = files::bytes(path, UNPACKED_CAP, Links::Followed);
        let file = Stored { kind: "timeline", path };
        let bytes = bytes.map_err(|why| file.unreadable(why))?;
        let json = unpacked(&bytes).map_err(|why| file.invalid(why))?;
        let Head { schema } = serde_json::from_slice(&json).map_err(|why| file.invalid(why))?;
        if file.version(&schema, SCHEMA_NAME, SCHEMA_VERSION)?.is_none() {
            return Err(file.invalid(format!("its schema is {schema:?}")));
        }
        let timeline: Self = serde_json::from_slice(&json).map_err(|why| file.invalid(why))?;
        let flaw = timeline.events.flaw().or_else(|| timeline.logs.as_ref()?.flaw());
        flaw.map_or(Ok(timeline), |flaw| Err(file.invalid(flaw)))
    }
}

/// The part of a file that is looked at first.
#[derive(Deserialize)]
struct Head {
    schema: String,
}

fn packed(timeline: &Timeline) -> Vec<u8> {
    let json = serde_json::to_vec(timeline).expect("a timeline is always JSON");
    let mut gzip = GzEncoder::new(Vec::new(), Compression::default());
    gzip.write_all(&json).and_then(|()| gzip.finish()).expect("a vector takes all")
}

fn unpacked(bytes: &[u8]) -> io::Result<Vec<u8>> {
    let mut json = Vec::new();
    let read = GzDecoder::new(bytes).take(UNPACKED_CAP + 1).read_to_end(&mut json)?;
    if read as u64 > UNPACKED_CAP {
        return Err(io::Error::other(format!("it unpacks to more than {UNPACKED_CAP} bytes")));
    }
    Ok(json)
}
