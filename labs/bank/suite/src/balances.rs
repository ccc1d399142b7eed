//! A bank whose balances are known, and looked at after each call.

use bank_api::{AccountId, Amount, Answer, BankError, Call};
use labkit::{Context, Failure};

use super::call::{Expect, same};
use crate::proxy::Bank;

/// Accounts, with what is in them.
pub(super) type Balances = [(AccountId, Amount)];

/// A new bank with these accounts.
pub(super) fn bank_with(ctx: &Context, balances: &Balances) -> Result<Bank, Failure> {
    let bank = Bank::new(ctx)?;
    for (id, balance) in balances {
        Call::Create(*id).answers(&bank, Ok(Answer::Done))?;
        Call::Deposit(*id, *balance).answers(&bank, Ok(Answer::Done))?;
    }
    Ok(bank)
}

/// Makes a call, which must give this answer, and then looks at the balances.
pub(super) fn leaves(
    bank: &Bank,
    call: Call,
    answer: Result<Answer, BankError>,
    balances: &Balances,
) -> Result<(), Failure> {
    call.answers(bank, answer)?;
    holds(bank, call, balances)
}

/// Expects these balances after `call`.
pub(super) fn holds(bank: &Bank, call: Call, balances: &Balances) -> Result<(), Failure> {
    balances.iter().try_for_each(|(id, balance)| {
        let what = format!("balance({id}) after {call}");
        same(&what, &bank.perform(Call::Balance(*id)), &Ok(Answer::Is(*balance)))
    })
}
