//! What servers have stored, for their next lives.
//!
//! A server may store a value with each message, and a persister holds all values as one piece. So
//! the values stay here, and a persister holds only the number of its disk. Where tests look at its
//! size, zeros follow.

use std::sync::Arc;

use labrt::sync::Mutex;
use raft_api::Persister;

use super::message::Saved;

/// The values of one server. Its lives follow each other, so no two of them write at once.
pub(super) type Disk = Arc<Mutex<Saved>>;

/// The disks of a run.
#[derive(Default)]
pub(super) struct Disks(Mutex<Vec<Disk>>);

impl Disks {
    /// The disk of this persister; a new one where nothing was saved.
    pub(super) fn of(&self, persister: &Persister) -> Disk {
        let mut disks = self.0.lock();
        if let Some(number) = persister.load().first_chunk() {
            return Arc::clone(&disks[usize::from_le_bytes(*number)]);
        }
        persister.save(disks.len().to_le_bytes());
        disks.push(Disk::default());
        Arc::clone(&disks[disks.len() - 1])
    }
}

/// Saves `persister` anew, as large as `bytes` of values are.
pub(super) fn resize(persister: &Persister, bytes: usize) {
    let mut state = persister.load()[..size_of::<usize>()].to_vec();
    state.resize(bytes.max(state.len()), 0);
    persister.save(state);
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_next_life_has_the_disk_of_the_last() {
        let disks = Disks::default();
        let [one, other] = [Persister::new(), Persister::new()];
        disks.of(&one).lock().insert("term".to_owned(), json!(1));
        assert!(disks.of(&other).lock().is_empty());
        assert_eq!(disks.of(&one.copy()).lock()["term"], json!(1));
    }
}
