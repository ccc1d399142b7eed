//! A server never waits. Its place comes from the processor's registers.

pub fn submission() -> contracts::Submission {
    contracts::Submission::new("loops").raft_from(|_| loop {})
}
