//! The released items that `grader class` no longer needs. They get no new features.

pub mod adjustment;
pub mod alternatives;
pub mod commits;
pub mod entry;
pub mod facts;
pub(crate) mod gradebook;
mod lateness;
pub(crate) mod opener;
pub mod roster;
