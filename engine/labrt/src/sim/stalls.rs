//! Makes threads stall at one place in the submission's code. See [`crate::stall`].

use std::collections::BTreeMap;
use std::panic::Location;
use std::path::Path;
use std::sync::Arc;

use protocol::probe::ThreadStep;
use protocol::stall::{StallMode, StallReport};
use protocol::trace::TraceEvent;
use rand::{Rng, RngExt};

use super::task::{Task, WaitFor};
use super::{Sim, SimCore};
use crate::os::source_paths;

/// Probability that a thread stalls when it reaches the chosen place. Some threads must pass the
/// place without a stall, because a race needs a fast thread as well as a slow thread.
const STALL_PROBABILITY: f64 = 0.5;
/// Average number of [kinds of threads](ThreadKind) that stall at a place that many kinds share.
/// Such a place is usually in a helper function. If all threads stalled there, the cluster would
/// hardly do anything.
const STALLING_KINDS: f64 = 2.0;
/// Maximum number of recorded kinds of threads for one place.
const MAX_THREAD_KINDS: usize = 16;
/// Maximum number of recorded places. The limit protects the judge from a node that invents places.
const MAX_PLACES: usize = 1000;
/// Maximum length of a recorded place, in bytes.
const MAX_PLACE_BYTES: usize = 300;
/// Maximum number of reports that a guest simulation sends to its host for one time slice.
const MAX_PENDING_REPORTS: usize = 500;

/// The stall mode of a simulation, and the places that its threads have reached.
#[derive(Default)]
pub(super) struct Stalls {
    mode: StallMode,
    /// The reached places, in the order in which they were first reached. The seed's choice from
    /// this list therefore does not depend on file names or line numbers.
    places: Vec<Place>,
    /// For the address of each source location, the index of its place in `places`. The index is
    /// `None` if the location is outside the submission.
    place_indices: BTreeMap<usize, Option<usize>>,
    /// The time by which all stalls of earlier modes have ended, in simulated nanoseconds.
    earlier_stalls_end: u64,
    /// The reports that a guest simulation has not yet sent to its host.
    pending_reports: Vec<StallReport>,
}

struct Place {
    /// The source line, as `file:line`.
    name: String,
    thread_kinds: Vec<ThreadKind>,
}

/// The threads that have the same name and were spawned at the same source location.
struct ThreadKind {
    spawned_at: &'static Location<'static>,
    name: Option<Arc<str>>,
    /// Whether these threads stall during the current fault. `None` if that is not decided yet.
    is_chosen: Option<bool>,
}

impl Place {
    /// Records that `task` has reached this place, and returns the index of the task's kind.
    fn record_thread(&mut self, task: &Task) -> usize {
        let is_same = |kind: &ThreadKind| {
            std::ptr::eq(kind.spawned_at, task.spawned_at) && kind.name == task.name
        };
        self.thread_kinds.iter().position(is_same).unwrap_or_else(|| {
            if self.thread_kinds.len() < MAX_THREAD_KINDS {
                let spawned_at = task.spawned_at;
                let name = task.name.clone();
                self.thread_kinds.push(ThreadKind { spawned_at, name, is_chosen: None });
            }
            self.thread_kinds.len() - 1
        })
    }

    /// Decides whether a thread of the kind with index `kind` stalls at this place.
    fn draw_whether_to_stall(&mut self, kind: usize, rng: &mut impl Rng) -> bool {
        let share = (STALLING_KINDS / self.thread_kinds.len() as f64).min(1.0);
        *self.thread_kinds[kind].is_chosen.get_or_insert_with(|| rng.random_bool(share))
            && rng.random_bool(STALL_PROBABILITY)
    }

    /// Returns whether `requested` is this place, with or without the leading folders.
    fn matches(&self, requested: &str) -> bool {
        self.name.strip_suffix(requested).is_some_and(|rest| rest.is_empty() || rest.ends_with('/'))
    }
}

impl Stalls {
    /// Adds the place `name` to the reached places unless it is already listed, and returns its
    /// index.
    fn add_place(&mut self, name: &str) -> Option<usize> {
        let index = self.places.iter().position(|place| place.name == name);
        let may_add = self.places.len() < MAX_PLACES && name.len() <= MAX_PLACE_BYTES;
        if index.is_none() && may_add {
            self.places.push(Place { name: name.to_owned(), thread_kinds: Vec::new() });
            return Some(self.places.len() - 1);
        }
        index
    }

    /// Returns whether a thread can be stalled at the time `now`.
    pub(super) fn are_possible(&self, now: u64) -> bool {
        matches!(self.mode, StallMode::Stall { .. }) || now < self.earlier_stalls_end
    }
}

impl SimCore {
    /// Records that a thread has reached `location`, and returns the index of that place. Returns
    /// `None` if the location is outside the submission.
    fn record_place(&mut self, location: &'static Location<'static>) -> Option<usize> {
        let address = std::ptr::from_ref(location).addr();
        if let Some(index) = self.stalls.place_indices.get(&address) {
            return *index;
        }
        let index = source_paths::is_submission_code(location.file()).then(|| {
            let file = source_paths::display_path(Path::new(location.file()));
            let place = format!("{}:{}", file.display(), location.line());
            let index = self.stalls.add_place(&place);
            if self.is_guest() {
                self.report_stall(StallReport::Reached(place));
            }
            index
        });
        self.stalls.place_indices.insert(address, index.flatten());
        index.flatten()
    }

