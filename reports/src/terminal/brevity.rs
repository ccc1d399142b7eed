//! How much the short report says, and in which order it leaves things out to fit a window.

use super::findings::PLACES_SHOWN;
use crate::groups::OUTPUT_LINES;

/// Upper limits on the parts of the short report.
#[derive(Clone, Copy, Debug)]
pub(super) struct Brevity {
    /// Causes that are shown with their step, details and output.
    pub(super) in_full: usize,
    /// Causes that are shown with at least their message and replay line.
    pub(super) described: usize,
    /// Further causes that get one line each.
    pub(super) listed: usize,
    /// Lines of a cause's message.
    pub(super) message: usize,
    /// Lines of a cause's details.
    pub(super) details: usize,
    /// Lines of a run's output.
    pub(super) output: usize,
    /// Warnings, of which those of failed tests come first.
    pub(super) warnings: usize,
    /// Notes on the session.
    pub(super) notes: usize,
}

/// No window is high enough for more than this many of any part.
const MOST: usize = 24;

impl Brevity {
    /// Leaves out nothing but the details of the causes after the first `in_full`.
    pub(super) const fn unlimited(in_full: usize) -> Self {
        Self {
            in_full,
            described: usize::MAX,
            listed: 0,
            message: usize::MAX,
            details: PLACES_SHOWN,
            output: OUTPUT_LINES,
            warnings: usize::MAX,
            notes: usize::MAX,
        }
    }

    /// All limits to try in a window, from the most said to the least.
    pub(super) fn steps() -> impl Iterator<Item = Self> {
        let first = Self {
            described: 5,
            listed: MOST,
            message: MOST,
            output: 5,
            warnings: 5,
            notes: MOST,
            ..Self::unlimited(1)
        };
        std::iter::successors(Some(first), |brevity| brevity.shorter())
    }

    /// Lowers by one the first limit in the table that is above its floor there.
    fn shorter(mut self) -> Option<Self> {
        type Limit = fn(&mut Brevity) -> &mut usize;
        const FLOORS: [(Limit, usize); 15] = [
            (|brevity| &mut brevity.described, 1),
            (|brevity| &mut brevity.message, 9),
            (|brevity| &mut brevity.warnings, 3),
            (|brevity| &mut brevity.listed, 3),
            (|brevity| &mut brevity.details, 5),
            (|brevity| &mut brevity.output, 2),
            (|brevity| &mut brevity.listed, 1),
            (|brevity| &mut brevity.output, 0),
            (|brevity| &mut brevity.details, 3),
            (|brevity| &mut brevity.warnings, 1),
            (|brevity| &mut brevity.notes, 0),
            (|brevity| &mut brevity.listed, 0),
            (|brevity| &mut brevity.warnings, 0),
            (|brevity| &mut brevity.details, 0),
            (|brevity| &mut brevity.message, 1),
        ];
        let (limit, _) = FLOORS.iter().find(|(limit, floor)| *limit(&mut self) > *floor)?;
        *limit(&mut self) -= 1;
        Some(self)
    }
}
