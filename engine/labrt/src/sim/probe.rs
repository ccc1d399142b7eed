//! A world under a [`Probe`]: it branches off its usual run, or tells which lines its threads pass.

use std::panic::Location;

use protocol::clue::Clue;
use protocol::probe::{Probe, ThreadStep};
use protocol::trace::TraceEvent;
use rand::rngs::ChaCha8Rng;
use rand::{Rng, SeedableRng};

use super::{Core, Sim};
use crate::os::places;

/// A guest passes on no more steps of one turn, so that its report fits a frame.
const MOST_STEPS: usize = 2000;

/// The probe of a world, and what has come of it.
#[derive(Default)]
pub(super) struct Probing {
    probe: Option<Probe>,
    has_branched: bool,
    /// The steps that a guest has yet to pass on.
    steps: Vec<ThreadStep>,
}

impl Core {
    /// Seeds all generators anew, if the clock has reached the probe's branch.
    #[inline]
    pub(super) fn branch_if_due(&mut self) {
        if let Some(Probe::Branch { at_ns, seed }) = self.probing.probe
            && self.now >= at_ns
            && !self.probing.has_branched
        {
            self.branch(seed);
        }
    }

    #[cold]
    fn branch(&mut self, seed: u64) {
        self.probing.has_branched = true;
        // All guests of a run get the same seed, and must not draw the same numbers.
        let mut seeds = ChaCha8Rng::seed_from_u64(seed ^ self.user_random.next_u64());
        self.policy.reseed(seeds.next_u64());
        self.choices = SeedableRng::from_rng(&mut seeds);
        self.user_random = SeedableRng::from_rng(&mut seeds);
        self.system_random = SeedableRng::from_rng(&mut seeds);
    }

    /// Like [`watch`](Self::watch), but only if the thread comes from another place. So a
    /// breakpoint at such a step is hit, and not passed already.
    #[inline]
    pub(super) fn watch_arrival(&mut self, at: &'static Location<'static>) {
        if self.probing.probe.is_some() {
            let task = self.tasks.get(self.slot);
            if task.call.is_none() && !std::ptr::eq(task.at, at) {
                self.watch(at, 0);
            }
        }
    }

    /// Tells that the running thread is `at` this place, if the probe watches this moment.
    #[inline]
    pub(super) fn watch(&mut self, at: &'static Location<'static>, delay_ns: u64) {
        if let Some(Probe::Watch { from_ns, to_ns }) = self.probing.probe
            && (from_ns..=to_ns).contains(&self.now)
        {
            self.tell_step(at, (delay_ns / 1000) as u32);
        }
    }

    #[cold]
    fn tell_step(&mut self, at: &'static Location<'static>, delay_us: u32) {
        let task = self.tasks.get(self.slot);
        let at = task.call.and_then(|call| call.at).unwrap_or(at);
        if task.is_crashed || !places::is_submissions(at.file()) {
            return;
        }
        let place = format_args!("{}:{}", at.file(), at.line());
        if !self.is_guest() {
            self.remark(TraceEvent::ThreadStep.into(), delay_us, 0, place);
        } else if self.probing.steps.len() < MOST_STEPS {
            let step = ThreadStep::new(self.now, task.label(), place.to_string(), delay_us);
            self.probing.steps.push(step);
        }
    }
}

impl Sim {
    pub(crate) fn set_probe(&self, probe: Probe) {
        self.core.borrow_mut().probing.probe = Some(probe);
    }

    pub(crate) fn local_probe(&self) -> Option<Probe> {
        let core = self.core.borrow();
        let probe = core.probing.probe?;
        let lead_ns = core.to_local(core.now).wrapping_sub(core.now).cast_signed();
        Some(probe.on_clock(|ns| ns.saturating_add_signed(lead_ns)))
    }

    pub(crate) fn has_branched(&self) -> bool {
        self.core.borrow().probing.has_branched
    }

    pub(crate) fn take_news(&self) -> (Vec<ThreadStep>, Option<Clue>) {
        let mut core = self.core.borrow_mut();
        (std::mem::take(&mut core.probing.steps), core.clues.first.take())
    }
}
