//! Runs one incarnation of a server inside a node process.

use std::sync::Arc;
use std::time::Duration;
use std::{fmt, thread};

use labapi::host::{Host, Launch};
use labapi::{Persister, Process};
use labrpc::ClientEnd;
use labrt::guest::{self, Pause};
use labrt::world::{self, Busy, Clock, Config, End, Outcome};
use protocol::node::{CONSTRUCTOR_CALL, Event, NodeCall, Object, Output, Start, Turn, VERSION};
use protocol::trace::log::Level;

use crate::link::{JudgeLink, Pipes};
use crate::mailbox::{Mailbox, PeerCarrier};
use crate::template::exit_node;
use crate::{Make, answer, log, prints, verdict};

/// Runs one incarnation of a server, and then exits the process. The incarnation lasts until the
/// judge ends it or the runtime detects a failure.
pub fn run_incarnation(mut pipes: Pipes, submission: Make) -> ! {
    let Ok(mut first_turn) = pipes.receive::<Turn>() else { exit_node() };
    if first_turn.events.is_empty() {
        exit_node();
    }
    let Event::Start(start) = first_turn.events.remove(0) else { exit_node() };
    if start.version != VERSION {
        eprintln!(
            "error: the test program uses protocol version {}, but the submission's program uses \
             version {VERSION}. Build both programs from the same version of the toolkit",
            start.version
        );
        exit_node();
    }
    match start.clock {
        Clock::Sim => run_on_simulated_clock(pipes, first_turn, *start, submission),
        Clock::Real => run_on_real_clock(pipes, first_turn, *start, submission),
    }
}

/// Runs an incarnation on the simulated clock. The server makes progress only during the time
/// slices that the judge gives to this node.
fn run_on_simulated_clock(pipes: Pipes, first_turn: Turn, start: Start, submission: Make) -> ! {
    let mailbox = Arc::new(Mailbox::buffered(start.seed));
    let link = JudgeLink::new(pipes, Arc::clone(&mailbox), first_turn);
    install_logging(&start, &mailbox);
    let final_link = link.clone();
    let server_mailbox = Arc::clone(&mailbox);
    let config = Config { policy: start.policy, exclusive: true, ..Config::sim(start.seed) };
    let outcome = guest::run(config, link, move || host_object(&server_mailbox, start, submission));
    let now = u64::try_from(outcome.stats.time.as_nanos()).unwrap_or(u64::MAX);
    report_outcome(&mailbox, outcome);
    final_link.report_and_exit(Pause { now, wakes: None, waited: 0 })
}

/// Runs an incarnation on the real clock. The node and the judge send each message immediately,
/// without time slices.
fn run_on_real_clock(pipes: Pipes, first_turn: Turn, start: Start, submission: Make) -> ! {
    let (mut receiver, sender) = pipes.split();
    let mailbox = Arc::new(Mailbox::immediate(sender));
    let reader_mailbox = Arc::clone(&mailbox);
    install_logging(&start, &mailbox);
    thread::spawn(move || {
        reader_mailbox.deliver(first_turn.events);
        loop {
            let Ok(turn) = receiver.receive::<Turn>() else { exit_node() };
            reader_mailbox.deliver(turn.events);
        }
    });
    let server_mailbox = Arc::clone(&mailbox);
    let config = Config { exclusive: true, ..Config::real(start.seed) };
    let outcome = world::run(config, move || host_object(&server_mailbox, start, submission));
    // Notify the judge of the failure immediately, because building the full verdict takes seconds
    // and the other nodes keep running.
    if matches!(outcome.end, End::Verdict(_)) {
        mailbox.send(Output::Ends);
    }
    report_outcome(&mailbox, outcome);
    exit_node()
}

