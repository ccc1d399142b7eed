//! Where two servers are a majority, a follower can know untold that an entry is committed: it
//! holds an entry of its leader's term, and so does the leader. It may act on that before its
//! answer is seen.

use raft_trace::Property::CommitRule;

use crate::traffic::Position;
use crate::{Checkers, LogIndex, ServerId, Violation};

impl Checkers {
    /// `server` takes `index` for committed.
    pub(crate) fn may_count_itself(&mut self, server: ServerId, index: LogIndex) {
        let possible = self.commits.possible_to();
        if index <= self.servers[server].commit_heard.min(possible) {
            return;
        }
        if let Some(end) = self.offered(server).filter(|end| index <= end.index) {
            self.counts_itself(server, index, end, index > possible);
        }
    }

    /// Whether `server` may have committed `command` in this way, at `index` or after it.
    pub(crate) fn may_have_counted(
        &mut self,
        server: ServerId,
        index: LogIndex,
        command: u64,
    ) -> bool {
        let Some(end) = self.offered(server) else { return false };
        let log = std::iter::successors(Some(end), |place| self.chain.before(*place));
        let mut later = log.take_while(|place| place.index >= index);
        let has_it = later.any(|place| self.chain.command(place) == Some(command));
        if has_it {
            self.counts_itself(server, index, end, true);
        }
        has_it
    }

    /// The end of the longest whole log that a leader may have brought `server` in its own term.
    fn offered(&self, server: ServerId) -> Option<Position> {
        let offered = self.servers[server].offered;
        let longest = offered.index.min(self.chain.entries() as LogIndex);
        let mut ends = (1..=longest).rev().map(|index| Position { index, ..offered });
        (self.majority() == 2).then(|| ends.find(|end| self.chain.term_at(*end, 0).is_some()))?
    }

    /// `server` knows that the log up to `end` is committed, which may be news to the checkers.
    fn counts_itself(&mut self, server: ServerId, index: LogIndex, end: Position, is_news: bool) {
        if is_news {
            self.acknowledged(server, end.term, end);
        }
        let heard = &mut self.servers[server].commit_heard;
        *heard = end.index.max(*heard);
        let message = format!(
            "server {server} takes index {index} for committed before its leader says so, which is \
             safe only where two servers are a majority"
        );
        self.departs(Violation::new(CommitRule, message).servers([server]));
    }
}
