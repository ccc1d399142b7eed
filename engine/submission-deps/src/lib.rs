//! Defines the crates that a submission may depend on. They are this package's dependencies, with
//! the features that its `Cargo.toml` enables.
//!
//! The package has no code. The grader builds it, asks cargo for the paths of the libraries, and
//! compiles each submission against them. A submission therefore cannot add its own build scripts,
//! procedural macros or crate versions. A class of three hundred students also compiles `serde`
//! only once.
//!
//! A course can allow more crates in its `grader.toml`.
