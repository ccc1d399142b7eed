//! Stores the accounts in a fixed number of shards. Each shard has its own lock.

use std::collections::BTreeMap;

use contracts::bank::{AccountId, Amount};
use labrt::sync::{Mutex, MutexGuard};

/// The balances of the accounts in one shard.
type Accounts = BTreeMap<AccountId, Amount>;

const SHARD_COUNT: usize = 16;

/// All accounts of the bank, split into shards. [`Shards::index_of`] returns the shard of an
/// account.
#[derive(Default)]
pub(crate) struct Shards([Mutex<Accounts>; SHARD_COUNT]);

impl Shards {
    /// Returns the index of the shard that stores the account `id`.
    pub(crate) fn index_of(id: AccountId) -> usize {
        id as usize % SHARD_COUNT
    }

    /// Locks the shards whose indices are listed in `order`, in that order.
    #[track_caller]
    pub(crate) fn lock(&self, order: Vec<usize>) -> LockedShards<'_> {
        let mut locked = LockedShards { shards: self, order, guards: Vec::new() };
        locked.acquire_locks();
        locked
    }

    /// Locks the shard that stores the account `id`.
    #[track_caller]
    pub(crate) fn lock_account(&self, id: AccountId) -> LockedShards<'_> {
        self.lock(vec![Self::index_of(id)])
    }
}

/// A guard that keeps one or more shards locked.
pub(crate) struct LockedShards<'a> {
    shards: &'a Shards,
    order: Vec<usize>,
    /// The lock guards, one for each shard index in `order`.
    guards: Vec<MutexGuard<'a, Accounts>>,
}

impl LockedShards<'_> {
    /// Returns the balance of the account `id`, or `None` if the account does not exist.
    pub(crate) fn balance(&self, id: AccountId) -> Option<Amount> {
        self.guards[self.guard_position(id)].get(&id).copied()
    }

    /// Sets the balance of the account `id`, and adds the account if it does not exist.
    pub(crate) fn set(&mut self, id: AccountId, balance: Amount) {
        let position = self.guard_position(id);
        self.guards[position].insert(id, balance);
    }

    /// Releases all shard locks and acquires them again.
    #[track_caller]
    pub(crate) fn relock(&mut self) {
        self.guards.clear();
        self.acquire_locks();
    }

    #[track_caller]
    fn acquire_locks(&mut self) {
        for index in &self.order {
            self.guards.push(self.shards.0[*index].lock());
        }
    }

    fn guard_position(&self, id: AccountId) -> usize {
        let index = Shards::index_of(id);
        let position = self.order.iter().position(|locked| *locked == index);
        position.expect("who names an account holds its shard")
    }
}
