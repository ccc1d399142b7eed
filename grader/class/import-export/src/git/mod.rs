//! Reads the commits of a student's Git repository.

pub mod history;
pub mod merged;
pub mod repository;
