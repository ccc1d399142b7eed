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
//! | [`roster`] | who: the students of a download, and those of a list |
//! | [`entry`] | one of them |
//! | [`list`] | a platform's gradebook, or a course's own list |
//! | [`matching`] | the line of that list for each upload |
//! | [`commits`] | the commits of a repository that are graded |
//! | [`overview`] | the lines that say how all this was read |
//! | [`names`] | what they are called |
//! | [`state`] | the state of each before anything is graded |
//! | [`plan`] | the plan: flags, environment and settings file, resolved |
//! | [`journal`] | the journal of what is done |
//! | [`grade`] | one submission, from its folder to its row |
//! | [`writer`] | its points, and its reports |
//! | [`progress`] | the line that is shown for each when it is done |
//! | [`summary`] | the summary of the class so far |
//! | [`export`] | its grades for a platform |
//! | [`places`] | paths that students do not see |
//! | [`recheck`] | zeros of earlier versions, which the machine may have caused |
//! | [`choice`] | which of them one call grades |
//! | [`merge`] | grades that are taken over from other machines and from partners |
//! | [`exceptions`] | exceptions that a course makes for single students |
//! | [`adjustment`] | from the points that tests give to those that count |
//! | [`rescore`] | new points for what was graded before |
//! | [`upgrade`] | a class that another version of the grader began |
//! | [`folders`] | where the reports on each submission go |

pub(crate) mod adjustment;
pub(crate) mod choice;
pub(crate) mod commits;
pub(crate) mod entry;
pub(crate) mod exceptions;
pub(crate) mod export;
pub(crate) mod folders;
pub(crate) mod grade;
pub(crate) mod journal;
pub(crate) mod list;
pub(crate) mod matching;
pub(crate) mod merge;
pub(crate) mod names;
pub(crate) mod overview;
pub(crate) mod places;
pub(crate) mod plan;
pub(crate) mod progress;
pub(crate) mod recheck;
pub(crate) mod rescore;
pub(crate) mod roster;
pub(crate) mod state;
pub(crate) mod summary;
pub(crate) mod upgrade;
pub(crate) mod writer;
