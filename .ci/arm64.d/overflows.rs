//! A test submission whose server overflows its stack. The guard region below a stack is one memory
//! page.

use std::hint::black_box;

#[allow(unconditional_recursion)]
fn descend(depth: u64) -> u64 {
    black_box(descend(black_box(depth + 1)))
}

pub fn submission() -> contracts::Submission {
    contracts::Submission::new("overflows").raft_from(|_| unreachable!("{}", descend(0)))
}