/// Sends the outcome of the incarnation to the judge: the runtime's notes, the busy-waiting
/// threads, and the reason why the incarnation ended.
fn report_outcome(mailbox: &Mailbox, Outcome { end, stats }: Outcome<()>) {
    stats.warnings.into_iter().for_each(|note| mailbox.send(Output::Note(note)));
    for Busy { thread, at } in stats.busy {
        mailbox.send(Output::Busy { thread, at });
    }
    mailbox.send(match end {
        End::Verdict(failure) => verdict::failure_output(failure),
        End::Returned(()) | End::Ended(_) => Output::Absent,
    });
}

/// Sends the submission's log to standard error. If `start.logs` is set, also sends the log and all
/// printed lines to the judge.
fn install_logging(start: &Start, mailbox: &Arc<Mailbox>) {
    let (log_mailbox, print_mailbox, forwards_logs) =
        (Arc::clone(mailbox), Arc::clone(mailbox), start.logs);
    let log_output = |at: Duration, thread, level: Level, text| Output::Log {
        at: u64::try_from(at.as_nanos()).unwrap_or(u64::MAX),
        thread,
        severity: level.number(),
        text,
    };
    let listener = move |level, text: &str| {
        if forwards_logs {
            log_mailbox.send(log_output(
                world::elapsed(),
                labrt::thread::label(),
                level,
                text.to_owned(),
            ));
        }
    };
    log::install(start.verbosity, Box::new(listener));
    let sink = move |at, thread: &str, text: fmt::Arguments<'_>| {
        print_mailbox.send(log_output(at, thread.to_owned(), Level::Info, text.to_string()));
    };
    labrpc::describe::set_logged(forwards_logs);
    prints::listen(forwards_logs, Box::new(sink));
}

/// Creates the object that the judge requested, and serves calls to it. Returns only if the
/// submission does not provide that kind of object.
fn host_object(mailbox: &Arc<Mailbox>, start: Start, submission: Make) {
    log::prepare();
    let submission = submission();
    let Object { kind, init, peers, saved } = start.object;
    let peer = |to| {
        ClientEnd::over(
            format!("to server {to}"),
            Arc::new(PeerCarrier { mailbox: Arc::clone(mailbox), peer_index: to }),
        )
    };
    let (save_mailbox, event_mailbox) = (Arc::clone(mailbox), Arc::clone(mailbox));
    let launch = Launch {
        name: start.name.as_str().into(),
        kind,
        gathers_calls: false,
        init: init.into_vec(),
        peers: (0..peers).map(peer).collect(),
        storage: Persister::forwarding(saved.into_vec(), move |state: &[u8]| {
            save_mailbox.send(Output::Save(state.to_vec()));
        }),
        events: Arc::new(move |event| {
            event_mailbox.send(Output::Event(event.into()));
            true
        }),
    };
    labrt::thread::with_server(start.name, || {
        if let Some(host) = submission.host(launch, CONSTRUCTOR_CALL) {
            serve(mailbox, &host);
        }
    });
}

/// Handles events from the judge forever. Each RPC request is handled on a new thread.
fn serve(mailbox: &Arc<Mailbox>, host: &Host) -> ! {
    let server = Arc::new(host.server());
    let methods = server.methods().map(str::to_owned).collect();
    mailbox.send(Output::Ready { methods, features: host.features() });
    host.ready();
    loop {
        let (event, mailbox) = (mailbox.next_event(), Arc::clone(mailbox));
        match event {
            Event::Call { id, call } => {
                if let NodeCall::SeparateSaves(count) = call {
                    mailbox.separate_saves(count);
                }
                host.take(call, id, move |value| mailbox.send(Output::Returned { id, value }));
            }
            Event::Request { id, from, method, body } => {
                let server = Arc::clone(&server);
                host.thread(&method).works_for(id).spawn(move || {
                    let from = from.map(|index| index as usize);
                    let result = answer::to_protocol(server.handle_from(from, &method, &body));
                    mailbox.send(Output::Answer { id, result });
                });
            }
            Event::Reply { id, result } => mailbox.complete_call(id, result),
            // Ignore these events, because `Start` is sent only once and `Look` is answered before
            // it reaches the mailbox.
            Event::Start(_) | Event::Look => {}
        }
    }
}
