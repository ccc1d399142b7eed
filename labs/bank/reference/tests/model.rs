//! Property test that compares the reference bank with a simple model, a map of `i128` balances.
//! Any sequence of operations must give the same results and balances in both.

use std::collections::BTreeMap;

use bank::Bank;
use contracts::bank::BankError::{DuplicateAccount, NegativeAmount, Overflow, UnknownAccount};
use contracts::bank::{AccountId, Amount, Bank as _, BankError};
use proptest::prelude::*;

/// The account IDs that generated operations use. Some of these accounts may not exist.
const ACCOUNT_IDS: std::ops::Range<AccountId> = 0..4;

#[derive(Clone, Debug)]
enum Op {
    Create(AccountId),
    Deposit(AccountId, Amount),
    Withdraw(AccountId, Amount),
    Transfer { from: AccountId, to: AccountId, amount: Amount, allow_overdraw: bool },
    Compare(AccountId, Amount, Amount),
}

/// The result of any bank operation. An operation without a return value gives `Ok(true)` on
/// success.
type OpResult = Result<bool, BankError>;

fn any_amount() -> impl Strategy<Value = Amount> {
    prop_oneof![
        8 => 0..100_i64,
        1 => -2..3_i64,
        1 => Amount::MAX - 2..=Amount::MAX,
        1 => Amount::MIN..Amount::MIN + 2,
    ]
}

fn any_op() -> impl Strategy<Value = Op> {
    prop_oneof![
        2 => ACCOUNT_IDS.prop_map(Op::Create),
        3 => (ACCOUNT_IDS, any_amount()).prop_map(|(id, amount)| Op::Deposit(id, amount)),
        3 => (ACCOUNT_IDS, any_amount()).prop_map(|(id, amount)| Op::Withdraw(id, amount)),
        6 => (ACCOUNT_IDS, ACCOUNT_IDS, any_amount(), any::<bool>())
            .prop_map(|(from, to, amount, allow_overdraw)| {
                Op::Transfer { from, to, amount, allow_overdraw }
            }),
        1 => (ACCOUNT_IDS, any_amount(), any_amount())
            .prop_map(|(id, amount, threshold)| Op::Compare(id, amount, threshold)),
    ]
}

fn apply(bank: &Bank, op: &Op) -> OpResult {
    match *op {
        Op::Create(id) => bank.create_account(id).map(|()| true),
        Op::Deposit(id, amount) => bank.deposit(id, amount).map(|()| true),
        Op::Withdraw(id, amount) => bank.withdraw(id, amount),
        Op::Transfer { from, to, amount, allow_overdraw } => {
            bank.transfer(from, to, amount, allow_overdraw)
        }
        Op::Compare(id, amount, threshold) => bank.deposit_and_compare(id, amount, threshold),
    }
}

#[derive(Debug, Default)]
struct Model(BTreeMap<AccountId, i128>);

impl Model {
    fn apply(&mut self, op: &Op) -> OpResult {
        match *op {
            Op::Create(id) if self.0.contains_key(&id) => Err(DuplicateAccount(id)),
            Op::Create(id) => Ok(self.0.insert(id, 0).is_none()),
            Op::Deposit(id, amount) => self.change_balances(amount, &[(id, 1)]).map(|()| true),
            Op::Withdraw(id, amount) => self.change_if_funded(amount, id, false, &[(id, -1)]),
            Op::Transfer { from, to, amount, allow_overdraw } => {
                let moves = [(from, -1), (to, 1)];
                self.change_if_funded(amount, from, allow_overdraw, &moves)
            }
            Op::Compare(id, amount, threshold) => {
                self.change_balances(amount, &[(id, 1)])?;
                Ok(self.0[&id] >= i128::from(threshold))
            }
        }
    }

    fn change_if_funded(
        &mut self,
        amount: Amount,
        from: AccountId,
        allow_overdraw: bool,
        moves: &[(AccountId, i128)],
    ) -> OpResult {
        self.change_balances(amount.min(0), moves)?;
        if self.0[&from] < i128::from(amount) && !allow_overdraw {
            return Ok(false);
        }
        self.change_balances(amount, moves).map(|()| true)
    }

    /// For each `(account, factor)` in `moves`, adds `factor * amount` to the account's balance.
    /// Changes no balance if it returns an error.
    fn change_balances(
        &mut self,
        amount: Amount,
        moves: &[(AccountId, i128)],
    ) -> Result<(), BankError> {
        if amount < 0 {
            return Err(NegativeAmount(amount));
        }
        let mut new_balances = self.0.clone();
        for (id, factor) in moves {
            *new_balances.get_mut(id).ok_or(UnknownAccount(*id))? += factor * i128::from(amount);
        }
        let overflowing = moves.iter().find(|(id, _)| Amount::try_from(new_balances[id]).is_err());
        if let Some((id, _)) = overflowing {
            return Err(Overflow(*id));
        }
        self.0 = new_balances;
        Ok(())
    }
}

proptest! {
    #[test]
    fn bank_matches_a_simple_model_on_random_operations(
        ops in prop::collection::vec(any_op(), 1..80),
    ) {
        let (bank, mut model) = (Bank::new(), Model::default());
        for op in &ops {
            prop_assert_eq!(apply(&bank, op), model.apply(op), "{:?}", op);
            for id in ACCOUNT_IDS {
                let balance = bank.balance(id).ok().map(i128::from);
                prop_assert_eq!(balance, model.0.get(&id).copied(), "account {} after \
                                                                     {:?}", id, op);
            }
        }
    }
}
