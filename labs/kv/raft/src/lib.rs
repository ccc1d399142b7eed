//! Re-exports the reference Raft under a different package name.
//!
//! In an audit, a package name must refer to the same library for all audited implementations. The
//! name `raft` is not available, because one Raft variant depends on the `raft` crate from the
//! registry.

pub use raft::Server;
pub use raft::timing;
