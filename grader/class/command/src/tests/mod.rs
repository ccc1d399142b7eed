//! Quick tests of `grader class` with real files. Only the test runs are faked.

mod copies;
mod grace;
mod rows;
mod rulings;
mod test_class;
