//! Converts one failure of a test to the data that the template `failure.html` displays.

use protocol::FailureKind;
use protocol::hint::Hint;
use serde::Serialize;

use super::citations::{LinkedLine, Linker};
use super::timelines::{NoTimeline, Timelines};
use crate::groups::OUTPUT_LINES;
use crate::model::{ComparedRun, FailureGroup, TestReport};
use crate::plain_text::sanitize_line;
use crate::terminal::text::{plain, truncate_to_width};
use crate::units::{count, plural};

/// Maximum number of lines of a failure's details that are shown. The limit is needed because a
/// report that another program wrote may contain any number of lines.
pub(super) const MAX_DETAIL_LINES: usize = 400;

/// Maximum number of columns of a message in the list of failed tests.
const MAX_BRIEF_WIDTH: usize = 60;

#[derive(Debug, Serialize)]
pub(super) struct FailureView<'a> {
    kind: FailureKind,
    title: String,
    often: String,
    message: LinkedLine,
    details: Vec<LinkedLine>,
    warnings: Vec<LinkedLine>,
    /// One sentence for each part of the code that the student should look at.
    hint: Vec<LinkedLine>,
    step: Option<String>,
    location: Option<String>,
    /// Whether the details quote source code, so that their backticks must be shown as they are.
    quotes_source: bool,
    output: String,
    seeds: Vec<String>,
    log: Option<String>,
    folder: Option<String>,
    replay: String,
    /// The encoded timeline of the failed run, which the page's scripts draw.
    timeline: Option<&'a str>,
    /// Explains why no timeline is shown. This is set if the failure's timeline file could not be
    /// loaded, or if the session saved timelines only for other failures.
    no_timeline: Option<String>,
    /// Another run with the same failure, whose timeline the page can show for comparison.
    other_run: Option<ComparedRunView<'a>>,
}

impl<'a> FailureView<'a> {
    pub(super) fn new(group: &FailureGroup, test: &TestReport, timelines: &'a Timelines) -> Self {
        let total_runs = if group.kind.says_nothing() { test.errors } else { test.runs };
        let (loaded, no_timeline) = match timelines.get(group.timeline.as_ref()) {
            Some(Ok(loaded)) => (Some(loaded), None),
            Some(Err(reason)) => (None, Some(sanitize_line(&reason.to_string()))),
            None if group.trace_hash.is_some() && !timelines.is_empty() => {
                (None, Some(NoTimeline::NotSaved.to_string()))
            }
            None => (None, None),
        };
        let omitted = group.details.len().saturating_sub(MAX_DETAIL_LINES);
        let mut details = sanitize_lines(&group.details, MAX_DETAIL_LINES);
        if omitted > 0 {
            details.push(format!("… {}", plural(omitted as u64, "more line")));
        }
        let explanation = group.explanation();
        let hint = explanation.hint.iter().flat_map(Hint::sentences);
        let mut linker = Linker::new(loaded.map(|loaded| &loaded.timeline));
        Self {
            kind: group.kind,
            title: sanitize_line(&group.title()),
            often: format!("in {} of {}", count(group.runs), plural(total_runs, "run")),
            details: details.iter().map(|line| linker.link(line)).collect(),
            message: linker.link(&sanitize_line(&explanation.facts)),
            warnings: group.warnings.iter().map(|text| linker.link(&sanitize_line(text))).collect(),
            hint: hint.map(|sentence| linker.link(&sanitize_line(&sentence))).collect(),
            step: group.step.as_deref().map(sanitize_line),
            location: group.location.as_deref().map(sanitize_line),
            quotes_source: group.kind == FailureKind::Style,
            output: sanitize_lines(&group.output, OUTPUT_LINES).join("\n"),
            seeds: group.seeds.iter().map(ToString::to_string).collect(),
            log: group.log.as_deref().map(sanitize_line),
            folder: group.folder.as_deref().map(sanitize_line),
            replay: plain(&group.replay),
            timeline: loaded.map(|loaded| loaded.payload.as_str()),
            no_timeline,
            other_run: ComparedRunView::new(group.other_run.as_ref(), timelines),
        }
    }
}

/// Describes `failure` in a few words, for example as `panic at src/log.rs:7:9`. The words "check
/// failed" would say nothing, so such a failure is described by the start of its message.
pub(super) fn describe_briefly(failure: &FailureGroup) -> String {
    if failure.kind == FailureKind::Check && failure.property.is_none() {
        let first_sentence = failure.message.split(". ").next().unwrap_or_default();
        return truncate_to_width(&sanitize_line(first_sentence), MAX_BRIEF_WIDTH);
    }
    let location = failure.location.as_ref().map_or_default(|place| format!(" at `{place}`"));
    sanitize_line(&format!("{}{location}", failure.title()))
}

#[derive(Debug, Serialize)]
pub(super) struct ComparedRunView<'a> {
    seed: String,
    timeline: &'a str,
}

impl<'a> ComparedRunView<'a> {
    pub(super) fn new(run: Option<&ComparedRun>, timelines: &'a Timelines) -> Option<Self> {
        let loaded = timelines.get(run?.timeline.as_ref())?.ok()?;
        Some(Self { seed: run?.seed.to_string(), timeline: loaded.payload.as_str() })
    }
}

/// Returns the first `max_lines` lines, each sanitized and shortened for display.
pub(super) fn sanitize_lines(lines: &[String], max_lines: usize) -> Vec<String> {
    lines.iter().take(max_lines).map(|line| sanitize_line(line)).collect()
}
