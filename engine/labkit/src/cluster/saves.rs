//! Implements the fault that crashes a server right after it saves its state, before any of its
//! later actions become visible.

use std::sync::{Arc, Weak};

use labapi::Persister;
use labrt::sync::Slot;
use labrt::time::Duration;

use super::{Cluster, ClusterEvent, ClusterInner, Incarnation, ServerId, Servers};

/// The status of a crash that is scheduled to happen right after a server saves its state.
#[derive(Debug, Default)]
pub(super) enum SaveCrash {
    /// No crash is scheduled.
    #[default]
    Off,
    /// The server crashes after this number of further saves. The `Slot` then receives the server's
    /// ID, which wakes `crash_after_save`.
    Armed(u32, Slot<ServerId>),
    /// The crash was triggered with this saved state. Anything that the instance saves before it is
    /// stopped is discarded.
    Triggered(Arc<[u8]>),
}

/// Creates the storage for `incarnation`, with `state` as its initial content. The storage notifies
/// the cluster of each save.
pub(super) fn new_persister<S: Servers>(
    cluster: &Weak<ClusterInner<S>>,
    incarnation: Incarnation,
    state: Arc<[u8]>,
) -> Persister {
    let cluster = Weak::clone(cluster);
    Persister::forwarding(state, move |state| {
        if let Some(shared) = cluster.upgrade() {
            Cluster(shared).on_save(incarnation, state);
        }
    })
}

impl<S: Servers> Cluster<S> {
    /// Runs `cause`, and crashes the first server in `servers` that performs its `nth` save
    /// (1-based) after this call. Returns that server, which stays down. Returns `None` if no
    /// server reaches that save within `timeout` after `cause` returns.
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
        let victim_slot = Slot::new();
        for &server in servers {
            let Some((instance, _)) = self.instance(server) else { continue };
            S::separate_saves(&instance, nth);
            self.0.members.lock()[server].save_crash = SaveCrash::Armed(nth, victim_slot.clone());
        }
        cause();
        victim_slot.wait_timeout(timeout);
        self.disarm();
        // Several servers may have triggered their crash. On the real clock, a second server can
        // save before `disarm` cancels its crash.
        let victims =
            self.servers_where(|member| matches!(member.save_crash, SaveCrash::Triggered(_)));
        for &server in &victims {
            self.crash(server);
        }
        victims.first().copied()
    }

    fn disarm(&self) {
        for member in self.0.members.lock().iter_mut() {
            if matches!(member.save_crash, SaveCrash::Armed(..)) {
                member.save_crash = SaveCrash::Off;
            }
        }
    }

    /// Handles a save by `incarnation`, and triggers the scheduled crash if it is due. This
    /// function must not block, because it runs on the saving thread, which may hold the server's
    /// lock.
    fn on_save(&self, incarnation: Incarnation, state: &[u8]) {
        if self.is_alive(incarnation) {
            self.lab().on_event(ClusterEvent::Saved(incarnation, state.len()));
        }
        let victim_slot = {
            let member = &mut self.0.members.lock()[incarnation.server];
            let SaveCrash::Armed(saves_left, victim_slot) = &mut member.save_crash else { return };
            if member.incarnation != incarnation.number {
                return;
            }
            *saves_left = saves_left.saturating_sub(1);
            if *saves_left > 0 {
                return;
            }
            let victim_slot = victim_slot.clone();
            member.save_crash = SaveCrash::Triggered(state.into());
            victim_slot
        };
        self.disarm();
        self.disconnect(incarnation.server);
        self.cut_off(incarnation);
        self.lab().on_event(ClusterEvent::CrashedAfterSave(incarnation));
        victim_slot.set(incarnation.server);
    }
}
