//! Applies a [`Probe`] to a simulation. A probe either reseeds the run at a given time, or records
//! the source lines that the threads execute.

use std::panic::Location;

use protocol::clue::Clue;
use protocol::probe::{Probe, ThreadStep};
use protocol::trace::TraceEvent;
use rand::rngs::ChaCha8Rng;
use rand::{Rng, SeedableRng};

use super::{Sim, SimCore};
use crate::os::source_paths;

/// Maximum number of steps that a guest (a simulation in another process) reports to its host for
/// one time slice. The limit ensures that the report fits in one protocol frame.
const MAX_REPORTED_STEPS: usize = 2000;

/// The probe of a simulation, and its results so far.
#[derive(Default)]
pub(super) struct ProbeState {
    probe: Option<Probe>,
    has_branched: bool,
    /// Recorded steps that a guest simulation has not yet sent to its host.
    pending_steps: Vec<ThreadStep>,
}

impl ProbeState {
    #[inline]
    pub(super) fn is_active(&self) -> bool {
        self.probe.is_some()
    }
}

impl SimCore {
    /// Reseeds all random number generators once the clock reaches the time of a `Probe::Branch`.
    #[inline]
    pub(super) fn branch_if_due(&mut self) {
        if let Some(Probe::Branch { at_ns, seed }) = self.probe_state.probe
            && self.now >= at_ns
            && !self.probe_state.has_branched
        {
            self.branch(seed);
        }
    }

    #[cold]
    fn branch(&mut self, seed: u64) {
        self.probe_state.has_branched = true;
        // Mix in a number from this simulation. All guests of a run receive the same seed, but they
        // must not generate the same numbers.
        let mut seeds = ChaCha8Rng::seed_from_u64(seed ^ self.user_rng.next_u64());
        self.policy.reseed(seeds.next_u64());
        self.choice_rng = SeedableRng::from_rng(&mut seeds);
        self.user_rng = SeedableRng::from_rng(&mut seeds);
        self.system_rng = SeedableRng::from_rng(&mut seeds);
    }

    /// Like [`watch_step`](Self::watch_step), but skips two kinds of steps: a step at the same
    /// source location as the thread's previous step, and a step inside a high-level call such as
    /// an RPC. In both cases, the thread may already have passed a debugger's breakpoint at that
    /// location.
    #[inline]
    pub(super) fn watch_new_location(&mut self, location: &'static Location<'static>) {
        if self.probe_state.is_active() {
            let task = self.tasks.get(self.current_slot);
            if task.call.is_none() && !std::ptr::eq(task.location, location) {
                self.watch_step(location, 0);
            }
        }
    }

    /// Records that the running thread is at `location`, if the current time is within the window
    /// of a `Probe::Watch`.
    #[inline]
    pub(super) fn watch_step(&mut self, location: &'static Location<'static>, delay_ns: u64) {
        if let Some(Probe::Watch { from_ns, to_ns }) = self.probe_state.probe
            && (from_ns..=to_ns).contains(&self.now)
        {
            self.record_step(location, (delay_ns / 1000) as u32);
        }
    }

    #[cold]
    fn record_step(&mut self, location: &'static Location<'static>, delay_us: u32) {
        let task = self.tasks.get(self.current_slot);
        let location = task.call.and_then(|call| call.at).unwrap_or(location);
        if task.is_crashed || !source_paths::is_submission_code(location.file()) {
            return;
        }
        let file_and_line = format_args!("{}:{}", location.file(), location.line());
        if !self.is_guest() {
            self.add_trace_line(TraceEvent::ThreadStep.into(), delay_us, 0, file_and_line);
        } else if self.probe_state.pending_steps.len() < MAX_REPORTED_STEPS {
            let step = ThreadStep::new(self.now, task.label(), file_and_line.to_string(), delay_us);
            self.probe_state.pending_steps.push(step);
        }
    }
}

impl Sim {
    pub(crate) fn set_probe(&self, probe: Probe) {
        self.core.borrow_mut().probe_state.probe = Some(probe);
    }

    pub(crate) fn local_probe(&self) -> Option<Probe> {
        let core = self.core.borrow();
        let probe = core.probe_state.probe?;
        let offset_ns = core.to_local(core.now).wrapping_sub(core.now).cast_signed();
        Some(probe.on_clock(|ns| ns.saturating_add_signed(offset_ns)))
    }

    pub(crate) fn has_branched(&self) -> bool {
        self.core.borrow().probe_state.has_branched
    }

    pub(crate) fn take_diagnostics(&self) -> (Vec<ThreadStep>, Option<Clue>) {
        let mut core = self.core.borrow_mut();
        (std::mem::take(&mut core.probe_state.pending_steps), core.clues.take())
    }
}
