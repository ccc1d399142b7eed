//! Commands as numbers, by which the trace and the checkers know them.

use raft_api::Command;
pub use raft_checkers::hashes::{int_hash, text_hash};

/// A number for `command` at `index` that is the same in every run.
pub fn entry_hash(index: u64, command: &Command) -> u64 {
    command_hash(command).rotate_left(17) ^ index
}

/// A number for `command` that is the same in every run.
pub fn command_hash(command: &Command) -> u64 {
    match command {
        Command::Int(value) => int_hash(*value),
        Command::Text(text) => text_hash(text),
    }
}
