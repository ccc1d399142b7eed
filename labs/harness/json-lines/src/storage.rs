//! Stores the key-value pairs that a server persists with `save` actions.

use std::sync::{Arc, Mutex, PoisonError};

use labapi::Persister;
use serde_json::Value;

use crate::message::{Action, SavedValues};

type SharedValues = Arc<Mutex<SavedValues>>;

/// The persistent storage of one server process.
pub(super) struct Storage {
    persister: Persister,
    values: SharedValues,
    /// The index of `values` in [`Disks`], or `None` if the values are stored as JSON in the
    /// persister.
    disk_index: Option<usize>,
}

/// The saved values of all servers, kept in memory outside of the persisters. Each persister stores
/// only an index into this list. Raft saves after every log entry, so serializing the whole log
/// each time would take quadratic time.
#[derive(Default)]
pub(super) struct Disks(Mutex<Vec<SharedValues>>);

impl Storage {
    /// Loads a server's saved values. Without `disks`, `persister` contains the values as JSON.
    /// With `disks`, it contains only an index into `disks`. Pass `disks` only if no test checks
    /// the size of the persisted state.
    pub(super) fn open(persister: Persister, disks: Option<&Disks>) -> Self {
        let bytes = persister.load();
        let Some(Disks(disks)) = disks else {
            let values = Arc::new(Mutex::new(serde_json::from_slice(&bytes).unwrap_or_default()));
            return Self { persister, values, disk_index: None };
        };
        let mut disks = disks.lock().unwrap_or_else(PoisonError::into_inner);
        let disk_index = labapi::decode(&bytes).unwrap_or_else(|| {
            disks.push(SharedValues::default());
            disks.len() - 1
        });
        Self { persister, values: Arc::clone(&disks[disk_index]), disk_index: Some(disk_index) }
    }

    pub(super) fn values(&self) -> SavedValues {
        self.values.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Applies all `Save` actions in `actions`, and persists the result in a single write. The
    /// saved values are moved out of the actions.
    pub(super) fn save(&self, actions: &mut [Action]) {
        if !actions.iter().any(|action| matches!(action, Action::Save { .. })) {
            return;
        }
        let mut values = self.values.lock().unwrap_or_else(PoisonError::into_inner);
        for action in actions {
            match action {
                Action::Save { key, value: Value::Null } => values.remove(key),
                Action::Save { key, value } => values.insert(key.clone(), value.take()),
                _ => None,
            };
        }
        let json = || serde_json::to_vec(&*values).expect("they were read as JSON");
        let bytes = self.disk_index.map_or_else(json, |disk| labapi::encode(&disk));
        // Release the lock first, because the scheduler may switch to another thread during the
        // write.
        drop(values);
        self.persister.save(bytes);
    }
}
