//! Infers the Raft role of each server from its messages and from the test's observations.

use super::model::{Message, Reply, Role, Server};

/// Tracks the last observed Raft role of each server.
#[derive(Debug, Default)]
pub(super) struct RoleTracker(Vec<Option<Role>>);

impl RoleTracker {
    /// Clears the role of `server`. This is called when the server starts or restarts.
    pub(super) fn forget(&mut self, server: Server) {
        *self.role_mut(server) = None;
    }

    /// Records that `server` sends `message`. Returns the server's new role if the message reveals
    /// a role change.
    pub(super) fn on_request(&mut self, server: Server, message: &Message) -> Option<Role> {
        match *message {
            Message::Vote { term, .. } => self.set(server, Role::Candidate { term }),
            Message::Append { term, .. } | Message::Snapshot { term, .. } => {
                self.set(server, Role::Leader { term })
            }
            Message::Other { .. } => None,
        }
    }

    /// Returns whether `message` is a leader's request of a term in which `server` has neither led
    /// nor asked for votes. The server may then only be forwarding the request.
    pub(super) fn is_unelected(&mut self, server: Server, message: &Message) -> bool {
        let (Message::Append { term, .. } | Message::Snapshot { term, .. }) = *message else {
            return false;
        };
        let role = *self.role_mut(server);
        role != Some(Role::Candidate { term }) && role != Some(Role::Leader { term })
    }

    /// Records that `server` reported itself as the leader of `term`. Returns the new role if the
    /// role changed.
    pub(super) fn on_leader_claim(&mut self, server: Server, term: u64) -> Option<Role> {
        self.set(server, Role::Leader { term })
    }

    /// Records that `server` answers `message` from the server `from`. Returns the new role of
    /// `server` if the reply reveals a role change.
    pub(super) fn on_reply(
        &mut self,
        server: Server,
        from: Server,
        message: &Message,
        reply: &Reply,
    ) -> Option<Role> {
        match (message, reply) {
            (
                Message::Append { term: request_term, .. }
                | Message::Snapshot { term: request_term, .. },
                Reply::Append { term, .. },
            ) if request_term == term => {
                let leader = Some(from);
                // A leader that replies to another leader of the same term does not become a
                // follower.
                let is_leader = *self.role_mut(server) == Some(Role::Leader { term: *term });
                (!is_leader).then(|| self.set(server, Role::Follower { term: *term, leader }))?
            }
            (_, Reply::Vote { term, .. } | Reply::Append { term, .. }) => {
                self.observe_term(server, *term)
            }
            (_, Reply::Text(_) | Reply::Other) => None,
        }
    }

    /// Records that a message shows that `server` is in `term`. If the term is new, the server
    /// becomes a follower with an unknown leader. Returns that role only if the server was a
    /// candidate or a leader, because only stepping down is worth showing.
    fn observe_term(&mut self, server: Server, term: u64) -> Option<Role> {
        let previous_role = *self.role_mut(server);
        if previous_role.is_some_and(|role| role.term() >= term) {
            return None;
        }
        let role = Role::Follower { term, leader: None };
        *self.role_mut(server) = Some(role);
        matches!(previous_role, Some(Role::Candidate { .. } | Role::Leader { .. })).then_some(role)
    }

    fn set(&mut self, server: Server, role: Role) -> Option<Role> {
        let slot = self.role_mut(server);
        // Ignore a role that is not later than the current role. A message that was sent before a
        // role change can appear after that change.
        let is_late = slot.is_some_and(|current| rank(current) >= rank(role));
        if is_late {
            return None;
        }
        *slot = Some(role);
        Some(role)
    }

    fn role_mut(&mut self, server: Server) -> &mut Option<Role> {
        if self.0.len() <= server {
            self.0.resize(server + 1, None);
        }
        &mut self.0[server]
    }
}

/// Returns a key that orders a server's roles over time. Within a term, a server can be a follower
/// without a leader, then a candidate, and then the leader or a follower of the leader.
fn rank(role: Role) -> (u64, u8) {
    let step = match role {
        Role::Follower { leader: None, .. } => 0,
        Role::Candidate { .. } => 1,
        Role::Leader { .. } | Role::Follower { leader: Some(_), .. } => 2,
    };
    (role.term(), step)
}

#[cfg(test)]
mod tests {
    use super::super::model::Position;
    use super::*;

    fn vote(term: u64) -> Message {
        Message::Vote { term, last: Position::default() }
    }

    fn append(term: u64) -> Message {
        let prev = Position::default();
        Message::Append { term, prev, entries: 0, last: prev, commit: 0 }
    }

    fn success(term: u64) -> Reply {
        Reply::Append { term, success: true, next: 1 }
    }

    #[test]
    fn role_tracker_infers_candidate_and_leader_from_sent_requests() {
        let mut roles = RoleTracker::default();
        assert_eq!(roles.on_request(1, &vote(3)), Some(Role::Candidate { term: 3 }));
        assert_eq!(roles.on_request(1, &vote(3)), None);
        assert_eq!(roles.on_request(1, &append(3)), Some(Role::Leader { term: 3 }));
        assert_eq!(roles.on_request(1, &vote(3)), None, "it was on its way");
        assert_eq!(roles.on_leader_claim(1, 3), None);
        roles.forget(1);
        assert_eq!(roles.on_leader_claim(1, 3), Some(Role::Leader { term: 3 }));
    }

    #[test]
    fn role_tracker_infers_follower_from_an_append_entries_reply() {
        let mut roles = RoleTracker::default();
        let follower = Role::Follower { term: 3, leader: Some(1) };
        assert_eq!(roles.on_reply(0, 1, &append(3), &success(3)), Some(follower));
        assert_eq!(roles.on_reply(0, 1, &append(3), &success(3)), None);
        assert_eq!(roles.on_reply(0, 1, &append(3), &success(4)), None, "it refused");
    }

    #[test]
    fn role_tracker_demotes_a_leader_that_replies_with_a_higher_term() {
        let mut roles = RoleTracker::default();
        roles.on_request(0, &append(3));
        let voted = Reply::Vote { term: 4, granted: true };
        let follower = Role::Follower { term: 4, leader: None };
        assert_eq!(roles.on_reply(0, 1, &vote(4), &voted), Some(follower));
        assert_eq!(roles.on_reply(0, 1, &vote(4), &voted), None);
    }
}
