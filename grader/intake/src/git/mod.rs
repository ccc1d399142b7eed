//! The commits of a student's repository.

pub mod history;
pub mod merged;
pub mod repository;
