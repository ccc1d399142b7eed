//! One life, from its first event to its end.

use std::sync::Arc;
use std::time::Duration;
use std::{fmt, thread};

use labapi::host::{Host, Launch};
use labapi::{Persister, Process};
use labrpc::ClientEnd;
use labrt::guest::{self, Pause};
use labrt::world::{self, Busy, Clock, Config, End, Outcome};
use protocol::node::{Call, Event, MAKING, Object, Output, Start, Turn, VERSION};
use protocol::trace::log::Level;

use crate::link::{Link, Pipes};
use crate::mail::{Mail, Peer};
use crate::template::leave;
use crate::{Make, answer, log, prints, verdict};

/// Lives until the judge ends the life, or the runtime finds something wrong with it.
pub fn live(mut pipes: Pipes, submission: Make) -> ! {
    let Ok(mut first) = pipes.receive::<Turn>() else { leave() };
    if first.events.is_empty() {
        leave();
    }
    let Event::Start(start) = first.events.remove(0) else { leave() };
    if start.version != VERSION {
        eprintln!("error: the judge speaks version {} of the node protocol", start.version);
        leave();
    }
    match start.clock {
        Clock::Sim => in_turns(pipes, first, *start, submission),
        Clock::Real => at_once(pipes, first, *start, submission),
    }
}

/// A life on the judge's clock, which goes on in the node's turns only.
fn in_turns(pipes: Pipes, first: Turn, start: Start, submission: Make) -> ! {
    let mail = Arc::new(Mail::in_turns(start.seed));
    let link = Link::new(pipes, Arc::clone(&mail), first);
    listen(&start, &mail);
    let ends = link.clone();
    let lives = Arc::clone(&mail);
    let config = Config { policy: start.policy, exclusive: true, ..Config::sim(start.seed) };
    let outcome = guest::run(config, link, move || host(&lives, start, submission));
    let now = u64::try_from(outcome.stats.time.as_nanos()).unwrap_or(u64::MAX);
    tell_end(&mail, outcome);
    ends.part(Pause { now, wakes: None, waited: 0 })
}

/// A life on the real clock, on which everybody speaks when he has something to say.
fn at_once(pipes: Pipes, first: Turn, start: Start, submission: Make) -> ! {
    let (mut from, to) = pipes.split();
    let mail = Arc::new(Mail::at_once(to));
    let hears = Arc::clone(&mail);
    listen(&start, &mail);
    thread::spawn(move || {
        hears.deliver(first.events);
        loop {
            let Ok(turn) = from.receive::<Turn>() else { leave() };
            hears.deliver(turn.events);
        }
    });
    let lives = Arc::clone(&mail);
    let config = Config { exclusive: true, ..Config::real(start.seed) };
    let outcome = world::run(config, move || host(&lives, start, submission));
    // To say what is wrong takes seconds, and the others do not wait.
    if matches!(outcome.end, End::Verdict(_)) {
        mail.tell(Output::Ends);
    }
    tell_end(&mail, outcome);
    leave()
}

/// Tells how the world ended.
fn tell_end(mail: &Mail, Outcome { end, stats }: Outcome<()>) {
    stats.notes.into_iter().for_each(|note| mail.tell(Output::Note(note)));
    for Busy { thread, at } in stats.busy {
        mail.tell(Output::Busy { thread, at });
    }
    mail.tell(match end {
        End::Verdict(found) => verdict::told(found),
        End::Returned(()) | End::Ended(_) => Output::Absent,
    });
}

/// Sends the submission's log to standard error. If the judge wants it, that gets the log too, and
/// all printed lines.
fn listen(start: &Start, mail: &Arc<Mail>) {
    let (logs, prints, is_wanted) = (Arc::clone(mail), Arc::clone(mail), start.logs);
    let line = |at: Duration, thread, level: Level, text| Output::Log {
        at: u64::try_from(at.as_nanos()).unwrap_or(u64::MAX),
        thread,
        severity: level.number(),
        text,
    };
    let listener = move |level, text: &str| {
        if is_wanted {
            logs.tell(line(world::elapsed(), labrt::thread::label(), level, text.to_owned()));
        }
    };
    log::install(start.verbosity, Box::new(listener));
    let sink = move |at, thread: &str, text: fmt::Arguments<'_>| {
        prints.tell(line(at, thread.to_owned(), Level::Info, text.to_string()));
    };
    labrpc::describe::set_logged(is_wanted);
    prints::listen(is_wanted, Box::new(sink));
}

/// Hosts what the judge wants. Returns when there is no such thing.
fn host(mail: &Arc<Mail>, start: Start, submission: Make) {
    log::prepare();
    let submission = submission();
    let Object { kind, init, peers, saved } = start.object;
    let peer = |to| {
        ClientEnd::over(format!("to server {to}"), Arc::new(Peer { mail: Arc::clone(mail), to }))
    };
    let (saves, events) = (Arc::clone(mail), Arc::clone(mail));
    let launch = Launch {
        name: start.name.as_str().into(),
        kind,
        gathers_calls: false,
        init: init.into_vec(),
        peers: (0..peers).map(peer).collect(),
        storage: Persister::forwarding(saved.into_vec(), move |state: &[u8]| {
            saves.tell(Output::Save(state.to_vec()));
        }),
        events: Arc::new(move |event| {
            events.tell(Output::Event(event.into()));
            true
        }),
    };
    labrt::thread::with_server(start.name, || {
        if let Some(host) = submission.host(launch, MAKING) {
            serve(mail, &host);
        }
    });
}

/// Does what the judge says, each request on a thread of its own.
fn serve(mail: &Arc<Mail>, host: &Host) -> ! {
    let server = Arc::new(host.server());
    let methods = server.methods().map(str::to_owned).collect();
    mail.tell(Output::Ready { methods, features: host.features() });
    host.ready();
    loop {
        let (event, mail) = (mail.next(), Arc::clone(mail));
        match event {
            Event::Call { id, call } => {
                if let Call::SeparateSaves(count) = call {
                    mail.separate_saves(count);
                }
                host.take(call, id, move |value| mail.tell(Output::Returned { id, value }));
            }
            Event::Request { id, from, method, body } => {
                let server = Arc::clone(&server);
                host.thread(&method).spawn(move || {
                    let from = from.map(|it| it as usize);
                    let result = answer::encoded(server.handle_from(from, &method, &body));
                    mail.tell(Output::Answer { id, result });
                });
            }
            Event::Reply { id, result } => mail.replied(id, result),
            // A life begins once, and who looks is answered before.
            Event::Start(_) | Event::Look => {}
        }
    }
}
