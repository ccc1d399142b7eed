//! Loads the timeline files that a report refers to, up to a total size limit, so that they can be
//! embedded in the HTML page.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use thiserror::Error;

use crate::model::Report;
use crate::stored::ReadError;
use crate::timeline::Timeline;
use crate::timeline::file::Payload;

/// Maximum total size of the timelines in one page, in bytes.
const MAX_TOTAL_BYTES: usize = 4 << 20;

/// The loaded timelines of a report, keyed by file path.
#[derive(Clone, Debug, Default)]
pub struct Timelines(BTreeMap<String, Result<LoadedTimeline, NoTimeline>>);

/// A timeline, and its encoding for the page.
#[derive(Clone, Debug)]
pub(super) struct LoadedTimeline {
    pub(super) timeline: Timeline,
    pub(super) payload: Payload,
}

/// The reason why a timeline cannot be shown on the page.
#[derive(Clone, Debug, Error)]
pub(super) enum NoTimeline {
    #[error("the timeline file was not loaded")]
    NotRead,
    #[error("{0}")]
    Unreadable(Arc<ReadError>),
    #[error("the page would be too large. To draw the run, add `--html FILE` to its command")]
    NoRoom,
    #[error("a report has only a few timelines. To draw the run, add `--html FILE` to its command")]
    NotSaved,
}

impl Timelines {
    /// Reads the timeline files that `report` refers to. If a file is unreadable or exceeds the
    /// total size limit, the page shows the reason instead of that timeline.
    pub fn read(report: &Report) -> Self {
        let mut remaining_bytes = MAX_TOTAL_BYTES;
        let entries = report
            .timelines()
            .map(|file| (file.clone(), read_timeline(file, &mut remaining_bytes)));
        Self(entries.collect())
    }

    /// Returns whether the report refers to no timeline file.
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the timeline that was loaded from `file`, or the reason why it is unavailable.
    /// Returns `None` if `file` is `None`.
    pub(super) fn get(
        &self,
        file: Option<&String>,
    ) -> Option<Result<&LoadedTimeline, &NoTimeline>> {
        Some(self.0.get(file?).map_or(Err(&NoTimeline::NotRead), Result::as_ref))
    }
}

fn read_timeline(file: &str, remaining_bytes: &mut usize) -> Result<LoadedTimeline, NoTimeline> {
    let timeline = Timeline::read(Path::new(file));
    let timeline = timeline.map_err(|error| NoTimeline::Unreadable(Arc::new(error)))?;
    let payload = Payload::from_timeline(&timeline);
    let bytes = payload.as_str().len();
    match remaining_bytes.checked_sub(bytes) {
        Some(rest) => {
            *remaining_bytes = rest;
            Ok(LoadedTimeline { timeline, payload })
        }
        None => Err(NoTimeline::NoRoom),
    }
}
