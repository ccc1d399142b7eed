//! One life, from its first event to its end.

use std::sync::Arc;
use std::thread;

use contracts::Submission;
use labrt::guest::{self, Pause};
use labrt::world::{self, Busy, Config, End, Outcome, Policy};
use node_protocol::{Clock, Event, Object, Output, Start, Turn, VERSION};

use crate::link::{Link, Pipes};
use crate::mail::Mail;
use crate::template::leave;
use crate::{bank, bare, log, server, verdict, weather};

/// Lives until the judge ends the life, or the runtime finds something wrong with it.
pub fn live(mut pipes: Pipes, submission: fn() -> Submission) -> ! {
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
        Clock::Simulated => in_turns(pipes, first, *start, submission),
        Clock::Real => at_once(pipes, first, *start, submission),
    }
}

/// A life on the judge's clock, which goes on in the node's turns only.
fn in_turns(pipes: Pipes, first: Turn, start: Start, submission: fn() -> Submission) -> ! {
    let mail = Arc::new(Mail::in_turns(start.seed));
    let link = Link::new(pipes, Arc::clone(&mail), first);
    listen(&start, &mail);
    let ends = link.clone();
    let lives = Arc::clone(&mail);
    let config =
        Config { policy: policy(start.policy), exclusive: true, ..Config::sim(start.seed) };
    let outcome = guest::run(config, link, move || host(&lives, start, submission));
    let now = u64::try_from(outcome.stats.time.as_nanos()).unwrap_or(u64::MAX);
    tell_end(&mail, outcome);
    ends.part(Pause { now, wakes: None, waited: 0 })
}

/// A life on the real clock, on which everybody speaks when he has something to say.
fn at_once(pipes: Pipes, first: Turn, start: Start, submission: fn() -> Submission) -> ! {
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

fn policy(of: node_protocol::Policy) -> Policy {
    match of {
        node_protocol::Policy::Fifo => Policy::Fifo,
        node_protocol::Policy::Random(delay_one_in) => Policy::Random { delay_one_in },
        node_protocol::Policy::Pct(depth, length) => Policy::Pct { depth, length },
    }
}

/// Sends the submission's log to standard error, and to the judge if that wants it.
fn listen(start: &Start, mail: &Arc<Mail>) {
    let (mail, is_wanted) = (Arc::clone(mail), start.logs);
    let listener = move |level: trace_events::log::Level, text: &str| {
        mail.count_line();
        if is_wanted {
            mail.tell(Output::Log {
                at: u64::try_from(labrt::world::elapsed().as_nanos()).unwrap_or(u64::MAX),
                thread: labrt::thread::label(),
                severity: level.number(),
                text: text.to_owned(),
            });
        }
    };
    log::install(start.verbosity, Box::new(listener));
}

/// Hosts what the judge wants. Returns when there is no such thing.
fn host(mail: &Arc<Mail>, start: Start, submission: fn() -> Submission) {
    log::prepare();
    let submission = submission();
    labrt::thread::with_server(start.name, || match start.object {
        Object::Server { me, servers, saved } => {
            server::host(mail, &submission, me, servers, saved);
        }
        Object::Bare(state) => bare::host(mail, &submission, state),
        Object::Bank => bank::host(mail, &submission),
        Object::Aggregator { solution, k, period } => {
            weather::host(mail, &submission, solution, k, period);
        }
    });
}
