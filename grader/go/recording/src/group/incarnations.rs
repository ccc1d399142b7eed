//! Tracks the starts and crashes of a Raft cluster's servers.

use std::time::Duration;

use protocol::cluster::Incarnation;
use raft_checkers::ServerId;

use super::applies::SkipPermission;
use super::{Group, ServerState};

const RESTART_WITHOUT_STATE: &str = "all servers restarted with empty storage, so they look like a \
    new cluster. Persist the Raft state before a crash";
const RESTART_BEFORE_FIRST_SAVE: &str = "the test restarted all servers before one of them had \
    saved any state, so they look like a new cluster";

impl Group {
    fn is_running(&self, server: ServerId) -> bool {
        self.checkers.lives(Incarnation { server, number: self.servers[server].incarnations })
    }

    /// Returns whether a new Raft with empty storage can join this cluster as `server`. If not, the
    /// new Raft may be the first server of a new cluster.
    pub(crate) fn may_start_empty(&self, server: ServerId) -> bool {
        let ServerState { incarnations, save_count, .. } = self.servers[server];
        let is_cluster_running = (0..self.size()).any(|other| self.is_running(other));
        is_cluster_running && (incarnations == 0 || save_count == 0 && !self.is_running(server))
    }

    /// Starts the next incarnation of `server` and returns it. `has_state` specifies whether the
    /// server's storage contains data.
    pub(crate) fn start_server(
        &mut self,
        server: ServerId,
        has_state: bool,
        ns: u64,
    ) -> Incarnation {
        let state = &mut self.servers[server];
        // Course testers allow a Raft to persist how far it has applied its log, and to resume from
        // there after a restart.
        state.skip = if state.incarnations > 0 {
            SkipPermission::Allowed
        } else {
            SkipPermission::Forbidden
        };
        state.incarnations += 1;
        let incarnation = Incarnation { server, number: state.incarnations };
        if has_state && incarnation.number == 1 {
            self.unobservable.get_or_insert((
                "the storage of a Raft server already contained data at its first start".to_owned(),
                0,
            ));
        }
        self.checkers.set_time(Duration::from_nanos(ns));
        self.checkers.starts(incarnation);
        self.connectivity.record_start(server, ns);
        self.situations.iter_mut().for_each(|situations| situations.starts(server));
        self.applied.skip_to(server, 0);
        incarnation
    }

    /// Records that `server` has started with empty storage.
    pub(crate) fn record_empty_start(&mut self, server: ServerId) {
        if self.servers[server].save_count == 0 {
            self.checkers.restores_nothing(server);
        }
    }

    pub(crate) fn crash_server(&mut self, incarnation: Incarnation, ns: u64) {
        self.checkers.set_time(Duration::from_nanos(ns));
        if self.checkers.lives(incarnation) {
            self.connectivity.record_crash(incarnation.server, ns);
        }
        self.checkers.crashes(incarnation);
    }

    /// Records that a new Raft with empty storage has replaced `server`, and was assigned to a new
    /// cluster.
    ///
    /// The tester may have copied the storage of `server` before the server saved anything. The new
    /// Raft may then be a restart of `server`, so the checks of this cluster stop. If the
    /// cluster has sent no requests, there is nothing that a restarted server could contradict.
    pub(crate) fn record_replacement(&mut self, server: ServerId) {
        let ServerState { save_count, is_storage_copied, .. } = self.servers[server];
        if is_storage_copied && save_count == 0 && self.live_rpc_count > 0 {
            let persists = self.servers.iter().any(|other| other.save_count > 0);
            let reason = if persists { RESTART_BEFORE_FIRST_SAVE } else { RESTART_WITHOUT_STATE };
            self.unobservable.get_or_insert((reason.to_owned(), 0));
        }
    }

    pub(crate) fn record_storage_copy(&mut self, server: ServerId) {
        self.servers[server].is_storage_copied = true;
    }
}
