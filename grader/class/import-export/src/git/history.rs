//! Reads the commits, branches and tags of a repository.

use std::collections::BTreeMap;
use std::io::{self, Read};

use class_ledger::history::{Branch, Commit, History, local};
use jiff::Timestamp;
use protocol::harmless;

use super::merged;
use super::repository::Repository;

/// Maximum number of commits that are read from a repository.
const MAX_COMMITS: usize = 100_000;

/// Maximum size in bytes of the output of `git log`. Longer output is treated as unreadable.
const MAX_LOG_BYTES: u64 = 64 << 20;

/// Maximum number of branches and tags that are retained. The newest have priority.
const MAX_BRANCHES: usize = 1000;

/// Maximum length of a branch name or an author name, in characters. Longer names are truncated.
const MAX_NAME_CHARS: usize = 255;

/// Maximum number of unmerged branches whose changes are compared with the checked-out branch.
const MAX_COMPARED_BRANCHES: usize = 10;

/// The output format for `git log`. A zero byte separates the fields of a commit, and the subject
/// is truncated to its last characters.
const LOG_FORMAT: &str =
    "--format=%ct %at %T %H %P%x00%D%x00%an%x00%ae%x00%cn%x00%ce%x00%<(12,ltrunc)%s";

/// Reads the history of `repository`. The history is empty if git cannot read the repository.
///
/// `known` lists commit IDs and branch names. A listed commit is included as long as git still
/// stores it, even if its branch was deleted. A listed branch is included even if the repository
/// has too many branches, and is always compared with the checked-out branch.
pub fn read(repository: &Repository, known: &[&str]) -> io::Result<History> {
    let is_id = |id: &&str| id.len() >= 40 && id.bytes().all(|byte| byte.is_ascii_hexdigit());
    let max_count = format!("--max-count={MAX_COMMITS}");
    let log = ["log", "--date-order", LOG_FORMAT, &max_count, "HEAD"];
    let all_refs =
        ["--decorate-refs=HEAD", "--decorate-refs=refs/", "--exclude=refs/notes/*", "--all"];
    let with_known: Vec<&str> = all_refs
        .into_iter()
        .chain(["--ignore-missing"])
        .chain(known.iter().copied().filter(is_id))
        .collect();
    // Retry with fewer references if git fails, so that a corrupt branch does not hide the
    // checked-out branch.
    for branches in [&with_known[..], &all_refs, &["--branches", "--remotes"], &[]] {
        let (bytes, succeeded) = repository.run_git(&[&log[..], branches].concat(), |output| {
            let mut bytes = Vec::new();
            output.take(MAX_LOG_BYTES).read_to_end(&mut bytes).map(|_| bytes)
        })?;
        let bytes = bytes?;
        if !succeeded || bytes.len() as u64 == MAX_LOG_BYTES {
            continue;
        }
        let mut history = parse_log(&String::from_utf8_lossy(&bytes));
        let Some(head) = history.head else { continue };
        let older = history.branches.split_off(history.branches.len().min(MAX_BRANCHES));
        history.has_more_branches = !older.is_empty();
        let is_known =
            |branch: &Branch| known.iter().any(|name| local(name) == local(&branch.name));
        history.branches.extend(older.into_iter().filter(is_known));
        history.is_shallow = repository.is_shallow() || history.commits.len() == MAX_COMMITS;
        history.is_single_branch = repository.is_single_branch;
        let is_merged = history.ancestors(head);
        let mut tips: Vec<usize> = history.branches.iter().map(|branch| branch.tip).collect();
        tips.dedup();
        tips.retain(|tip| !is_merged[*tip]);
        let older_tips = tips.split_off(tips.len().min(MAX_COMPARED_BRANCHES));
        let known_tips = history.branches.iter().filter(|branch| is_known(branch));
        tips.extend(known_tips.map(|branch| branch.tip).filter(|tip| older_tips.contains(tip)));
        for tip in tips {
            let merging_commit = merged::find_merging_commit(
                repository,
                &history.commits[head].id,
                &history.commits[tip].id,
            );
            let merging_commit = merging_commit.and_then(|id| history.position(&id));
            let tip_branches = history.branches.iter_mut().filter(|branch| branch.tip == tip);
            tip_branches.for_each(|branch| branch.copied_by = merging_commit);
        }
        return Ok(history);
    }
    Ok(History::default())
}

/// Parses the output of `git log` in the [`LOG_FORMAT`].
fn parse_log(text: &str) -> History {
    let fields = |line| <[&str; 7]>::try_from(str::splitn(line, 7, '\0').collect::<Vec<_>>()).ok();
    let lines: Vec<[&str; 7]> = text.lines().filter_map(fields).collect();
    let ids = lines
        .iter()
        .enumerate()
        .filter_map(|(index, line)| Some((line[0].split(' ').nth(3)?, index)));
    let indices: BTreeMap<&str, usize> = ids.collect();
    let mut history = History::default();
    for (index, [ids, references, people @ .., subject]) in lines.into_iter().enumerate() {
        let mut words = ids.split(' ');
        let [time, authored] = [words.next(), words.next()].map(|word| {
            let time = word.and_then(|word| Timestamp::from_second(word.parse().ok()?).ok());
            time.unwrap_or(Timestamp::UNIX_EPOCH)
        });
        let [tree, id] =
            [words.next(), words.next()].map(|word| word.unwrap_or_default().to_owned());
        let parents: Vec<usize> = words.filter_map(|id| indices.get(id).copied()).collect();
        let is_squash = parents.len() == 1 && is_squash_subject(subject);
        let [author, email, committer, committer_email] = people.map(sanitize_name);
        history.commits.push(Commit {
            id,
            time,
            authored,
            author,
            email,
            committer,
            committer_email,
            tree,
            parents,
            is_squash,
        });
        for reference in references.split(", ") {
            if reference.split(' ').next() == Some("HEAD") {
                history.head = Some(index);
                history.is_detached = reference == "HEAD";
            }
            let tag = reference.strip_prefix("tag: ");
            let name = tag.or(reference.strip_prefix("HEAD -> ")).unwrap_or(reference);
            if !name.is_empty()
                && !name.contains(' ')
                && !name.ends_with("HEAD")
                && name != "grafted"
            {
                let name = sanitize_name(name);
                history.branches.push(Branch {
                    name,
                    tip: index,
                    is_tag: tag.is_some(),
                    copied_by: None,
                });
            }
        }
    }
    // If several names point to the same commit, list branches before tags, because a branch name
    // is preferred.
    history.branches.sort_by_key(|branch| (branch.tip, branch.is_tag));
    history
}

/// Truncates and sanitizes a branch or author `name` from the repository.
fn sanitize_name(name: &str) -> String {
    harmless::line(&name.chars().take(MAX_NAME_CHARS).collect::<String>())
}

/// Returns `true` if a commit `subject` ends like the subject of a squash merge. Examples are
/// `Lab 3 (#2)` on GitHub, and git's default `Squashed commit of the following:`.
fn is_squash_subject(subject: &str) -> bool {
    let number = subject.trim_end().strip_suffix(')').and_then(|rest| rest.rsplit_once("(#"));
    number.is_some_and(|(_, number)| number.parse::<u64>().is_ok())
        || subject.trim_end().ends_with("following:")
}
