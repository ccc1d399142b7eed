//! Reads the hints in a successful `AppendEntries` reply that limit what the reply acknowledges.
//!
//! A successful reply normally acknowledges all entries of its request. Some followers store only
//! the first entries and report a match index. Other followers set the success flag after a log
//! mismatch, and report the mismatch through a conflict index.
//!
//! A hint can only reduce what a follower has acknowledged. A misread hint therefore never causes
//! a violation.

use raft_checkers::{Append, Fields, LogIndex, Part};

/// Returns the index of the first entry that the follower still needs. `json` is the follower's
/// successful reply to the request `append`. The result comes from a match index or a conflict
/// index in that reply. Returns `None` if the reply acknowledges the whole request.
///
/// `offset` converts the Raft's log indices to the checkers' numbering.
pub(crate) fn first_missing_index(append: &Append, json: &[u8], offset: i128) -> Option<LogIndex> {
    let fields = Fields::parse(json)?;
    let hints = fields.0.iter().filter_map(|field| {
        // An unused field has the value 0 or -1.
        let number = field.value.number().filter(|number| *number > 0)?;
        let index = LogIndex::try_from(number.checked_add(offset)?).ok()?;
        if Part::MatchIndex.rank(&field.path).is_some() {
            (append.prev.index..append.last().index).contains(&index).then_some(index + 1)
        } else {
            (is_conflict_index(&field.path) && index <= append.prev.index).then_some(index)
        }
    });
    hints.min()
}

fn is_conflict_index(path: &str) -> bool {
    path == "xindex" || path.contains("conflict") && path.ends_with("index")
}

#[cfg(test)]
mod tests {
    use raft_checkers::{APPEND_ENTRIES, Reading, Request};
    use serde_json::json;

    use super::*;

    #[test]
    fn reply_hint_is_used_only_if_it_reduces_the_acknowledged_entries() {
        let entries = vec![json!({"Term": 1, "Command": 7}); 3];
        let request = json!({
            "Term": 1, "PrevLogIndex": 4, "PrevLogTerm": 1, "Entries": entries, "LeaderCommit": 0
        });
        let request = request.to_string().into_bytes();
        let (Request::Append(append), _) =
            Request::read_as(APPEND_ENTRIES, &request, &Reading::default(), 0)
        else {
            panic!("the request is not an AppendEntries");
        };
        for (reply, offset, expected) in [
            (json!({"MatchIndex": 5}), 0, Some(6)),
            (json!({"MatchIndex": 5}), 1, Some(7)),
            (json!({"MatchIndex": 7}), 0, None),
            (json!({"MatchIndex": 0, "ConflictIndex": -1}), 0, None),
            (json!({"MatchIndex": 0, "ConflictIndex": 2}), 0, Some(2)),
            (json!({"XIndex": 8, "ConflictTerm": 1}), 0, None),
        ] {
            let json = reply.to_string().into_bytes();
            assert_eq!(first_missing_index(&append, &json, offset), expected, "{reply}");
        }
    }
}
