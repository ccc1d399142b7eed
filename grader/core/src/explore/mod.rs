//! Searches for thread schedules and faults that make a submission fail, and shrinks the failing
//! runs.
//!
//! ```text
//! seeds ─► run (a scenario, a seed, a policy) ─► exploration ─► findings ─► shrink
//! ```
//!
//! | module | purpose |
//! | --- | --- |
//! | [`plan`] | resolves the flags |
//! | [`runs`] | generates the inputs of a run, and executes runs |
//! | [`exploration`] | executes runs until a violation is found or a limit is reached |
//! | `guide` | chooses the next run: a random one, or a mutation of an earlier run |
//! | [`findings`] | collects the results of the runs |
//! | [`shrink`] | finds the smallest run that fails in the same way |
//! | `reductions` | proposes smaller variants of a scenario |
//! | [`progress`] | displays the progress |
//! | [`reporting`] | builds the report of an exploration |
//! | [`shards`] | merges the findings of several machines |
//! | [`graded`] | runs an exploration as one of the tests of a session |

pub mod exploration;
pub mod findings;
pub mod graded;
mod guide;
pub mod plan;
pub mod progress;
mod reductions;
pub mod reporting;
pub mod runs;
pub mod shards;
pub mod shrink;
