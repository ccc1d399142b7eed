//! Finds the student's packages in an upload, and reports each uncertain fact as a `Doubt`.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`finder`] | the trait through which the caller defines what a submission is |
//! | `search` | finds all packages in an upload |
//! | `similarity` | decides whether one source file is a version of another |
//! | `untested` | finds files that could be part of a solution but are not tested |
//! | `versions` | builds a package with alternative versions of the tested files |
//! | `doubts` | creates a `Doubt` for each uncertain result of these steps |
//! | [`reader`] | runs all these steps for one upload |

mod doubts;
pub mod finder;
pub mod reader;
mod search;
mod similarity;
mod untested;
mod versions;
