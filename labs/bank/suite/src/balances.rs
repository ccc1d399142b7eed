//! Helpers that create a bank with known balances, and check the balances after a call.

use std::mem::discriminant;

use bank_api::{AccountId, Amount, Answer, BankError, Call};
use labkit::{Context, Failure};
use protocol::hint::Part;

use super::checks::{CallExt, check_result};
use crate::proxy::Bank;

/// A list of account IDs, each with its balance.
pub(super) type Balances = [(AccountId, Amount)];

/// Creates a bank that contains the given accounts and balances.
pub(super) fn create_bank(ctx: &Context, balances: &Balances) -> Result<Bank, Failure> {
    let bank = Bank::new(ctx)?;
    for (id, balance) in balances {
        Call::Create(*id).expect_result(&bank, Ok(Answer::Done))?;
        Call::Deposit(*id, *balance).expect_result(&bank, Ok(Answer::Done))?;
    }
    Ok(bank)
}

/// Makes `call`, and checks that it returns `answer` and that the accounts then have `balances`.
pub(super) fn check_call(
    bank: &Bank,
    call: Call,
    answer: Result<Answer, BankError>,
    balances: &Balances,
) -> Result<(), Failure> {
    call.expect_result(bank, answer).map_err(|failure| {
        let balances = balances.iter().map(|(id, balance)| format!("{balance} in account {id}"));
        let balances = balances.collect::<Vec<_>>().join(", ");
        Failure {
            details: vec![format!("expected balances after this call: {balances}")],
            ..failure
        }
    })?;
    check_balances(bank, call, balances).map_err(|failure| {
        let Err(error) = answer else { return failure };
        let message = format!(
            "{}. The call correctly returned `Err({error:?})`, so it must not change any balance",
            failure.message
        );
        let advice = "that call, which must check for errors before it changes a balance";
        Failure { message, ..failure }.with_hint(Part::ChangingBalances.advise(advice))
    })
}

/// Checks that the accounts have `balances`. The failure message mentions `call` as the preceding
/// operation.
pub(super) fn check_balances(bank: &Bank, call: Call, balances: &Balances) -> Result<(), Failure> {
    balances.iter().try_for_each(|(id, balance)| {
        let label = format!("balance({id}) after {call}");
        check_result(&label, &bank.perform(Call::Balance(*id)), &Ok(Answer::Is(*balance)))
            .map_err(|failure| failure.distinguished_by(discriminant(&call)))
    })
}
