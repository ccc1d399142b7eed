//! How good the suites are: solutions that are known to be faulty, others that are known to be
//! right, and what the suites say of them.
//!
//! ```text
//! corpus ─► reference ─► packages ─► workers: build ─► run ─► judged ─► explored ─► audit
//!               └─ changes ─┘
//! ```
//!
//! | module | what |
//! | --- | --- |
//! | [`plan`] | the flags, resolved |
//! | [`corpus`] | the entries, as they stand in their folders |
//! | [`about`] | the file that describes an entry |
//! | `reference` | the solutions that entries are changes of |
//! | [`changes`] | pieces of a reference's sources, and what replaces them |
//! | [`dependencies`] | those of references and entries, and those common to all submissions |
//! | [`packages`] | the entries that are meant, each made into a package |
//! | [`auditor`] | one entry, from its package to its result |
//! | [`all`] | all of them, several at a time, and explored |
//! | [`earlier`] | results of other audits of the same corpus |
//! | [`progress`] | the line that is shown for each when it is done |
//! | [`outputs`] | where the audit goes, beside the screen |

pub(crate) mod about;
pub(crate) mod all;
pub(crate) mod auditor;
pub(crate) mod changes;
pub(crate) mod corpus;
pub(crate) mod dependencies;
pub(crate) mod earlier;
pub(crate) mod outputs;
pub(crate) mod packages;
pub(crate) mod plan;
pub(crate) mod progress;
pub(crate) mod reference;
