//! A MapReduce application that a test can pause in the middle of a task.

use std::sync::mpsc::{Receiver, Sender, channel};
use std::sync::{Arc, Mutex};

use contracts::mapreduce::apps::WordCount;
use contracts::mapreduce::{Application, Error, Values};

/// A word count application that can pause once in a map task and once in a reduce task. It
/// notifies the test of each pause, and waits until the test releases it.
pub(crate) struct GatedWordCount {
    map: Mutex<Option<Gate>>,
    reduce: Mutex<Option<Gate>>,
}

/// A point at which a task notifies the test and then waits to be released.
pub(crate) struct Gate {
    arrived: Sender<()>,
    release: Receiver<()>,
}

/// The test's handle to a `Gate`. The test uses it to wait for a task to arrive, and to release the
/// task.
pub(crate) struct GateHandle {
    pub(crate) arrived: Receiver<()>,
    pub(crate) release: Sender<()>,
}

pub(crate) fn gate() -> (Gate, GateHandle) {
    let ((arrived, arrived_receiver), (release, release_receiver)) = (channel(), channel());
    (Gate { arrived, release: release_receiver }, GateHandle { arrived: arrived_receiver, release })
}

impl Gate {
    fn arrive_and_wait(self) {
        let _ = self.arrived.send(());
        // Ignore a closed channel, which means that the test has finished.
        let _ = self.release.recv();
    }
}

impl GatedWordCount {
    pub(crate) fn new(map: Option<Gate>, reduce: Option<Gate>) -> Arc<Self> {
        Arc::new(Self { map: Mutex::new(map), reduce: Mutex::new(reduce) })
    }
}

fn take_gate(gate: &Mutex<Option<Gate>>) -> Option<Gate> {
    gate.lock().expect("no panic").take()
}

impl Application for GatedWordCount {
    fn map(
        &self,
        file: &str,
        contents: &str,
        emit: &mut dyn FnMut(&str, &str),
    ) -> Result<(), Error> {
        if let Some(gate) = take_gate(&self.map) {
            gate.arrive_and_wait();
        }
        WordCount.map(file, contents, emit)
    }

    fn reduce(&self, key: &str, values: &mut dyn Values) -> Result<String, Error> {
        if let Some(gate) = take_gate(&self.reduce) {
            gate.arrive_and_wait();
        }
        WordCount.reduce(key, values)
    }
}
