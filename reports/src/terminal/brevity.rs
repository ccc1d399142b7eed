//! Defines the size limits of the short terminal report, and the order in which they are lowered
//! until the report fits the window.

use super::findings::MAX_STYLE_DETAIL_LINES;
use crate::groups::OUTPUT_LINES;

/// Upper limits on the size of each part of the short terminal report.
#[derive(Clone, Copy, Debug)]
pub(super) struct Brevity {
    /// Maximum number of failure causes that are shown with their test step, details and output.
    pub(super) full_causes: usize,
    /// Maximum number of failure causes that are shown with at least their message and replay
    /// command.
    pub(super) described_causes: usize,
    /// Maximum number of additional failure causes that are listed with one line each.
    pub(super) listed_causes: usize,
    /// Maximum number of lines for the message of a failure.
    pub(super) message_lines: usize,
    /// Maximum number of lines for the details of a failure.
    pub(super) detail_lines: usize,
    /// Maximum number of lines for the output of a failed run.
    pub(super) output_lines: usize,
    /// Maximum number of warnings shown. Warnings from failed tests are shown first.
    pub(super) warnings: usize,
    /// Maximum number of notes about the session.
    pub(super) notes: usize,
}

/// The starting limit for parts of the report that are otherwise unlimited. No terminal window is
/// tall enough to show more.
const MAX_PART_SIZE: usize = 24;

impl Brevity {
    /// Returns limits that show every failure cause, but show details only for the first
    /// `full_causes` causes.
    pub(super) const fn unlimited(full_causes: usize) -> Self {
        Self {
            full_causes,
            described_causes: usize::MAX,
            listed_causes: 0,
            message_lines: usize::MAX,
            detail_lines: MAX_STYLE_DETAIL_LINES,
            output_lines: OUTPUT_LINES,
            warnings: usize::MAX,
            notes: usize::MAX,
        }
    }

    /// Returns the sequence of limits to try when fitting the report into a window, from the
    /// longest report to the shortest.
    pub(super) fn candidates() -> impl Iterator<Item = Self> {
        let first = Self {
            described_causes: 5,
            listed_causes: MAX_PART_SIZE,
            message_lines: MAX_PART_SIZE,
            output_lines: 5,
            warnings: 5,
            notes: MAX_PART_SIZE,
            ..Self::unlimited(1)
        };
        std::iter::successors(Some(first), |brevity| brevity.shorten())
    }

    /// Finds the first limit in `FLOORS` that is still above its floor, and lowers that limit by
    /// one. Returns `None` if no limit can be lowered.
    fn shorten(mut self) -> Option<Self> {
        type Limit = fn(&mut Brevity) -> &mut usize;
        const FLOORS: [(Limit, usize); 15] = [
            (|brevity| &mut brevity.described_causes, 1),
            (|brevity| &mut brevity.message_lines, 9),
            (|brevity| &mut brevity.warnings, 3),
            (|brevity| &mut brevity.listed_causes, 3),
            (|brevity| &mut brevity.detail_lines, 5),
            (|brevity| &mut brevity.output_lines, 2),
            (|brevity| &mut brevity.listed_causes, 1),
            (|brevity| &mut brevity.output_lines, 0),
            (|brevity| &mut brevity.detail_lines, 3),
            (|brevity| &mut brevity.warnings, 1),
            (|brevity| &mut brevity.notes, 0),
            (|brevity| &mut brevity.listed_causes, 0),
            (|brevity| &mut brevity.warnings, 0),
            (|brevity| &mut brevity.detail_lines, 0),
            (|brevity| &mut brevity.message_lines, 1),
        ];
        let (limit, _) = FLOORS.iter().find(|(limit, floor)| *limit(&mut self) > *floor)?;
        *limit(&mut self) -= 1;
        Some(self)
    }
}
