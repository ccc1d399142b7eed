//! The faults of a server's machine: it is paused, or its clock drifts.

use labrt::{Clock, machine, world};

use super::faults::Fault;
use super::{Cluster, Hold, Messages, ServerId, Servers};

impl<S: Servers> Cluster<S> {
    /// Stops every thread of `server` where it is, as a long garbage collection does, until it
    /// [resumes](Self::resume) or crashes. Its clock goes on, and calls to it wait. So the test
    /// must not call it without a time-out.
    ///
    /// Real threads cannot be stopped. On the real clock its messages are held instead.
    pub fn pause(&self, server: ServerId) {
        if !self.is_running(server) || self.is_paused(server) {
            return;
        }
        Fault::Pause(server).begins(format_args!("pause {server}"));
        machine::pause(&self.name(server));
        let mut holds = Vec::new();
        if world::clock() == Clock::Real {
            world::note("on the real clock a paused server runs on, and only its messages wait");
            for all in [Messages::requests(), Messages::replies()] {
                holds.extend([self.hold(all.clone().from(server)), self.hold(all.to(server))]);
            }
        }
        self.0.faults.lock().paused.insert(server, holds);
    }

    /// Lets `server` go on, if it is paused.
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
        Fault::Pause(server).ends(format_args!("resume {server}"));
        machine::resume(&self.name(server));
        holds.iter().for_each(Hold::release);
    }

    /// Returns whether `server` is paused.
    pub fn is_paused(&self, server: ServerId) -> bool {
        self.0.faults.lock().paused.contains_key(&server)
    }

    /// Returns the servers that run and are not paused.
    pub fn responsive(&self) -> Vec<ServerId> {
        self.running().into_iter().filter(|server| !self.is_paused(*server)).collect()
    }

    /// Lets the clock of `server` run `percent` fast, or slow if that is negative, now and after
    /// restarts. 0 ends it. The real clock cannot drift.
    ///
    /// # Panics
    /// When `percent` is further from zero than [`labrt::time::MAX_DRIFT_PERCENT`].
    #[track_caller]
    pub fn drift(&self, server: ServerId, percent: i32) {
        if percent != 0 {
            self.0.faults.lock().drifting.insert(server);
            let (by, how) = (percent.abs(), if percent > 0 { "fast" } else { "slow" });
            Fault::Drift(server).begins(format_args!("run the clock of {server} {by} % {how}"));
        } else if self.0.faults.lock().drifting.remove(&server) {
            Fault::Drift(server).ends(format_args!("run the clock of {server} at its true rate"));
        } else {
            return;
        }
        if world::clock() == Clock::Real {
            world::note("on the real clock no server's clock drifts");
        }
        machine::set_drift(&self.name(server), percent);
    }
}
