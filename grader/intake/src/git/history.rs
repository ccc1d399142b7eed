//! Reads the commits, branches and tags of a repository.

use std::collections::BTreeMap;
use std::io::{self, Read};

use grader_ledger::history::{Branch, Commit, History, local};
use jiff::Timestamp;
use protocol::harmless;

use super::merged;
use super::repository::Repository;

/// Commits that are looked at.
const MAX_COMMITS: usize = 100_000;

/// Bytes of their list. A longer one counts as unreadable.
const MAX_BYTES: u64 = 64 << 20;

/// Branches and tags that are kept, the newest first.
const MAX_BRANCHES: usize = 1000;

/// Characters that are kept of the name of a branch or an author.
const MAX_NAME_CHARS: usize = 255;

/// Unmerged branches whose changes are compared with those of the checked-out one.
const MAX_COMPARED: usize = 10;

/// The fields of a commit, with a zero byte between them. The subject is cut short.
const FORMAT: &str = "--format=%ct %at %T %H %P%x00%D%x00%an%x00%ae%x00%<(12,ltrunc)%s";

/// The history of `repository`, which is empty if git cannot read it. It has the commits `known` as
/// long as git keeps them, although their branch was deleted. A branch that is named in `known` is
/// kept however many there are.
pub fn read(repository: &Repository, known: &[&str]) -> io::Result<History> {
    let is_id = |id: &&str| id.len() >= 40 && id.bytes().all(|byte| byte.is_ascii_hexdigit());
    let most = format!("--max-count={MAX_COMMITS}");
    let log = ["log", "--date-order", FORMAT, &most, "HEAD"];
    let all = ["--decorate-refs=HEAD", "--decorate-refs=refs/", "--exclude=refs/notes/*", "--all"];
    let with_known: Vec<&str> = all
        .into_iter()
        .chain(["--ignore-missing"])
        .chain(known.iter().copied().filter(is_id))
        .collect();
    // A branch that is broken must not hide the one that is checked out.
    for branches in [&with_known[..], &all, &["--branches", "--remotes"], &[]] {
        let (bytes, is_whole) = repository.git(&[&log[..], branches].concat(), |output| {
            let mut bytes = Vec::new();
            output.take(MAX_BYTES).read_to_end(&mut bytes).map(|_| bytes)
        })?;
        let bytes = bytes?;
        if !is_whole || bytes.len() as u64 == MAX_BYTES {
            continue;
        }
        let mut history = parse(&String::from_utf8_lossy(&bytes));
        let Some(head) = history.head else { continue };
        let older = history.branches.split_off(history.branches.len().min(MAX_BRANCHES));
        history.has_more_branches = !older.is_empty();
        let is_known =
            |branch: &Branch| known.iter().any(|name| local(name) == local(&branch.name));
        history.branches.extend(older.into_iter().filter(is_known));
        history.is_shallow = repository.is_shallow();
        history.is_single_branch = repository.is_single_branch;
        let is_merged = history.ancestors(head);
        let mut tips: Vec<usize> = history.branches.iter().map(|branch| branch.tip).collect();
        tips.dedup();
        for tip in tips.into_iter().filter(|tip| !is_merged[*tip]).take(MAX_COMPARED) {
            let copy = merged::by(repository, &history.commits[head].id, &history.commits[tip].id);
            let copy = copy.and_then(|id| history.position(&id));
            let same = history.branches.iter_mut().filter(|branch| branch.tip == tip);
            same.for_each(|branch| branch.copied_by = copy);
        }
        return Ok(history);
    }
    Ok(History::default())
}

/// Reads lines in the [`FORMAT`].
fn parse(text: &str) -> History {
    let fields = |line| <[&str; 5]>::try_from(str::splitn(line, 5, '\0').collect::<Vec<_>>()).ok();
    let lines: Vec<[&str; 5]> = text.lines().filter_map(fields).collect();
    let ids =
        lines.iter().enumerate().filter_map(|(at, line)| Some((line[0].split(' ').nth(3)?, at)));
    let places: BTreeMap<&str, usize> = ids.collect();
    let mut history = History::default();
    for (at, [ids, references, author, email, subject]) in lines.into_iter().enumerate() {
        let mut words = ids.split(' ');
        let [time, authored] = [words.next(), words.next()].map(|word| {
            let time = word.and_then(|word| Timestamp::from_second(word.parse().ok()?).ok());
            time.unwrap_or(Timestamp::UNIX_EPOCH)
        });
        let [tree, id] =
            [words.next(), words.next()].map(|word| word.unwrap_or_default().to_owned());
        let parents: Vec<usize> = words.filter_map(|id| places.get(id).copied()).collect();
        let is_squash = parents.len() == 1 && tells_of_squash(subject);
        let [author, email] = [author, email].map(bounded);
        history.commits.push(Commit {
            id,
            time,
            authored,
            author,
            email,
            tree,
            parents,
            is_squash,
        });
        for reference in references.split(", ") {
            if reference.split(' ').next() == Some("HEAD") {
                history.head = Some(at);
                history.is_detached = reference == "HEAD";
            }
            let tag = reference.strip_prefix("tag: ");
            let name = tag.or(reference.strip_prefix("HEAD -> ")).unwrap_or(reference);
            if !name.is_empty()
                && !name.contains(' ')
                && !name.ends_with("HEAD")
                && name != "grafted"
            {
                let name = bounded(name);
                history.branches.push(Branch {
                    name,
                    tip: at,
                    is_tag: tag.is_some(),
                    copied_by: None,
                });
            }
        }
    }
    // Of several names for one commit, a branch's is the better.
    history.branches.sort_by_key(|branch| (branch.tip, branch.is_tag));
    history
}

/// A `name` from the repository, harmless and short.
fn bounded(name: &str) -> String {
    harmless::line(&name.chars().take(MAX_NAME_CHARS).collect::<String>())
}

/// Whether the end of a `subject` is that of a squashed branch: `Lab 3 (#2)` on GitHub, or git's
/// own `Squashed commit of the following:`.
fn tells_of_squash(subject: &str) -> bool {
    let number = subject.trim_end().strip_suffix(')').and_then(|rest| rest.rsplit_once("(#"));
    number.is_some_and(|(_, number)| number.parse::<u64>().is_ok())
        || subject.trim_end().ends_with("following:")
}
