//! Events that belong together, as one entry: a request to everybody, a row of applies, what the
//! test does to the cluster at one moment, and requests that change nothing.

use std::collections::BTreeMap;

use super::model::{Driven, Event, EventKind, Fate, LogIndex, Message, Request, Server, Trace};
use super::select::Selection;

/// Events that are shown as one.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Entry<'a> {
    /// Virtual nanoseconds, of the first event.
    pub(super) at_ns: u64,
    /// How many events of the trace have happened by then: up to the first one, and of what the
    /// test does up to the last one.
    pub(super) seen: usize,
    /// The events.
    pub(super) what: DigestEntry<'a>,
}

/// See the module.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum DigestEntry<'a> {
    /// An event by itself.
    One(&'a Event),
    /// A server sends the same to some.
    Request {
        /// The sender.
        from: Server,
        /// The message.
        message: &'a Message,
        /// The receivers, each with the fate of its request.
        to: Vec<(Server, Fate)>,
    },
    /// A server applies some entries.
    Applies {
        /// The server.
        server: Server,
        /// The index of the first.
        first: LogIndex,
        /// The commands.
        commands: Vec<&'a str>,
    },
    /// Actions of the test at one moment.
    Driven(Vec<&'a Driven>),
    /// Nothing else happens for a while.
    Quiet {
        /// How long, in virtual nanoseconds.
        ns: u64,
        /// Requests since they were told last, by sender.
        idle: BTreeMap<Server, Idle>,
    },
}

/// Requests that changed nothing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Idle {
    /// Heartbeats.
    pub(super) heartbeats: u64,
    /// Heartbeats and repeats that got no answer.
    pub(super) unanswered: u64,
    /// Requests that were sent before and get no new answer.
    pub(super) repeats: u64,
}

/// Events of one entry happen within so many nanoseconds.
const TOGETHER_NS: u64 = 10_000_000;
/// From here on a pause is told if there were such requests.
const PAUSE_NS: u64 = 100_000_000;
/// From here on it is told anyway.
const LONG_PAUSE_NS: u64 = 1_000_000_000;

/// The entries of what `selection` selects.
pub(super) fn entries<'a>(trace: &'a Trace, selection: &'a Selection) -> Vec<Entry<'a>> {
    let mut digest = Digest {
        events: &trace.events,
        selection,
        taken: vec![false; trace.events.len()],
        entries: Vec::new(),
        step: None,
        last_ns: None,
        idle: BTreeMap::new(),
        idle_in_step: Vec::new(),
    };
    for (place, event) in trace.events.iter().enumerate() {
        if !digest.taken[place] && selection.shows(event) {
            digest.take(place);
        }
    }
    digest.finish(trace)
}

struct Digest<'a> {
    events: &'a [Event],
    selection: &'a Selection,
    /// The events that stand in an entry already.
    taken: Vec<bool>,
    entries: Vec<Entry<'a>>,
    /// A step in which nothing was seen yet. A test may go through very many.
    step: Option<usize>,
    /// When the last entry was.
    last_ns: Option<u64>,
    idle: BTreeMap<Server, Idle>,
    /// The idle requests since `step` began, with their senders. They belong after its line.
    idle_in_step: Vec<(Server, &'a Request)>,
}

impl<'a> Digest<'a> {
    fn take(&mut self, place: usize) {
        let event = &self.events[place];
        match &event.what {
            EventKind::Step(_) => {
                self.count_idle();
                self.step = Some(place);
            }
            EventKind::Request(request) if self.selection.only_counts(event) => {
                self.idle_in_step.push((event.server.unwrap_or_default(), request));
            }
            _ => {
                self.push_step();
                let (told, last) = self.told(place);
                let seen = if matches!(told, DigestEntry::Driven(_)) { last } else { place } + 1;
                self.push(place, seen, told);
            }
        }
    }

    /// Adds the step in which nothing was seen yet, if there is one.
    fn push_step(&mut self) {
        if let Some(step) = self.step.take() {
            self.push(step, step + 1, DigestEntry::One(&self.events[step]));
        }
        self.count_idle();
    }

    fn count_idle(&mut self) {
        for (sender, request) in self.idle_in_step.drain(..) {
            let idle = self.idle.entry(sender).or_default();
            if matches!(request.message, Message::Append { entries: 0, .. }) {
                idle.heartbeats += 1;
            } else {
                idle.repeats += 1;
            }
            idle.unanswered += u64::from(request.fate != Fate::Answered);
        }
    }

