//! Defines the size limits of the failures in the short terminal report, and the order in which
//! they are lowered until the failures fit the window.

use super::details::MAX_LOCATION_LINES;
use crate::groups::OUTPUT_LINES;

/// Upper limits on the parts of one failure. A limit of 0 omits the part.
#[derive(Clone, Copy, Debug)]
pub(super) struct FailureLimits {
    pub(super) message_lines: usize,
    /// Maximum number of warnings of the failed run.
    pub(super) warnings: usize,
    /// Maximum number of sentences of the hint.
    pub(super) hints: usize,
    /// A test step with more lines is omitted.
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
        detail_lines: MAX_LOCATION_LINES,
        output_lines: OUTPUT_LINES,
    };
}

/// Upper limits on the list of failures.
#[derive(Clone, Copy, Debug)]
pub(super) struct Brevity {
    /// The limits of the failure that gets the most room.
    pub(super) main: FailureLimits,
    pub(super) others: FailureLimits,
    /// Number of failures that get several lines.
    pub(super) described: usize,
    /// Number of further failures that get one line below the described failures. The lines of all
    /// other failures are printed before the described failures, where they may scroll away.
    pub(super) listed: usize,
}

impl Brevity {
    /// The limits for a file or a CI log.
    pub(super) const FULL: Self = Self {
        main: FailureLimits::FULL,
        others: FailureLimits::FULL,
        described: usize::MAX,
        listed: 0,
    };

    /// Returns the limits to try for a window of `rows` rows, from the longest to the shortest.
    pub(super) fn candidates(rows: usize) -> impl Iterator<Item = Self> {
        let main = FailureLimits {
            message_lines: rows,
            warnings: 3,
            hints: 3,
            step_lines: 3,
            output_lines: 5,
            ..FailureLimits::FULL
        };
        let others = FailureLimits { step_lines: 0, detail_lines: 4, output_lines: 0, ..main };
        let longest = Self { main, others, described: 5, listed: rows };
        std::iter::successors(Some(longest), |brevity| brevity.shorten())
    }

    /// Finds the first limit in `FLOORS` that is still above its floor, and lowers that limit by
    /// one. Returns `None` if no limit can be lowered.
    fn shorten(mut self) -> Option<Self> {
        type Limit = fn(&mut Brevity) -> &mut usize;
        const FLOORS: [(Limit, usize); 23] = [
            (|brevity| &mut brevity.others.hints, 1),
            (|brevity| &mut brevity.others.warnings, 0),
            (|brevity| &mut brevity.others.detail_lines, 0),
            (|brevity| &mut brevity.others.message_lines, 3),
            (|brevity| &mut brevity.described, 2),
            (|brevity| &mut brevity.others.hints, 0),
            (|brevity| &mut brevity.described, 1),
            (|brevity| &mut brevity.main.message_lines, 9),
            (|brevity| &mut brevity.main.output_lines, 2),
            (|brevity| &mut brevity.main.detail_lines, 5),
            (|brevity| &mut brevity.main.warnings, 1),
            (|brevity| &mut brevity.main.step_lines, 0),
            (|brevity| &mut brevity.main.output_lines, 0),
            (|brevity| &mut brevity.main.detail_lines, 3),
            (|brevity| &mut brevity.listed, 3),
            (|brevity| &mut brevity.main.hints, 1),
            (|brevity| &mut brevity.listed, 0),
            (|brevity| &mut brevity.others.message_lines, 1),
            (|brevity| &mut brevity.main.message_lines, 5),
            (|brevity| &mut brevity.main.hints, 0),
            (|brevity| &mut brevity.main.warnings, 0),
            (|brevity| &mut brevity.main.detail_lines, 0),
            (|brevity| &mut brevity.main.message_lines, 1),
        ];
        let (limit, _) = FLOORS.iter().find(|(limit, floor)| *limit(&mut self) > *floor)?;
        *limit(&mut self) -= 1;
        Some(self)
    }
}
