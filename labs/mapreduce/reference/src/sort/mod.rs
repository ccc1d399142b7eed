//! Implements external sorting, which groups any number of key-value pairs by key in bounded
//! memory.
//!
//! Pairs are collected in memory and grouped by key. Consecutive equal values of a key are stored
//! as one value and a count. When the memory limit is reached, the pairs are sorted and *spilled*
//! to a file. A sorted sequence in a file is called a *run*. Runs are merged while they are read.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`groups`] | groups pairs by key in memory |
//! | [`collector`] | collects pairs, and spills them to files if they do not fit in memory |
//! | [`run`] | reads and writes the file format of a run |
//! | [`merge`] | merges many runs into one sorted sequence |

pub(crate) mod collector;
pub(crate) mod groups;
pub(crate) mod merge;
pub(crate) mod run;

#[cfg(test)]
mod tests;
