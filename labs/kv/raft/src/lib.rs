//! The reference Raft under another package name. In an audit, a name means one library for all
//! entries, and a Raft variant depends on the registry's `raft`.

pub use raft::Server;