    fn finish(mut self, trace: &Trace) -> Vec<Entry<'a>> {
        self.push_step();
        if let Some(end) = &trace.end {
            // What lies beyond the selection was not quiet.
            let until_ns = self.selection.to_ns.map_or(end.at_ns, |to_ns| to_ns.min(end.at_ns));
            self.pause(until_ns, self.events.len());
        }
        self.entries
    }

    fn push(&mut self, place: usize, seen: usize, what: DigestEntry<'a>) {
        let at_ns = self.events[place].at_ns;
        self.pause(at_ns, place);
        self.last_ns = Some(at_ns);
        self.entries.push(Entry { at_ns, seen, what });
    }

    /// Tells that nothing was seen since the last entry, if that is long ago.
    fn pause(&mut self, now_ns: u64, seen: usize) {
        let Some(last_ns) = self.last_ns else { return };
        let ns = now_ns.saturating_sub(last_ns);
        if ns >= LONG_PAUSE_NS || ns >= PAUSE_NS && !self.idle.is_empty() {
            let idle = std::mem::take(&mut self.idle);
            let what = DigestEntry::Quiet { ns, idle };
            self.entries.push(Entry { at_ns: last_ns, seen, what });
        }
    }

    /// The event with those that belong to it, and where the last of them stands.
    fn told(&mut self, place: usize) -> (DigestEntry<'a>, usize) {
        let event = &self.events[place];
        let mut last = place;
        let told = match (&event.what, event.server) {
            (EventKind::Driven(driven), _) => {
                let mut all = vec![driven];
                last = self.gather(place, |_, what| match what {
                    EventKind::Driven(driven) => {
                        all.push(driven);
                        Gather::Take
                    }
                    EventKind::Log { .. } => Gather::Pass,
                    _ => Gather::Stop,
                });
                DigestEntry::Driven(all)
            }
            (EventKind::Request(request), Some(from)) => {
                let mut to = vec![(request.to, request.fate)];
                last = self.gather(place, |server, what| match what {
                    _ if server != Some(from) => Gather::Pass,
                    EventKind::Request(more)
                        if more.message == request.message
                            && to.iter().all(|(known, _)| *known != more.to) =>
                    {
                        to.push((more.to, more.fate));
                        Gather::Take
                    }
                    EventKind::Log { .. } => Gather::Pass,
                    _ => Gather::Stop,
                });
                to.sort_by_key(|(server, _)| *server);
                DigestEntry::Request { from, message: &request.message, to }
            }
            (EventKind::Applied { index, command }, Some(applier)) => {
                let mut commands = vec![command.as_str()];
                last = self.gather(place, |server, what| match what {
                    _ if server != Some(applier) => Gather::Pass,
                    EventKind::Applied { index: more, command }
                        if *more == index.saturating_add(commands.len() as u64) =>
                    {
                        commands.push(command);
                        Gather::Take
                    }
                    EventKind::Log { .. } => Gather::Pass,
                    _ => Gather::Stop,
                });
                DigestEntry::Applies { server: applier, first: *index, commands }
            }
            _ => DigestEntry::One(event),
        };
        (told, last)
    }

    /// Takes events after `place`, as long as they are near and `which` does not stop. Where the
    /// last of them stands.
    fn gather(
        &mut self,
        place: usize,
        mut which: impl FnMut(Option<Server>, &'a EventKind) -> Gather,
    ) -> usize {
        let mut last = place;
        let until_ns = self.events[place].at_ns.saturating_add(TOGETHER_NS);
        let near = self.events.iter().enumerate().skip(place + 1);
        for (at, event) in near.take_while(|(_, event)| event.at_ns <= until_ns) {
            let counts = self.selection.only_counts(event);
            if self.taken[at] || counts || !self.selection.shows(event) {
                continue;
            }
            match which(event.server, &event.what) {
                Gather::Take => {
                    self.taken[at] = true;
                    last = at;
                }
                // An event after a crash or a cut must not be shown before it.
                Gather::Pass if matches!(event.what, EventKind::Driven(_)) => break,
                Gather::Pass => {}
                Gather::Stop => break,
            }
        }
        last
    }
}

/// Decision on an event that is looked at.
enum Gather {
    /// It belongs to the entry.
    Take,
    /// It does not.
    Pass,
    /// Nor does anything after it.
    Stop,
}
