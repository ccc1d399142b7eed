//! Decides when a log entry is committed (§5.3, §5.4.2).

use contracts::raft::LogIndex;

use crate::role::Role;
use crate::state::State;

/// Returns the size of the smallest majority in a cluster of `servers` servers.
pub(crate) fn majority(servers: usize) -> usize {
    servers / 2 + 1
}

/// Returns the highest log index that is replicated on a majority of the servers. `match_indices`
/// contains one index for each server, in any order.
///
/// # Panics
/// Panics if `match_indices` is empty.
pub(crate) fn majority_match_index(mut match_indices: Vec<LogIndex>) -> LogIndex {
    let nth = majority(match_indices.len()) - 1;
    let (_, index, _) = match_indices.select_nth_unstable_by(nth, |a, b| b.cmp(a));
    *index
}

/// Commit methods that run while the server's lock is held.
impl State {
    /// Advances a leader's commit index to the highest index N that a majority stores, provided
    /// that the entry at N is from the current term (Figure 2, last rule for leaders).
    ///
    /// Entries from earlier terms are never committed by counting replicas. They are committed
    /// together with a later entry from the current term (§5.4.2, Figure 8). Only N needs to be
    /// checked, because terms never decrease along the log.
    pub(crate) fn update_commit_index(&mut self) {
        let Role::Leader { followers } = &self.role else {
            return;
        };
        // `followers` does not include the leader, so add the leader's last log index.
        let own_last_index = self.log().last_index();
        let match_indices = followers.iter().map(|f| f.match_index).chain([own_last_index]);
        let index = majority_match_index(match_indices.collect());
        if self.log().term_at(index) == Some(self.current_term()) {
            self.commit_up_to(index);
        }
    }

    /// Raises the commit index to `index` and wakes the applier thread. Does nothing if the commit
    /// index is already at least `index`.
    pub(crate) fn commit_up_to(&mut self, index: LogIndex) {
        if index > self.commit_index {
            self.commit_index = index;
            self.signals.commit.notify_one();
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn majority_is_more_than_half_of_the_servers() {
        let table = [(1, 1), (2, 2), (3, 2), (4, 3), (5, 3), (6, 4), (7, 4)];
        for (servers, expected) in table {
            assert_eq!(majority(servers), expected, "{servers} servers");
        }
    }

    #[test]
    fn majority_match_index_is_the_lower_median() {
        let table: [(&[LogIndex], LogIndex); 9] = [
            (&[7], 7),
            (&[7, 3], 3),
            (&[7, 3, 0], 3),
            (&[9, 9, 1, 9], 9),
            (&[9, 9, 1, 1], 1),
            (&[9, 6, 8, 1, 9], 8),
            (&[9, 4, 8, 1, 5], 5),
            (&[9, 1, 1, 7, 2], 2),
            (&[0, 0, 0, 0, 5], 0),
        ];
        for (match_indices, expected) in table {
            assert_eq!(majority_match_index(match_indices.to_vec()), expected, "{match_indices:?}");
        }
    }

    proptest! {
        #[test]
        fn majority_match_index_is_the_highest_index_stored_on_a_majority(
            reached in prop::collection::vec(0..12u64, 1..10),
        ) {
            let is_on_majority =
                |n| reached.iter().filter(|r| **r >= n).count() >= majority(reached.len());
            let expected = (0..=12).filter(|n| is_on_majority(*n)).max().unwrap();
            prop_assert_eq!(majority_match_index(reached), expected);
        }
    }
}
