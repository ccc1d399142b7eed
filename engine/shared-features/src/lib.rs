//! This crate has no code. Its `Cargo.toml` enables the features of shared dependencies, so that
//! cargo compiles each dependency only once.
