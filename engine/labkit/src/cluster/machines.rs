//! Implements the faults of a server's machine, which are pauses and clock drift.

use labrt::{Clock, machine, world};
use protocol::Warning;

use super::faults::Fault;
use super::{Cluster, Hold, Messages, ServerId, Servers};

impl<S: Servers> Cluster<S> {
    /// Suspends every thread of `server`, like a long garbage collection pause, until the server
    /// [resumes](Self::resume) or crashes. The server's clock keeps running. Calls to a paused
    /// server block, so the test must not call it without a timeout.
    ///
    /// Real threads cannot be suspended, so on the real clock the server's messages are held back
    /// instead.
    pub fn pause(&self, server: ServerId) {
        if !self.is_running(server) || self.is_paused(server) {
            return;
        }
        Fault::Pause(server).trace_start(format_args!("pause {server}"));
        machine::pause(&self.name(server));
        let mut holds = Vec::new();
        if world::clock() == Clock::Real {
            world::note(Warning::about_environment(
                "pauses",
                "on the real clock, the test cannot pause a server's threads. The server keeps \
                 running, and the test delays its messages instead",
            ));
            for all in [Messages::requests(), Messages::replies()] {
                holds.extend([self.hold(all.clone().from(server)), self.hold(all.to(server))]);
            }
        }
        self.0.faults.lock().paused.insert(server, holds);
    }

    /// Resumes `server` if it is paused.
    ///
    /// ```
    /// # use labkit::{cluster::*, doctest::*};
    /// # run(|ctx| { let cluster = cluster(ctx, 3)?;
    /// cluster.pause(1);
    /// assert_eq!(cluster.call(1, &get("x"), SECOND), None);
    /// cluster.resume(1);
    /// assert!(cluster.call(1, &get("x"), SECOND).is_some());
    /// # Ok(()) });
    /// ```
    pub fn resume(&self, server: ServerId) {
        let Some(holds) = self.0.faults.lock().paused.remove(&server) else { return };
        Fault::Pause(server).trace_end(format_args!("resume {server}"));
        machine::resume(&self.name(server));
        holds.iter().for_each(Hold::release);
    }

    /// Returns whether `server` is paused.
    pub fn is_paused(&self, server: ServerId) -> bool {
        self.0.faults.lock().paused.contains_key(&server)
    }

    /// Returns the servers that are running and not paused.
    pub fn responsive(&self) -> Vec<ServerId> {
        self.running().into_iter().filter(|server| !self.is_paused(*server)).collect()
    }

    /// Makes the clock of `server` run `percent` percent fast, or slow if `percent` is negative.
    /// The drift continues after restarts. Pass 0 to end the drift. The real clock does not drift.
    ///
    /// # Panics
    /// If the absolute value of `percent` exceeds [`labrt::time::MAX_DRIFT_PERCENT`].
    #[track_caller]
    pub fn drift(&self, server: ServerId, percent: i32) {
        if percent != 0 {
            self.0.faults.lock().drifting.insert(server);
            let (amount, pace) = (percent.abs(), if percent > 0 { "fast" } else { "slow" });
            Fault::Drift(server).trace_start(format_args!(
                "make the clock of server {server} run {amount} % {pace}"
            ));
        } else if self.0.faults.lock().drifting.remove(&server) {
            Fault::Drift(server)
                .trace_end(format_args!("reset the clock of server {server} to normal speed"));
        } else {
            return;
        }
        if world::clock() == Clock::Real {
            world::note(Warning::about_environment(
                "clock drift",
                "the test skipped the clock drift, because drift is not possible on the real clock",
            ));
        }
        machine::set_drift(&self.name(server), percent);
    }
}
