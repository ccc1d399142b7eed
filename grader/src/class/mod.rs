//! A whole class: every submission built, run and reported on, several at once.
//!
//! ```text
//! roster ─► journal: graded already? ─► workers: build ─► run ─► reports ─► journal
//!                                                                          └─► summary
//! ```
//!
//! The journal is the truth: an append-only file with a line for each submission that is done. A
//! submission's reports are on the disk before its line is, so whatever ends the command, and be it
//! the machine, the next one goes on where it stopped: nothing is graded twice and nothing is lost.
//!
//! | module | what |
//! | --- | --- |
//! | [`roster`] | who: the submissions of a folder, or those that a list names |
//! | [`names`] | what they are called |
//! | [`table`] | a CSV file about students, whatever separates its cells |
//! | [`state`] | the state of each before anything is graded |
//! | [`plan`] | the plan: flags, environment and settings file, resolved |
//! | [`journal`] | the journal of what is done |
//! | [`grade`] | one submission, from its folder to its row |
//! | [`writer`] | its points, and its reports |
//! | [`progress`] | the line that is shown for each when it is done |
//! | [`summary`] | the summary of the class so far |
//! | [`recheck`] | zeros of earlier versions, which the machine may have caused |
//! | [`choice`] | which of them one call grades |
//! | [`merge`] | grades that other machines gave |
//! | [`exceptions`] | exceptions that a course makes for single students |
//! | [`adjustment`] | from the points that tests give to those that count |
//! | [`rescore`] | new points for what was graded before |
//! | [`upgrade`] | a class that another version of the grader began |
//! | [`folders`] | where the reports on each submission go |

pub(crate) mod adjustment;
pub(crate) mod choice;
pub(crate) mod exceptions;
pub(crate) mod folders;
pub(crate) mod grade;
pub(crate) mod journal;
pub(crate) mod merge;
pub(crate) mod names;
pub(crate) mod plan;
pub(crate) mod progress;
pub(crate) mod recheck;
pub(crate) mod rescore;
pub(crate) mod roster;
pub(crate) mod state;
pub(crate) mod summary;
pub(crate) mod table;
pub(crate) mod upgrade;
pub(crate) mod writer;
