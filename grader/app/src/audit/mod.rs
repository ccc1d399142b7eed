//! Measures the quality of the test suites by running them on a corpus of solutions. Each corpus
//! *entry* is either a *bug* (a solution with a known fault) or a *variant* (a solution that is
//! known to be correct).
//!
//! ```text
//! corpus ─► reference ─► packages ─► workers: build ─► run ─► judged ─► explored ─► audit
//!               └─ changes ─┘
//! ```
//!
//! | module | purpose |
//! | --- | --- |
//! | [`plan`] | resolves the flags into an audit plan |
//! | [`corpus`] | reads the entries from their folders |
//! | [`description`] | parses the file that describes an entry |
//! | `reference` | loads the reference solutions that the entries modify |
//! | [`changes`] | applies text replacements to the sources of a reference |
//! | [`dependencies`] | checks and collects the dependencies of references and entries |
//! | [`packages`] | generates a package for each selected entry |
//! | [`auditor`] | builds and tests one entry |
//! | [`batch`] | tests all entries concurrently, and then explores the bugs |
//! | [`previous`] | loads the results of other audits of the same corpus |
//! | [`progress`] | formats the line that is printed for each finished entry |
//! | [`outputs`] | writes the audit's report files |

pub(crate) mod auditor;
pub(crate) mod batch;
pub(crate) mod changes;
pub(crate) mod corpus;
pub(crate) mod dependencies;
pub(crate) mod description;
pub(crate) mod outputs;
pub(crate) mod packages;
pub(crate) mod plan;
pub(crate) mod previous;
pub(crate) mod progress;
pub(crate) mod reference;
