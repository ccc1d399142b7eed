//! The stand-in for a bank.

use std::sync::Arc;

use contracts::bank::{self, AccountId, Amount, Answer, Bank, BankError};
use contracts::submission::{BankInstance, BankProcess};
use node_protocol::{Call, Object, Value};

use super::Nodes;
use super::node::{Connections, Node};
use super::stand_in::{Ends, comes_to, missing};

/// A bank in a node.
struct Remote {
    node: Arc<Node>,
    _ends: Ends,
}

/// Makes a bank in a node of its own.
pub(super) fn make(nodes: &Arc<Nodes>) -> BankInstance {
    let connections = Connections { comes_last: true, ..Connections::default() };
    let node = Node::begin(nodes, &"bank".into(), Object::Bank, connections);
    node.ready().unwrap_or_else(|| missing());
    let bank = Arc::new(Remote { _ends: Ends::of(&node), node });
    BankInstance { bank: bank.clone(), process: Some(bank) }
}

/// Result of an operation, if its answer is of the kind that belongs to the operation; any other
/// ends the run.
macro_rules! answer {
    ($bank:expr, $call:expr, $answer:pat => $result:expr) => {
        match $bank.listen_to($call).0? {
            $answer => Ok($result),
            other => $bank.node.broke(&format!("{} was answered by {other:?}", $call)),
        }
    };
}

impl Bank for Remote {
    fn new() -> Self {
        unreachable!("a node makes it")
    }

    fn create_account(&self, id: AccountId) -> Result<(), BankError> {
        answer!(self, bank::Call::Create(id), Answer::Done => ())
    }

    fn deposit(&self, id: AccountId, amount: Amount) -> Result<(), BankError> {
        answer!(self, bank::Call::Deposit(id, amount), Answer::Done => ())
    }

    fn withdraw(&self, id: AccountId, amount: Amount) -> Result<bool, BankError> {
        answer!(self, bank::Call::Withdraw(id, amount), Answer::Was(done) => done)
    }

    fn transfer(
        &self,
        from: AccountId,
        to: AccountId,
        amount: Amount,
        allow_overdraw: bool,
    ) -> Result<bool, BankError> {
        let call = bank::Call::Transfer(from, to, amount, allow_overdraw);
        answer!(self, call, Answer::Was(done) => done)
    }

    fn deposit_and_compare(
        &self,
        id: AccountId,
        amount: Amount,
        threshold: Amount,
    ) -> Result<bool, BankError> {
        let call = bank::Call::DepositAndCompare(id, amount, threshold);
        answer!(self, call, Answer::Was(reached) => reached)
    }

    fn balance(&self, id: AccountId) -> Result<Amount, BankError> {
        answer!(self, bank::Call::Balance(id), Answer::Is(balance) => balance)
    }
}

impl BankProcess for Remote {
    fn listen_to(&self, call: bank::Call) -> (Result<Answer, BankError>, Option<u64>) {
        comes_to!(self.node, Call::Bank(call), Value::Bank { answer, logged } => (answer, logged))
    }

    fn pause(&self, call: bank::Call, point: u64) -> Option<Result<Answer, BankError>> {
        match self.node.call(Call::BankPaused(call, point)) {
            Value::Bank { answer, .. } => Some(answer),
            Value::Declined => None,
            other => self.node.broke(&format!("a call was answered by {other:?}")),
        }
    }

    fn paused_at(&self) -> Option<String> {
        match self.node.call(Call::PausedAt) {
            Value::Place(place) => place,
            _ => None,
        }
    }

    fn resume(&self) {
        self.node.call(Call::Resume);
    }
}
