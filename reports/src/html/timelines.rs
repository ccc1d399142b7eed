//! The timelines that a page shows: those whose files the report names, as far as there is room.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use thiserror::Error;

use crate::model::Report;
use crate::stored::ReadError;
use crate::timeline::file::Payload;

/// Bytes that all timelines of a page may take.
const ROOM: usize = 4 << 20;

/// Timelines by their files.
#[derive(Clone, Debug, Default)]
pub struct Timelines(BTreeMap<String, Result<Payload, NoTimeline>>);

/// Why a page does not show a timeline.
#[derive(Clone, Debug, Error)]
pub(super) enum NoTimeline {
    #[error("its file was not read")]
    NotRead,
    #[error("{0}")]
    Unreadable(Arc<ReadError>),
    #[error("the page would become too large")]
    NoRoom,
}

impl Timelines {
    /// None.
    pub fn none() -> Self {
        Self::default()
    }

    /// Reads the files that the report names. What cannot be read, or has no room, is told in its
    /// place.
    pub fn read(report: &Report) -> Self {
        let mut room = ROOM;
        let read = report.timelines().map(|file| (file.clone(), read(file, &mut room)));
        Self(read.collect())
    }

    /// That of a file, or why there is none; `None` where there was no file.
    pub(super) fn of(&self, file: Option<&String>) -> Option<Result<&Payload, &NoTimeline>> {
        Some(self.0.get(file?).map_or(Err(&NoTimeline::NotRead), Result::as_ref))
    }
}

fn read(file: &str, room: &mut usize) -> Result<Payload, NoTimeline> {
    let payload = Payload::read(Path::new(file));
    let payload = payload.map_err(|error| NoTimeline::Unreadable(Arc::new(error)))?;
    let bytes = payload.as_str().len();
    match room.checked_sub(bytes) {
        Some(rest) => {
            *room = rest;
            Ok(payload)
        }
        None => Err(NoTimeline::NoRoom),
    }
}
