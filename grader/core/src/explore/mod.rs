//! Looks for schedules and faults under which a submission breaks, and makes what it finds smaller.
//!
//! ```text
//! seeds ─► run (a scenario, a seed, a policy) ─► exploration ─► findings ─► shrink
//! ```
//!
//! | module | what |
//! | --- | --- |
//! | [`plan`] | the flags, resolved |
//! | [`drawn`] | one run: drawn, made, and the way in which it fails |
//! | [`exploration`] | many runs, until enough is found |
//! | `guide` | which run is next: drawn afresh, or made of those that led somewhere new |
//! | [`findings`] | what the runs found |
//! | [`shrink`] | the smallest run that fails in the same way |
//! | [`progress`] | how far it is, shown meanwhile |
//! | [`account`] | the report of an exploration |
//! | [`shards`] | the findings of several machines, joined |
//! | [`graded`] | an exploration as a test among others |

pub mod account;
pub mod drawn;
pub mod exploration;
pub mod findings;
pub mod graded;
mod guide;
pub mod plan;
pub mod progress;
pub mod shards;
pub mod shrink;
