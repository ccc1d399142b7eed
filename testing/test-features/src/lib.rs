//! This crate has no code. See `Cargo.toml` for its purpose.
