//! The exit codes of `grader`. They are copied here instead of imported, so that tests fail if
//! `grader` changes an exit code.

#![allow(missing_docs, reason = "docs/grader.md explains each")]

pub const PASSED: i32 = 0;
pub const USAGE: i32 = 2;
pub const NO_TESTS: i32 = 4;
pub const SETUP: i32 = 96;
pub const MACHINE: i32 = 97;
pub const TESTS_FAILED: i32 = 100;
pub const BUILD_FAILED: i32 = 101;
pub const LISTING_FAILED: i32 = 104;
pub const FLAKY: i32 = 120;
pub const UNDETERMINED: i32 = 122;
pub const UNCONFINED: i32 = 123;
pub const CLASS_UNFINISHED: i32 = 124;
