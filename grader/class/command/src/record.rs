//! Reads uploads, commits and repairs, and records each of them as a `HandIn` in the ledger.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use class_import_export::facts::Facts;
use class_import_export::git::history;
use class_import_export::git::repository::Repository;
use class_import_export::names;
use class_import_export::package::finder::{Finder as _, Found};
use class_import_export::package::reader::{Reader, UploadContents};
use class_import_export::roster::{Inbox, UNPACKED};
use class_import_export::unpack::content;
use class_import_export::unpack::workspace::Workspace;
use class_import_export::upload::Upload;
use class_ledger::branch_answer::{BranchAnswer, Line};
use class_ledger::doubt::{Doubt, Role};
use class_ledger::grade::Need;
use class_ledger::hand_in::{Assumptions, HandIn, HandInId, Reading, Source, Work, WorkKind};
use class_ledger::history::{History, short};
use class_ledger::ledger::Ledger;
use grader_base::parallel;
use grader_core::plan::submission::Source as Package;
use reports::class::{HandedIn, Topic};

use crate::copies::CopyStore;
use crate::exit::{Result, Stop};
use crate::intake::finder::Finder;
use crate::old_classes::OldDigests;
use crate::restore::{copy_names, restore_package};
use crate::stored_keys;

/// Name of the subfolder of the grades folder that contains the repairs (submissions edited by the
/// instructor).
pub(crate) const REPAIRS_FOLDER: &str = "repairs";

/// Number of accounts whose uploads are read in parallel before they are added to the ledger.
const ACCOUNTS_PER_BATCH: usize = 256;

/// Reads the submissions of a class and records them in the ledger.
pub(crate) struct Recorder {
    pub(crate) finder: Finder,
    pub(crate) old_digests: Arc<OldDigests>,
    /// Canonical path of the grades folder.
    pub(crate) out_folder: PathBuf,
    pub(crate) workspace: Workspace,
    pub(crate) copies: CopyStore,
    /// Canonical path of the folder that contains the downloaded submissions.
    pub(crate) folder: PathBuf,
    /// The upload of each account in the current download, keyed by account name.
    pub(crate) inboxes: BTreeMap<String, Inbox>,
    /// Whether the class has a deadline. The times of commits and uploads matter only if it does.
    pub(crate) has_deadline: bool,
    /// The git branch that the course grades, if one is configured.
    pub(crate) branch: Option<String>,
    /// Whether any submission that was read so far is a Rust package.
    pub(crate) has_rust: AtomicBool,
    /// Whether any submission that was read so far is a server program that speaks the JSON lines
    /// protocol.
    pub(crate) has_servers: AtomicBool,
}

/// The submitted versions and the git history that were read from the upload of one account.
struct InboxContents {
    hand_ins: Vec<HandIn>,
    history: Option<History>,
}

impl Recorder {
    /// Creates the recorder for the class that has these `facts` and the grades folder `out`.
    pub(crate) fn new(mut finder: Finder, facts: &Facts, out: &Path) -> Self {
        let old_digests = Arc::new(OldDigests::new(facts));
        old_digests.apply_to(&mut finder);
        let out = out.canonicalize().unwrap_or_else(|_| out.to_owned());
        Self {
            finder,
            old_digests,
            workspace: Workspace::for_class(&out.join(UNPACKED)),
            copies: CopyStore::new(&out),
            out_folder: out,
            folder: PathBuf::new(),
            inboxes: BTreeMap::new(),
            has_deadline: false,
            branch: None,
            has_rust: AtomicBool::new(false),
            has_servers: AtomicBool::new(false),
        }
    }

    /// Records each upload of the current download and the history of each git repository in
    /// `ledger`.
    pub(crate) fn record_download(&self, ledger: &mut Ledger) -> Result<()> {
        let accounts: Vec<&String> = self.inboxes.keys().collect();
        // Read the accounts in batches, so that the data of a large class is not in memory twice.
        for batch in accounts.chunks(ACCOUNTS_PER_BATCH) {
            let batch_contents = parallel::map(batch, |account| self.read_inbox(account, ledger));
            for (account, inbox_contents) in batch.iter().zip(batch_contents) {
                let InboxContents { hand_ins, history } = inbox_contents?;
                for hand_in in hand_ins {
                    ledger.record(account, hand_in);
                }
                ledger.account_mut(account).history = history.map(Box::new);
            }
        }
        ledger.identify_download();
        Ok(())
    }

