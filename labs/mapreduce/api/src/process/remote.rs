//! The application of a worker whose functions are the judge's.

use std::collections::BTreeMap;
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::sync::Arc;

use labrt::channel::{Receiver, Sender, unbounded};
use labrt::sync::Mutex;
use labrt::thread;
use protocol::node::frame::{Channel, Sender as Frames};

use super::hold::Holding;
use super::wire::{Answer, Call, Function, Part};
use crate::{Application, Error, Values};

/// Asks the judge for each call. It knows nothing of what is computed.
pub(super) struct Remote {
    to: Mutex<Calls>,
    waiting: Waiting,
    /// What may hold up writes after a call.
    holding: Option<&'static Holding>,
}

struct Calls {
    judge: Frames<UnixStream>,
    made: u64,
}

/// Callers that wait for answers, by the numbers of the calls.
type Waiting = Arc<Mutex<BTreeMap<u64, Sender<Part>>>>;

impl Remote {
    /// `judge` is this process's end of its connection.
    pub(super) fn new(judge: OwnedFd, holding: Option<&'static Holding>) -> Result<Self, Error> {
        let judge = UnixStream::from(judge);
        let waiting = Waiting::default();
        let (mut from, judge) = Channel::new(judge.try_clone()?, judge).split();
        let all = Arc::clone(&waiting);
        thread::spawn(move || {
            while let Ok(Answer { number, part }) = from.receive() {
                if let Some(caller) = all.lock().get(&number) {
                    let _ = caller.send(part);
                }
            }
            // Nobody else answers.
            all.lock().clear();
        });
        Ok(Self { to: Mutex::new(Calls { judge, made: 0 }), waiting, holding })
    }

    /// Calls `function`, hands on what it emits, and gives what it returns.
    fn call(&self, function: Function, emit: &mut dyn FnMut(&str, &str)) -> Result<String, Error> {
        let (number, answers) = self.begin(function)?;
        let end = loop {
            match answers.recv() {
                Ok(Part::Emitted(pairs)) => pairs.iter().for_each(|(key, value)| emit(key, value)),
                Ok(Part::Returned(value)) => break Ok(value),
                Ok(Part::Refused(why)) => break Err(why.into()),
                Err(_) => break Err("the test no longer answers".into()),
            }
        };
        self.waiting.lock().remove(&number);
        end
    }

    fn begin(&self, function: Function) -> Result<(u64, Receiver<Part>), Error> {
        if let (
            Some(holding),
            Function::Map { file: name, .. } | Function::Reduce { key: name, .. },
        ) = (self.holding, &function)
        {
            holding.calls(name);
        }
        let (answer, answers) = unbounded();
        let mut to = self.to.lock();
        to.made += 1;
        let number = to.made;
        self.waiting.lock().insert(number, answer);
        let sent = to.judge.send(&Call { number, function });
        sent.map_err(|error| format!("cannot ask the test: {error}"))?;
        Ok((number, answers))
    }
}

impl Application for Remote {
    fn map(
        &self,
        file: &str,
        contents: &str,
        emit: &mut dyn FnMut(&str, &str),
    ) -> Result<(), Error> {
        let function = Function::Map { file: file.into(), contents: contents.into() };
        self.call(function, emit).map(drop)
    }

    fn reduce(&self, key: &str, values: &mut dyn Values) -> Result<String, Error> {
        let values = std::iter::from_fn(|| values.next().map(str::to_owned)).collect();
        self.call(Function::Reduce { key: key.into(), values }, &mut |_, _| {})
    }
}
