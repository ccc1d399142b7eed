//! The fault that crashes a server right after a save, before anything else that it does is seen.

use std::sync::{Arc, Weak};

use labapi::Persister;
use labrt::sync::Slot;
use labrt::time::Duration;

use super::{Cluster, ClusterEvent, Incarnation, ServerId, Servers, Shared};

/// A crash that waits for a save of one server.
#[derive(Debug, Default)]
pub(super) enum SaveCrash {
    /// None is planned.
    #[default]
    Off,
    /// It comes after so many more saves; the slot gets the server then.
    Armed(u32, Slot<ServerId>),
    /// It has come. The storage stays this, whatever the instance saves until it is killed.
    Struck(Arc<[u8]>),
}

/// The storage of `life`, which begins with `state`.
pub(super) fn persister<S: Servers>(
    cluster: &Weak<Shared<S>>,
    life: Incarnation,
    state: Arc<[u8]>,
) -> Persister {
    let cluster = Weak::clone(cluster);
    Persister::forwarding(state, move |state| {
        if let Some(shared) = cluster.upgrade() {
            Cluster(shared).saved(life, state);
        }
    })
}

impl<S: Servers> Cluster<S> {
    /// Runs `cause`, and crashes the first of `servers` that saves for the `nth` time from now,
    /// counted from 1. Returns that server, which stays down; `None` if there was none within
    /// `timeout` after `cause`.
    ///
    /// ```
    /// # use labkit::{cluster::*, doctest::*};
    /// # run(|ctx| { let cluster = cluster(ctx, 3)?;
    /// let write = || drop(cluster.call(0, &put("x", "1"), SECOND));
    /// assert_eq!(cluster.crash_after_save(&[1, 2], 1, SECOND, write), Some(1));
    /// # Ok(()) });
    /// ```
    pub fn crash_after_save(
        &self,
        servers: &[ServerId],
        nth: u32,
        timeout: Duration,
        cause: impl FnOnce(),
    ) -> Option<ServerId> {
        let struck = Slot::new();
        for &server in servers {
            let Some((instance, _)) = self.instance(server) else { continue };
            S::separate_saves(&instance, nth);
            self.0.places.lock()[server].save_crash = SaveCrash::Armed(nth, struck.clone());
        }
        cause();
        struck.wait_timeout(timeout);
        self.disarm();
        // On the real clock a second one may have been struck before it was disarmed.
        let victims = self.servers_where(|place| matches!(place.save_crash, SaveCrash::Struck(_)));
        for &server in &victims {
            self.crash(server);
        }
        victims.first().copied()
    }

    fn disarm(&self) {
        for place in self.0.places.lock().iter_mut() {
            if matches!(place.save_crash, SaveCrash::Armed(..)) {
                place.save_crash = SaveCrash::Off;
            }
        }
    }

    /// Runs on the thread that saves, which may hold the server's lock: it must not wait.
    fn saved(&self, life: Incarnation, state: &[u8]) {
        if self.is_alive(life) {
            self.lab().on_event(ClusterEvent::Saved(life, state.len()));
        }
        let struck = {
            let place = &mut self.0.places.lock()[life.server];
            let SaveCrash::Armed(left, struck) = &mut place.save_crash else { return };
            if place.life != life.number {
                return;
            }
            *left = left.saturating_sub(1);
            if *left > 0 {
                return;
            }
            let struck = struck.clone();
            place.save_crash = SaveCrash::Struck(state.into());
            struck
        };
        self.disarm();
        self.disconnect(life.server);
        self.cut_off(life);
        self.lab().on_event(ClusterEvent::CrashedAfterSave(life));
        struck.set(life.server);
    }
}