    /// Reads the commits and uploads that are listed in `needs`, and records their contents in
    /// `ledger`. If it is unclear which files of an upload to grade, the upload's `Need` specifies
    /// which choice to assume. Ignores each `Need` for a test run.
    pub(crate) fn record_needed(&self, needs: &BTreeSet<&Need>, ledger: &mut Ledger) -> Result<()> {
        let mut requests: Vec<(HandInId, Option<HandIn>, &Assumptions)> = Vec::new();
        let no_assumptions = Assumptions::new();
        for need in needs {
            match need {
                Need::Commit { account, commit, folder, branch } => {
                    let id =
                        HandInId { account: account.clone(), key: format!("{commit} {folder}") };
                    let is_new = requests.last().is_none_or(|(last, ..)| *last != id);
                    let commit = ledger.unread_commit(account, commit, folder, branch.clone());
                    requests.extend(is_new.then_some((id, Some(commit), &no_assumptions)));
                }
                Need::Reading { hand_in, assumptions } => {
                    requests.push((hand_in.clone(), None, assumptions));
                }
                Need::Run { .. } => {}
            }
        }
        let readings = parallel::map(&requests, |(id, commit, assumptions)| {
            let hand_in =
                commit.as_ref().or_else(|| ledger.hand_in(id)).expect("it was decided on");
            self.read_hand_in(&id.account, hand_in, assumptions, ledger)
        });
        for ((id, commit, _), reading) in requests.into_iter().zip(readings) {
            match commit {
                Some(commit) => {
                    ledger.record(&id.account, HandIn { readings: vec![reading?], ..commit });
                }
                None => ledger.record_reading(&id, reading?),
            }
        }
        Ok(())
    }

    /// Returns the package with this `digest` from the upload, commit or repair `id`. If the
    /// current download does not contain the package, restores it from its stored copy.
    pub(crate) fn load_package(
        &self,
        ledger: &Ledger,
        id: &HandInId,
        assumptions: &Assumptions,
        digest: &str,
    ) -> Result<Package> {
        let hand_in = ledger.hand_in(id).expect("it was decided on");
        let has_digest = |package: &Package| self.finder.digest(package) == digest;
        let packages = |contents: UploadContents<Package>| {
            contents.found.into_iter().flat_map(|found| found.package)
        };
        if hand_in.is_present
            && let Ok(contents) = self.open_hand_in(&id.account, hand_in, assumptions, ledger)?
            && let Some(package) = packages(contents).find(has_digest)
        {
            return Ok(package);
        }
        restore_package(self, ledger, &id.account, digest)
    }

    fn read_inbox(&self, account: &str, ledger: &Ledger) -> Result<InboxContents> {
        let uploads = self.inboxes[account].upload.after_each_attempt();
        let mut inbox_contents = InboxContents { hand_ins: Vec::new(), history: None };
        for (attempt, upload) in uploads.iter().enumerate() {
            let earlier_attempt = (attempt + 1 < uploads.len()).then_some(attempt as u64);
            let contents =
                self.open_upload(account, upload, earlier_attempt, &Assumptions::new())?;
            // Do not store `origin` in the ledger. It tells the course platform which upload the
            // feedback belongs to, and must always come from the latest download.
            let mut handed_in = HandedIn { origin: None, ..upload.handed_in.clone() };
            handed_in.time = contents.attempt.time.or(handed_in.time);
            handed_in.is_late = contents.attempt.is_late.or(handed_in.is_late);
            let name = upload.last_names().join(", ");
            let mut source =
                Source::Upload { name, attempt: attempt as u64, serial: upload.serial() };
            if let Some(folder) = contents.repository(upload) {
                match self.read_history(&folder, ledger) {
                    Ok(history) => {
                        inbox_contents.history = Some(history);
                        source = Source::WorkingTree;
                    }
                    Err(error) if self.has_deadline => return Err(git_error(account, &error)),
                    Err(_) => handed_in.notes.push(
                        "the repository's branches were not checked, because git is missing or \
                         could not read the repository"
                            .to_owned(),
                    ),
                }
            }
            let reading = self.build_reading(account, contents, &Assumptions::new(), ledger)?;
            // Record the content hash of a platform upload that has no timestamp. The submission
            // time of such an upload comes from the student list, and that list may be newer than
            // the download.
            let is_untimed = handed_in.platform.is_some() && handed_in.time.is_none();
            let needs_state = self.has_deadline && is_untimed;
            let content = (needs_state || source != Source::WorkingTree).then(|| upload.content());
            let states = content.iter().filter(|_| needs_state).cloned().collect();
            let readings = vec![reading];
            let history = inbox_contents.history.as_ref().filter(|_| source == Source::WorkingTree);
            let head = history.and_then(|history| Some(history.commits[history.head?].id.clone()));
            inbox_contents.hand_ins.push(HandIn {
                source,
                handed_in,
                states,
                content,
                head,
                readings,
                ..HandIn::default()
            });
        }
        Ok(inbox_contents)
    }

