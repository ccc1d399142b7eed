//! Answers the calls that the application of one worker's process makes.

use std::os::unix::net::UnixStream;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use labkit::Context;
use labrt::sync::Mutex;
use labrt::thread;
use labrt::time::Duration;
use mapreduce_api::process::wire::{Answer, Call, Function, Part};
use protocol::node::frame::{Broken, Channel, Receiver, Sender};

use super::peer::Peer;
use super::probe::{Probe, Stop};
use super::process::Handle;

/// How many calls of one process are answered at the same time; the others wait.
const MOST_CALLS: usize = 64;
const TICK: Duration = Duration::from_millis(1);

struct Server {
    ctx: Context,
    /// Of the process, for people.
    name: String,
    process: Handle,
    probe: Probe,
    to: Mutex<Sender<UnixStream>>,
    under_way: AtomicUsize,
}

/// Answers the calls of `process` from now on, until it ends. What is no call of the job ends the
/// run.
pub(super) fn serve(
    ctx: &Context,
    name: &str,
    process: Handle,
    probe: Probe,
    stream: UnixStream,
) -> std::io::Result<()> {
    let peer = Peer { stream: stream.try_clone()?, process: process.id() };
    let (mut from, to) = Channel::new(peer, stream).split();
    let server = Arc::new(Server {
        ctx: ctx.clone(),
        name: name.to_owned(),
        process,
        probe,
        to: Mutex::new(to),
        under_way: AtomicUsize::new(0),
    });
    thread::spawn(move || {
        while let Some(call) = server.receive(&mut from) {
            if !server.probe.waits() {
                server.answer(call);
                continue;
            }
            let server = Arc::clone(&server);
            thread::spawn(move || server.answer(call));
        }
    });
    Ok(())
}

impl Server {
    /// The next call, once there is room for it; none when the process has ended.
    fn receive(&self, from: &mut Receiver<Peer>) -> Option<Call> {
        while self.under_way.load(Ordering::Relaxed) >= MOST_CALLS {
            thread::sleep(TICK);
        }
        self.under_way.fetch_add(1, Ordering::Relaxed);
        match from.receive() {
            Ok(call) => Some(call),
            Err(Broken::Closed) => None,
            Err(error) => {
                let what = format!("sent the test something that is not a function call: {error}");
                self.accuse(&what)
            }
        }
    }

    fn answer(&self, Call { number, function }: Call) {
        let send = |part| {
            // A process that has ended needs no answer.
            let _ = self.to.lock().send(&Answer { number, part });
        };
        let emit = |pairs| send(Part::Emitted(pairs));
        let end = match &function {
            Function::Map { file, contents } => {
                self.probe.map(&self.process, file, contents, emit).map(|()| String::new())
            }
            Function::Reduce { key, values } => self.probe.reduce(&self.process, key, values),
        };
        match end {
            Ok(value) => send(Part::Returned(value)),
            Err(Stop::Refusal(why)) => send(Part::Refused(why)),
            Err(Stop::Breach(what)) => self.accuse(&what),
            Err(Stop::Ended) => {}
        }
        self.under_way.fetch_sub(1, Ordering::Relaxed);
    }

    /// Ends the run: the process did what no worker may do.
    fn accuse(&self, what: &str) -> ! {
        self.ctx.fail(self.ctx.failure(format!("{} {what}", self.name)))
    }
}
