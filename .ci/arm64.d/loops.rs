//! A test submission whose server loops forever without blocking. The grader has to find the loop's
//! location from the CPU registers.

pub fn submission() -> contracts::Submission {
    contracts::Submission::new("loops").raft_from(|_| loop {})
}
