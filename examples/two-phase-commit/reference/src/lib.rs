//! Implements two-phase commit with presumed abort.
//!
//! The coordinator persists only decisions, and sends each decision once. A prepared participant
//! polls the coordinator until it learns the decision. This polling handles lost messages and
//! crashes of either server.

mod coordinator;
mod log;
mod participant;

use std::sync::Arc;

use labapi::{Env, Object};
use labrpc::Service;
use two_phase_commit_api::{COORDINATOR, Call, Event, TwoPhaseCommit};

use crate::coordinator::Coordinator;
use crate::participant::Participant;

enum Server {
    Coordinator(Arc<Coordinator>),
    Participant(Arc<Participant>),
}

impl Server {
    fn new(me: usize, env: Env<Event>) -> Arc<Self> {
        Arc::new(match me {
            COORDINATOR => Self::Coordinator(Coordinator::new(env)),
            _ => Self::Participant(Participant::new(env)),
        })
    }
}

impl Object<TwoPhaseCommit> for Server {
    fn call(&self, call: Call) {
        match (self, call) {
            (Self::Coordinator(server), Call::Begin(txn)) => server.begin(txn),
            (Self::Participant(server), Call::Execute(txn, vote)) => server.execute(txn, vote),
            (_, call) => panic!(
                "`{call:?}` was sent to the wrong server. Only the coordinator handles `Begin`, \
                 and only participants handle `Execute`"
            ),
        }
    }

    fn services(self: Arc<Self>) -> Vec<Service> {
        vec![match &*self {
            Self::Coordinator(server) => Arc::clone(server).service(),
            Self::Participant(server) => Arc::clone(server).service(),
        }]
    }
}

/// Returns the reference solution as a submission.
pub fn submission() -> contracts::Submission {
    contracts::Submission::new("reference").implement::<TwoPhaseCommit, _>(Server::new)
}
