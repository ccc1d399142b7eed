//! Computes the hashes that identify commands in the trace and in the checkers.

use raft_api::Command;
pub use raft_checkers::hashes::{int_hash, text_hash};

/// Returns a hash of `command` and its log `index`. The hash is the same in every run.
pub fn entry_hash(index: u64, command: &Command) -> u64 {
    command_hash(command).rotate_left(17) ^ index
}

/// Returns a hash of `command`. The hash is the same in every run.
pub fn command_hash(command: &Command) -> u64 {
    match command {
        Command::Int(value) => int_hash(*value),
        Command::Text(text) => text_hash(text),
    }
}
