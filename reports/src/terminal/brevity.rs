//! Defines the size limits of the failures in the short terminal report, and the order in which
//! they are lowered until the failures fit the window.

use super::findings::MAX_STYLE_DETAIL_LINES;
use crate::groups::OUTPUT_LINES;

/// Upper limits on the parts of one failure. A limit of 0 omits the part.
#[derive(Clone, Copy, Debug)]
pub(super) struct FailureLimits {
    pub(super) message_lines: usize,
    /// Maximum number of warnings of the failed run.
    pub(super) warnings: usize,
    /// Maximum number of sentences of the hint.
    pub(super) hints: usize,
    pub(super) step_lines: usize,
    pub(super) detail_lines: usize,
    pub(super) output_lines: usize,
}

impl FailureLimits {
    /// The limits for a file or a CI log.
    pub(super) const FULL: Self = Self {
        message_lines: usize::MAX,
        warnings: usize::MAX,
        hints: usize::MAX,
        step_lines: usize::MAX,
        detail_lines: MAX_STYLE_DETAIL_LINES,
        output_lines: OUTPUT_LINES,
    };
}

/// Upper limits on the list of failures.
#[derive(Clone, Copy, Debug)]
pub(super) struct Brevity {
    pub(super) first: FailureLimits,
    pub(super) later: FailureLimits,
    /// Number of failures that get several lines.
    pub(super) described: usize,
    /// Number of further failures that get one line below the described failures. The lines of all
    /// other failures are printed before the described failures, where they may scroll away.
    pub(super) listed: usize,
}

impl Brevity {
    /// The limits for a file or a CI log.
    pub(super) const FULL: Self = Self {
        first: FailureLimits::FULL,
        later: FailureLimits::FULL,
        described: usize::MAX,
        listed: 0,
    };

    /// Returns the limits to try for a window of `rows` rows, from the longest to the shortest.
    pub(super) fn candidates(rows: usize) -> impl Iterator<Item = Self> {
        let first = FailureLimits {
            message_lines: rows,
            warnings: 3,
            hints: 3,
            step_lines: 2,
            output_lines: 5,
            ..FailureLimits::FULL
        };
        let later = FailureLimits { step_lines: 0, detail_lines: 4, output_lines: 0, ..first };
        let longest = Self { first, later, described: 5, listed: rows };
        std::iter::successors(Some(longest), |brevity| brevity.shorten())
    }

    /// Finds the first limit in `FLOORS` that is still above its floor, and lowers that limit by
    /// one. Returns `None` if no limit can be lowered.
    fn shorten(mut self) -> Option<Self> {
        type Limit = fn(&mut Brevity) -> &mut usize;
        const FLOORS: [(Limit, usize); 22] = [
            (|brevity| &mut brevity.later.hints, 1),
            (|brevity| &mut brevity.later.warnings, 0),
            (|brevity| &mut brevity.later.detail_lines, 0),
            (|brevity| &mut brevity.later.message_lines, 3),
            (|brevity| &mut brevity.described, 2),
            (|brevity| &mut brevity.later.hints, 0),
            (|brevity| &mut brevity.described, 1),
            (|brevity| &mut brevity.first.message_lines, 9),
            (|brevity| &mut brevity.first.output_lines, 2),
            (|brevity| &mut brevity.first.detail_lines, 5),
            (|brevity| &mut brevity.first.warnings, 1),
            (|brevity| &mut brevity.first.step_lines, 0),
            (|brevity| &mut brevity.first.output_lines, 0),
            (|brevity| &mut brevity.first.detail_lines, 3),
            (|brevity| &mut brevity.first.message_lines, 5),
            (|brevity| &mut brevity.listed, 3),
            (|brevity| &mut brevity.first.hints, 1),
            (|brevity| &mut brevity.listed, 0),
            (|brevity| &mut brevity.first.hints, 0),
            (|brevity| &mut brevity.first.warnings, 0),
            (|brevity| &mut brevity.first.detail_lines, 0),
            (|brevity| &mut brevity.first.message_lines, 1),
        ];
        let (limit, _) = FLOORS.iter().find(|(limit, floor)| *limit(&mut self) > *floor)?;
        *limit(&mut self) -= 1;
        Some(self)
    }
}
