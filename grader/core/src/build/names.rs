//! The names of the toolkit's packages and executables that the build refers to.

/// Name of the package whose dependencies are the crates that a submission may depend on.
pub(super) const SUBMISSION_DEPS: &str = "submission-deps";

/// Name of the package that contains the judge.
pub(super) const HARNESS: &str = "harness";

/// Name of the judge's executable.
pub(super) const JUDGE: &str = "judge";

/// Name of the library that implements the node, which is the program that hosts a submission.
pub(super) const NODE: &str = "node";

/// Name of the package that gives each library the same features in the node and in the judge.
pub(super) const SHARED_FEATURES: &str = "shared-features";

/// Name of the library that defines the type `Submission`.
pub(super) const CONTRACTS: &str = "contracts";

/// Name of the package with the reference solutions of all labs.
pub(super) const REFERENCE: &str = "reference";

/// Name of the package with the reference solution of MapReduce, which always runs in processes of
/// its own.
pub(super) const MAPREDUCE: &str = "mapreduce";
