//! Events from the judge, and outputs for it.

use std::collections::{BTreeMap, VecDeque};
use std::fs::File;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};

use labrpc::Carrier;
use labrt::guest;
use labrt::sync::Slot;
use protocol::node::frame::{Broken, Sender};
use protocol::node::{Answer, Event, MAKING, Output, Report};
use rand::{Rng, SeedableRng};
use rand_xoshiro::Xoshiro256PlusPlus;

use crate::answer;
use crate::template::leave;
use crate::verdict;

/// After one in so many things that others can see, the turn ends at once: they may answer, or
/// crash the server, before it does anything more.
const HEARD_AT_ONCE: u64 = 8;

/// The mail of one life.
pub(crate) struct Mail {
    came: Mutex<VecDeque<Event>>,
    told: Delivery,
    /// Calls to peers that wait for a reply, by number.
    waiting: Mutex<BTreeMap<u32, Slot<labrpc::Answer>>>,
    calls: AtomicU32,
}

/// How the judge is told something.
enum Delivery {
    /// When the turn ends.
    InTurns {
        outputs: Mutex<Outputs>,
        /// Draws that are nobody else's, so that they shift nothing.
        draws: Mutex<Xoshiro256PlusPlus>,
    },
    /// At once.
    AtOnce {
        to: Mutex<Sender<File>>,
        /// Wakes who waits for an event.
        comes: Condvar,
    },
}

/// The next number of `draws`, or of the world once that has left its usual run.
fn draw(draws: &Mutex<Xoshiro256PlusPlus>) -> u64 {
    if labrt::diagnosis::has_branched() {
        labrt::rand::rng().next_u64()
    } else {
        lock(draws).next_u64()
    }
}

/// The outputs of the current turn.
#[derive(Default)]
struct Outputs {
    all: Vec<Output>,
    /// How many of the coming saves must not be merged with a later one.
    separate_saves: u32,
    /// The outputs before this position are final.
    fence: usize,
}

impl Outputs {
    /// Adds an output. A save replaces the one before it, unless others have heard from the server
    /// in between: a crash may follow what they heard, and must find the earlier save on disk.
    fn push(&mut self, output: Output) {
        match output {
            Output::Save(_) => self.save(output),
            Output::Log { .. } | Output::Note(_) | Output::Busy { .. } => self.all.push(output),
            _ => {
                self.all.push(output);
                self.fence = self.all.len();
            }
        }
    }

    fn save(&mut self, save: Output) {
        let is_save = |output: &mut Output| matches!(output, Output::Save(_));
        self.all.extract_if(self.fence.., is_save).for_each(drop);
        self.all.push(save);
        if self.separate_saves > 0 {
            self.separate_saves -= 1;
            self.fence = self.all.len();
        }
    }

    fn take(&mut self) -> Vec<Output> {
        self.fence = 0;
        std::mem::take(&mut self.all)
    }
}

impl Mail {
    /// For a life on the simulated clock.
    pub(crate) fn in_turns(seed: u64) -> Self {
        let draws = Mutex::new(Xoshiro256PlusPlus::seed_from_u64(seed));
        Self::new(Delivery::InTurns { outputs: Mutex::default(), draws })
    }

    /// For a life on the real clock.
    pub(crate) fn at_once(to: Sender<File>) -> Self {
        Self::new(Delivery::AtOnce { to: Mutex::new(to), comes: Condvar::new() })
    }

    fn new(told: Delivery) -> Self {
        Self {
            came: Mutex::default(),
            told,
            waiting: Mutex::default(),
            calls: AtomicU32::default(),
        }
    }

    /// The judge has sent these.
    pub(crate) fn deliver(&self, events: Vec<Event>) {
        lock(&self.came).extend(events);
        if let Delivery::AtOnce { comes, .. } = &self.told {
            comes.notify_one();
        }
    }

    /// Waits for the next event. One thread does so.
    pub(crate) fn next(&self) -> Event {
        let mut came = lock(&self.came);
        loop {
            if let Some(event) = came.pop_front() {
                return event;
            }
            came = match &self.told {
                Delivery::AtOnce { comes, .. } => {
                    comes.wait(came).unwrap_or_else(PoisonError::into_inner)
                }
                Delivery::InTurns { .. } => {
                    drop(came);
                    guest::hear();
                    lock(&self.came)
                }
            };
        }
    }

