//! Implements a MapReduce application whose map and reduce functions run in the judge's process.

use std::collections::BTreeMap;
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::sync::Arc;

use labrt::channel::{Receiver, Sender, unbounded};
use labrt::sync::Mutex;
use labrt::thread;
use protocol::node::frame::{Channel, Sender as Frames};

use super::hold::PausingDisk;
use super::wire::{Answer, Call, Function, Part};
use crate::{Application, Error, Values};

/// An application that forwards each map and reduce call to the judge. The worker process therefore
/// does not know what the functions compute.
pub(super) struct RemoteApplication {
    sender: Mutex<CallSender>,
    pending_calls: PendingCalls,
    /// The disk hook that may pause the worker's writes after a map or reduce call.
    pausing_disk: Option<&'static PausingDisk>,
}

struct CallSender {
    judge: Frames<UnixStream>,
    call_count: u64,
}

/// The channels of the callers that are waiting for an answer from the judge, by call number.
type PendingCalls = Arc<Mutex<BTreeMap<u64, Sender<Part>>>>;

impl RemoteApplication {
    /// Creates the application and spawns a thread that receives the judge's answers. `judge` is
    /// this process's end of the connection to the judge.
    pub(super) fn new(
        judge: OwnedFd,
        pausing_disk: Option<&'static PausingDisk>,
    ) -> Result<Self, Error> {
        let judge = UnixStream::from(judge);
        let pending_calls = PendingCalls::default();
        let (mut receiver, judge) = Channel::new(judge.try_clone()?, judge).split();
        let callers = Arc::clone(&pending_calls);
        thread::spawn(move || {
            while let Ok(Answer { number, part }) = receiver.receive() {
                if let Some(caller) = callers.lock().get(&number) {
                    let _ = caller.send(part);
                }
            }
            // The connection is closed, so no more answers can arrive. Drop the senders to wake up
            // the waiting callers.
            callers.lock().clear();
        });
        Ok(Self {
            sender: Mutex::new(CallSender { judge, call_count: 0 }),
            pending_calls,
            pausing_disk,
        })
    }

    /// Calls `function` in the judge, passes the emitted pairs to `emit`, and returns the
    /// function's result.
    fn call(&self, function: Function, emit: &mut dyn FnMut(&str, &str)) -> Result<String, Error> {
        let (number, answers) = self.send_call(function)?;
        let result = loop {
            match answers.recv() {
                Ok(Part::Emitted(pairs)) => pairs.iter().for_each(|(key, value)| emit(key, value)),
                Ok(Part::Returned(value)) => break Ok(value),
                Ok(Part::Refused(reason)) => break Err(reason.into()),
                Err(_) => {
                    break Err("lost the connection to the test program, which runs the map and \
                               reduce functions"
                        .into());
                }
            }
        };
        self.pending_calls.lock().remove(&number);
        result
    }

    fn send_call(&self, function: Function) -> Result<(u64, Receiver<Part>), Error> {
        if let (
            Some(pausing_disk),
            Function::Map { file: name, .. } | Function::Reduce { key: name, .. },
        ) = (self.pausing_disk, &function)
        {
            pausing_disk.record_call(name);
        }
        let (answer_sender, answers) = unbounded();
        let mut sender = self.sender.lock();
        sender.call_count += 1;
        let number = sender.call_count;
        self.pending_calls.lock().insert(number, answer_sender);
        let result = sender.judge.send(&Call { number, function });
        result.map_err(|error| {
            format!("cannot send a map or reduce call to the test program: {error}")
        })?;
        Ok((number, answers))
    }
}

impl Application for RemoteApplication {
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
