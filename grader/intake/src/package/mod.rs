//! The work in an upload, and the doubts about it.
//!
//! | module | what |
//! | --- | --- |
//! | [`finder`] | the caller's part: what a submission is |
//! | `search` | all packages in an upload |
//! | `similarity` | whether one source file is a version of another |
//! | `untested` | all else that could be work |
//! | `versions` | other versions of tested files, and the package with them |
//! | `doubts` | the doubts that these raise |
//! | [`reader`] | all of that for one upload |

mod doubts;
pub mod finder;
pub mod reader;
mod search;
mod similarity;
mod untested;
mod versions;