    /// Decides whether the running thread stalls at `location`. Returns the duration of the stall
    /// in nanoseconds.
    #[cold]
    #[inline(never)]
    fn draw_stall(&mut self, location: &'static Location<'static>) -> Option<u64> {
        let task = self.tasks.get(self.current_slot);
        // A stalled thread that holds a lock would stop the whole server, like a pause.
        if task.is_exempt_from_stalls || task.is_crashed || task.held_lock_count > 0 {
            return None;
        }
        let index = self.record_place(location)?;
        let task = self.tasks.get(self.current_slot);
        let place = &mut self.stalls.places[index];
        let kind = place.record_thread(task);
        let StallMode::Stall { place: requested, max_ns } = &self.stalls.mode else { return None };
        let is_stalling = place.matches(requested)
            && !std::thread::panicking()
            && place.draw_whether_to_stall(kind, &mut self.choice_rng);
        if !is_stalling {
            return None;
        }
        let duration_ns = self.choice_rng.random_range(0..=*max_ns);
        if self.is_guest() || self.writes_full_trace() {
            let place = self.stalls.places[index].name.clone();
            let duration_us = (duration_ns / 1000) as u32;
            let step = ThreadStep::new(self.to_local(self.now), task.label(), place, duration_us);
            self.report_stall(StallReport::Stalled(step));
        }
        Some(duration_ns)
    }

    /// Records `report`. A guest simulation passes the report on to its host.
    fn report_stall(&mut self, report: StallReport) {
        match report {
            _ if self.stalls.pending_reports.len() >= MAX_PENDING_REPORTS => {}
            _ if self.is_guest() => self.stalls.pending_reports.push(report),
            StallReport::Reached(place) => drop(self.stalls.add_place(&place)),
            StallReport::Stalled(ThreadStep { at_ns, thread, place, delay_us, .. }) => {
                let name = thread.split_once('/').map_or(&*thread, |(_, name)| name);
                let duration_s = f64::from(delay_us) / 1e6;
                let text = format_args!("{name} waits for {duration_s:.3} s at {place}");
                self.relay_trace_line(at_ns, &thread, TraceEvent::Stall.into(), 0, text);
            }
        }
    }
}

impl Sim {
    /// Blocks the running thread for a random time if threads currently stall at `location`. Called
    /// before the thread takes a lock, and before a new thread starts to run.
    #[inline]
    pub(super) fn stall_if_chosen(&self, location: &'static Location<'static>) {
        let mut core = self.core.borrow_mut();
        if !matches!(core.stalls.mode, StallMode::Off)
            && let Some(duration_ns) = core.draw_stall(location)
        {
            drop(core);
            let deadline = self.local_now().saturating_add(duration_ns);
            self.block(WaitFor::Stall, 0, Some(deadline), location);
        }
    }

    pub(crate) fn stall_mode(&self) -> StallMode {
        self.core.borrow().stalls.mode.clone()
    }

    pub(crate) fn set_stall_mode(&self, mode: StallMode) {
        let SimCore { stalls, now, .. } = &mut *self.core.borrow_mut();
        if stalls.mode != mode
            && let StallMode::Stall { max_ns, .. } = std::mem::replace(&mut stalls.mode, mode)
        {
            let kinds = stalls.places.iter_mut().flat_map(|place| &mut place.thread_kinds);
            kinds.for_each(|kind| kind.is_chosen = None);
            // Allow twice the duration, because a server's clock may be slow.
            stalls.earlier_stalls_end = stalls.earlier_stalls_end.max(*now + 2 * max_ns);
        }
    }

    pub(crate) fn are_stalls_possible(&self) -> bool {
        let core = self.core.borrow();
        core.stalls.are_possible(core.now)
    }

    pub(crate) fn reached_places(&self) -> Vec<String> {
        self.core.borrow().stalls.places.iter().map(|place| place.name.clone()).collect()
    }

    pub(crate) fn has_reached_place(&self, requested: &str) -> bool {
        self.core.borrow().stalls.places.iter().any(|place| place.matches(requested))
    }

    /// Sets whether the running thread is exempt from stalls. Returns the previous setting.
    pub(crate) fn set_exempt_from_stalls(&self, is_exempt: bool) -> bool {
        let core = &mut *self.core.borrow_mut();
        let task = core.tasks.get_mut(core.current_slot);
        std::mem::replace(&mut task.is_exempt_from_stalls, is_exempt)
    }

    pub(crate) fn take_stall_reports(&self) -> Vec<StallReport> {
        std::mem::take(&mut self.core.borrow_mut().stalls.pending_reports)
    }

    pub(crate) fn add_stall_report(&self, report: StallReport) {
        self.core.borrow_mut().report_stall(report);
    }
}