    /// Tells the judge something: at once, or when this turn ends.
    pub(crate) fn tell(&self, output: Output) {
        guest::check_stack();
        let (outputs, draws) = match &self.told {
            Delivery::InTurns { outputs, draws } => (outputs, draws),
            Delivery::AtOnce { to, .. } => {
                let report = Report { events: vec![output], ..Report::default() };
                let mut to = lock(to);
                let sent = match to.send(&report) {
                    Err(Broken::TooLong(bytes)) => to.send(&verdict::instead_of(bytes)),
                    sent => sent,
                };
                // A judge that has gone needs no node.
                return sent.unwrap_or_else(|_| leave());
            }
        };
        let mut told = lock(outputs);
        match output {
            Output::Save(_) | Output::Log { .. } | Output::Note(_) | Output::Busy { .. } => {}
            // Who reads them has nothing to say to them.
            Output::Event(_) | Output::Returned { .. } => guest::speak(),
            _ if draw(draws).is_multiple_of(HEARD_AT_ONCE) => guest::end_turn(),
            _ => guest::speak(),
        }
        told.push(output);
    }

    /// Reports each of the next `count` saves by itself. On the real clock all are.
    pub(crate) fn separate_saves(&self, count: u32) {
        if let Delivery::InTurns { outputs, .. } = &self.told {
            lock(outputs).separate_saves = count;
        }
    }

    /// Takes the outputs that are to be told at the end of a turn.
    pub(crate) fn collect(&self) -> Vec<Output> {
        match &self.told {
            Delivery::InTurns { outputs, .. } => lock(outputs).take(),
            Delivery::AtOnce { .. } => Vec::new(),
        }
    }

    /// Passes the result of the call of this number on to its caller.
    pub(crate) fn replied(&self, id: u32, result: Answer) {
        let waiting = lock(&self.waiting).remove(&id);
        if let Some(caller) = waiting {
            caller.set(answer::decoded(result));
        }
    }

    fn call(&self, to: usize, method: &str, body: Vec<u8>) -> labrpc::Answer {
        let id = self.calls.fetch_add(1, Ordering::Relaxed);
        let reply = Slot::new();
        lock(&self.waiting).insert(id, reply.clone());
        let (method, within) = (method.to_owned(), labrt::thread::works_for());
        self.tell(Output::Send { id, to, method, body, within });
        // While a server is made nobody else reads the mail, and nothing but replies comes.
        while within == Some(MAKING) && !reply.is_set() {
            if let Event::Reply { id, result } = self.next() {
                self.replied(id, result);
            }
        }
        reply.wait()
    }
}

fn lock<T>(of: &Mutex<T>) -> MutexGuard<'_, T> {
    of.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The way to one peer.
pub(crate) struct Peer {
    pub(crate) mail: Arc<Mail>,
    /// Number of the peer.
    pub(crate) to: usize,
}

impl Carrier for Peer {
    fn carry(&self, method: &str, request: Vec<u8>) -> labrpc::Answer {
        self.mail.call(self.to, method, request)
    }

    fn post(&self, method: &str, body: Vec<u8>) -> Option<Vec<u8>> {
        self.mail.tell(Output::Post { to: self.to, method: method.to_owned(), body });
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn saves_around(between: Output) -> Vec<Option<u8>> {
        let mut outputs = Outputs::default();
        for output in [Output::Save(vec![1]), between, Output::Save(vec![2])] {
            outputs.push(output);
        }
        let saved = |output| if let Output::Save(state) = output { Some(state[0]) } else { None };
        outputs.take().into_iter().map(saved).collect()
    }

    #[test]
    fn a_save_stays_before_the_answer_that_relies_on_it() {
        let answer = Output::Answer { id: 0, result: answer::encoded(Ok(Vec::new())) };
        assert_eq!(saves_around(answer), [Some(1), None, Some(2)]);
    }

    #[test]
    fn saves_that_nobody_can_tell_apart_are_merged() {
        assert_eq!(saves_around(Output::Note("a note".into())), [None, Some(2)]);
    }
}