    fn read_history(&self, folder: &Path, ledger: &Ledger) -> std::io::Result<History> {
        let name = names::from_path(folder.trim_prefix(&self.folder));
        let chosen_commit = match ledger.branch_answers.get(&format!("{name}/")) {
            Some(BranchAnswer { chosen: Line::Branch { commit, .. }, .. }) => Some(commit.as_str()),
            _ => None,
        };
        let known_refs: Vec<&str> =
            chosen_commit.into_iter().chain(self.branch.as_deref()).collect();
        let history = history::read(&Repository::open(folder)?, &known_refs)?;
        Ok(History { name, path: folder.to_string_lossy().into_owned(), ..history })
    }

    /// Reads `hand_in` (an upload, a commit or a repair of `account`), and returns the packages
    /// found in it. An upload or a commit is read from the current download. If it is unclear which
    /// files to grade, `assumptions` specifies which choice to assume.
    pub(crate) fn read_hand_in(
        &self,
        account: &str,
        hand_in: &HandIn,
        assumptions: &Assumptions,
        ledger: &Ledger,
    ) -> Result<Reading> {
        let reason = match self.open_hand_in(account, hand_in, assumptions, ledger)? {
            Ok(contents) => return self.build_reading(account, contents, assumptions, ledger),
            Err(reason) => reason,
        };
        let commit = hand_in.handed_in.commit.as_deref().unwrap_or_default();
        let text = format!(
            "The files of a commit could not be read from the student's repository ({reason}). \
             Should the student keep the current score? If not, clone the whole repository again, \
             without git's `--filter` option, and run the command again."
        );
        let doubt = Doubt::new(Topic::Commit, &[account, "gap", short(commit)], &text)
            .with_possibility(Role::IfBetter)
            .with_accept("keep-score", "keep the current score, without grading that commit");
        let kind = WorkKind::Missing(reason);
        let work = Work { digest: commit.to_owned(), kind, ..Work::default() };
        Ok(Reading { works: vec![work], doubts: vec![doubt], ..Reading::default() })
    }

    /// Unpacks or checks out `hand_in`, and returns its contents. If it is unclear which files to
    /// grade, `assumptions` specifies which choice to assume. The inner error is the reason why git
    /// cannot provide the files of a commit.
    fn open_hand_in(
        &self,
        account: &str,
        hand_in: &HandIn,
        assumptions: &Assumptions,
        ledger: &Ledger,
    ) -> Result<Result<UploadContents<Package>, String>> {
        let subfolder = match &hand_in.source {
            Source::Commit { folder, .. } => folder,
            Source::Repair { name, .. } => return self.open_repair(name, assumptions).map(Ok),
            Source::WorkingTree => {
                let upload = &self.inboxes[account].upload;
                return self.open_upload(account, upload, None, assumptions).map(Ok);
            }
            Source::Upload { attempt, .. } => {
                let uploads = self.inboxes[account].upload.after_each_attempt();
                let earlier_attempt =
                    Some(*attempt).filter(|attempt| attempt + 1 < uploads.len() as u64);
                let upload = &uploads[*attempt as usize];
                return self.open_upload(account, upload, earlier_attempt, assumptions).map(Ok);
            }
        };
        let history = ledger.history(account).expect("a commit has a repository");
        let commit = hand_in.handed_in.commit.as_deref().unwrap_or_default();
        let repository =
            Repository::open(history.path.as_ref()).map_err(|error| git_error(account, &error))?;
        let workspace = self.workspace.part(&history.name);
        let (files, notes) = match repository.check_out(commit, &workspace)? {
            (files, Ok(notes)) => (files, notes),
            (_, Err(reason)) => return Ok(Err(reason)),
        };
        let graded_folder = files.join(subfolder).components().collect();
        let upload = Upload::named(history.name.clone().into(), graded_folder);
        let workspace =
            workspace.part(&workspace_name(&format!("{} {subfolder}", short(commit)), assumptions));
        let reader = Reader { finder: &self.finder, assumptions, has_one_row: true };
        let mut contents = reader.read(&upload, &files, &workspace)?;
        contents.notes.splice(0..0, notes);
        Ok(Ok(contents))
    }

