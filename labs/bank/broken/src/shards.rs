//! The accounts, in a few shards with a lock each.

use std::collections::BTreeMap;

use contracts::bank::{AccountId, Amount};
use labrt::sync::{Mutex, MutexGuard};

/// The accounts of a shard.
type Accounts = BTreeMap<AccountId, Amount>;

const SHARDS: usize = 16;

/// All accounts: each in the shard whose number [`Shards::number`] says.
#[derive(Default)]
pub(crate) struct Shards([Mutex<Accounts>; SHARDS]);

impl Shards {
    /// The number of the shard of an account.
    pub(crate) fn number(id: AccountId) -> usize {
        id as usize % SHARDS
    }

    /// Locks shards, in this order.
    #[track_caller]
    pub(crate) fn hold(&self, order: Vec<usize>) -> Held<'_> {
        let mut held = Held { shards: self, order, guards: Vec::new() };
        held.take();
        held
    }

    /// Locks the shard of one account.
    #[track_caller]
    pub(crate) fn hold_one(&self, id: AccountId) -> Held<'_> {
        self.hold(vec![Self::number(id)])
    }
}

/// Shards that are locked.
pub(crate) struct Held<'a> {
    shards: &'a Shards,
    order: Vec<usize>,
    /// In that order.
    guards: Vec<MutexGuard<'a, Accounts>>,
}

impl Held<'_> {
    /// The balance of an account; none when there is no such account in these shards.
    pub(crate) fn balance(&self, id: AccountId) -> Option<Amount> {
        self.guards[self.place(id)].get(&id).copied()
    }

    /// Replaces the balance, or adds the account.
    pub(crate) fn set(&mut self, id: AccountId, balance: Amount) {
        let place = self.place(id);
        self.guards[place].insert(id, balance);
    }

    /// Lets go of all, and takes them again.
    #[track_caller]
    pub(crate) fn let_go(&mut self) {
        self.guards.clear();
        self.take();
    }

    #[track_caller]
    fn take(&mut self) {
        for number in &self.order {
            self.guards.push(self.shards.0[*number].lock());
        }
    }

    fn place(&self, id: AccountId) -> usize {
        let number = Shards::number(id);
        let place = self.order.iter().position(|held| *held == number);
        place.expect("who names an account holds its shard")
    }
}
