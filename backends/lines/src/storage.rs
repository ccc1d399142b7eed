//! The values that a server has saved, by their keys.

use std::sync::{Arc, Mutex, PoisonError};

use labapi::Persister;
use serde_json::Value;

use crate::message::{Action, Saved};

type Values = Arc<Mutex<Saved>>;

/// The storage of one process.
pub(super) struct Storage {
    persister: Persister,
    values: Values,
    /// The place of `values` among the [`Disks`]; none if the persister holds them, as JSON.
    disk: Option<usize>,
}

/// Values that stay outside of their persisters, which hold only a place in this list. A Raft saves
/// with each entry, and to write its whole log each time would take quadratic time.
#[derive(Default)]
pub(super) struct Disks(Mutex<Vec<Values>>);

impl Storage {
    /// Opens what `persister` holds. Pass `disks` only where no test looks at its size.
    pub(super) fn open(persister: Persister, disks: Option<&Disks>) -> Self {
        let stored = persister.load();
        let Some(Disks(disks)) = disks else {
            let values = Arc::new(Mutex::new(serde_json::from_slice(&stored).unwrap_or_default()));
            return Self { persister, values, disk: None };
        };
        let mut disks = disks.lock().unwrap_or_else(PoisonError::into_inner);
        let disk = labapi::decode(&stored).unwrap_or_else(|| {
            disks.push(Values::default());
            disks.len() - 1
        });
        Self { persister, values: Arc::clone(&disks[disk]), disk: Some(disk) }
    }

    pub(super) fn values(&self) -> Saved {
        self.values.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Takes the values of the saves among `actions`, and makes one write of them.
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
        let stored = self.disk.map_or_else(json, |disk| labapi::encode(&disk));
        // Another thread may run during the write.
        drop(values);
        self.persister.save(stored);
    }
}