    /// Unpacks and reads `upload` of `account`. `earlier_attempt` is the index of the attempt, or
    /// `None` for the latest attempt.
    fn open_upload(
        &self,
        account: &str,
        upload: &Upload,
        earlier_attempt: Option<u64>,
        assumptions: &Assumptions,
    ) -> Result<UploadContents<Package>> {
        let listed_root = self.inboxes[account].root.as_deref();
        let parent_folder = upload.parts.first().and_then(|part| part.path.parent());
        let name = earlier_attempt.map_or_else(
            || account.to_owned(),
            |attempt| stored_keys::attempt_folder(account, attempt + 1),
        );
        let reader =
            Reader { finder: &self.finder, assumptions, has_one_row: listed_root.is_some() };
        let workspace = self.workspace.part(&workspace_name(&name, assumptions));
        let root = listed_root.or(parent_folder).unwrap_or(&self.folder);
        Ok(reader.read(upload, root, &workspace)?)
    }

    /// Reads the folder of the repair `name` as if it were an upload. If the folder contains only
    /// source files and no package, combines these files with a copy of the starter code.
    fn open_repair(
        &self,
        name: &str,
        assumptions: &Assumptions,
    ) -> Result<UploadContents<Package>> {
        let folder = self.out_folder.join(REPAIRS_FOLDER).join(name);
        let folder = folder.canonicalize().unwrap_or(folder);
        let reader = Reader { finder: &self.finder, assumptions, has_one_row: true };
        let workspace =
            self.workspace.part(&workspace_name(&stored_keys::repair_folder(name), assumptions));
        Ok(reader.read(&Upload::named(name.into(), folder.clone()), &folder, &workspace)?)
    }

    /// Converts the `contents` of an upload to a `Reading`, the form in which the ledger stores
    /// them.
    fn build_reading(
        &self,
        account: &str,
        contents: UploadContents<Package>,
        assumptions: &Assumptions,
        ledger: &Ledger,
    ) -> Result<Reading> {
        let work = |found: &Found<Package>| {
            let relative_path = found.path.strip_prefix(&contents.folder).unwrap_or(&found.path);
            let folder = contents.has_folder_in_row_id.then(|| names::from_path(relative_path));
            let is_unreadable = contents.is_unreadable && found.package.is_err();
            let work = self.build_work(account, found, contents.is_work, ledger)?;
            Ok(Work { folder, is_unreadable, ..work })
        };
        let mut works: Vec<Work> = contents.found.iter().map(work).collect::<Result<_>>()?;
        works.shrink_to_fit();
        Ok(Reading {
            assumptions: assumptions.clone(),
            works,
            doubts: contents.doubts,
            which_work: contents.which_package.map(Box::new),
            has_row_each: contents.has_row_each,
            notes: contents.notes,
        })
    }

    /// Converts the package in `found` to a `Work` for the ledger. Stores a copy of the package's
    /// files, unless `account` already has an undamaged copy with the same digest.
    fn build_work(
        &self,
        account: &str,
        found: &Found<Package>,
        is_work: bool,
        ledger: &Ledger,
    ) -> Result<Work> {
        let package = match &found.package {
            Ok(package) => package,
            Err(reason) => {
                return Ok(Work {
                    digest: if found.path.exists() {
                        content::hash(&found.path)
                    } else {
                        String::new()
                    },
                    kind: WorkKind::Missing(reason.0.clone()),
                    path: found.path.to_string_lossy().into_owned(),
                    ..Work::default()
                });
            }
        };
        self.has_rust.fetch_or(package.package().is_some(), Ordering::Relaxed);
        self.has_servers.fetch_or(package.servers().is_some(), Ordering::Relaxed);
        let digest = self.finder.digest(package);
        let is_trusted = |name: &&String| self.copies.is_trusted(name, &digest);
        let copy = copy_names(ledger, account, &digest).find(is_trusted).cloned();
        let is_starter = !is_work && self.finder.is_starter(package);
        Ok(Work {
            copy: Some(copy.map_or_else(|| self.copies.store(package, &digest), Ok)?),
            digest,
            kind: if is_starter { WorkKind::Starter } else { WorkKind::Solution },
            path: package.path().to_string_lossy().into_owned(),
            ..Work::default()
        })
    }
}

/// Returns a workspace folder name that combines `name` and `assumptions`, so that different
/// assumptions use different folders.
fn workspace_name(name: &str, assumptions: &Assumptions) -> String {
    assumptions
        .iter()
        .fold(name.to_owned(), |name, (doubt, answer)| format!("{name} if {doubt} {answer}"))
}

fn git_error(account: &str, error: &std::io::Error) -> Stop {
    let description = format!("cannot read the git repository of `{account}`");
    let reason = format!(
        "{error}. `grader` needs git to find the last commit before the deadline. Check that git \
         is installed"
    );
    class_import_export::Error::Machine { what: description, why: reason }.into()
}
