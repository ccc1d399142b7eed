//! Reads uploads, commits and repairs, and records each as a hand-in in the ledger.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

use grader_core::plan::submission::Source as Package;
use grader_intake::git::history;
use grader_intake::git::repository::Repository;
use grader_intake::names;
use grader_intake::package::finder::{Finder as _, Found};
use grader_intake::package::reader::{Contents, Reader};
use grader_intake::roster::{Inbox, UNPACKED};
use grader_intake::unpack::content;
use grader_intake::unpack::workspace::Workspace;
use grader_intake::upload::Upload;
use grader_ledger::doubt::{Doubt, Line, Role};
use grader_ledger::grade::Need;
use grader_ledger::hand_in::{Assumptions, HandIn, HandInId, Reading, Source, Work, WorkKind};
use grader_ledger::history::{History, short};
use grader_ledger::ledger::Ledger;
use reports::class::{HandedIn, Topic};
use runner::parallel;

use crate::copies::Copies;
use crate::exit::{Result, SETUP, Stop};
use crate::intake::finder::Finder;

/// The folder for repairs, in that of the class's reports.
pub(crate) const REPAIRS: &str = "repairs";

/// Accounts that are read before they are recorded.
const BATCH: usize = 256;

/// All that is needed to read the work of a class.
pub(crate) struct Recorder {
    pub(crate) finder: Finder,
    /// The folder of the class's reports, canonical.
    pub(crate) out: PathBuf,
    pub(crate) workspace: Workspace,
    pub(crate) copies: Copies,
    /// The folder that holds the download, canonical.
    pub(crate) folder: PathBuf,
    /// What today's download has in each account.
    pub(crate) inboxes: BTreeMap<String, Inbox>,
    /// Whether the class has a deadline, so that the times of commits and uploads matter.
    pub(crate) has_deadline: bool,
    /// The branch that the course grades, if it names one.
    pub(crate) branch: Option<String>,
    /// Whether any work is a package in Rust, and whether any is servers in another language.
    pub(crate) has_rust: AtomicBool,
    pub(crate) has_servers: AtomicBool,
}

/// What today's download has in one account.
struct Arrival {
    hand_ins: Vec<HandIn>,
    history: Option<History>,
}

impl Recorder {
    pub(crate) fn new(finder: Finder, out: &Path) -> Self {
        let out = out.canonicalize().unwrap_or_else(|_| out.to_owned());
        Self {
            finder,
            workspace: Workspace::of_class(&out.join(UNPACKED)),
            copies: Copies::new(&out),
            out,
            folder: PathBuf::new(),
            inboxes: BTreeMap::new(),
            has_deadline: false,
            branch: None,
            has_rust: AtomicBool::new(false),
            has_servers: AtomicBool::new(false),
        }
    }

    /// Records each upload of today's download, and the history of each repository.
    pub(crate) fn record_download(&self, ledger: &mut Ledger) -> Result<()> {
        let accounts: Vec<&String> = self.inboxes.keys().collect();
        // In batches, so that a large class is not in memory twice.
        for batch in accounts.chunks(BATCH) {
            let arrivals = parallel::map(batch, |account| self.read_inbox(account, ledger));
            for (account, arrival) in batch.iter().zip(arrivals) {
                let Arrival { hand_ins, history } = arrival?;
                for hand_in in hand_ins {
                    ledger.record(account, hand_in);
                }
                ledger.account_mut(account).history = history.map(Box::new);
            }
        }
        Ok(())
    }

    /// Reads the commits and the further readings among `needs`, and records them.
    pub(crate) fn supply(&self, needs: &BTreeSet<&Need>, ledger: &mut Ledger) -> Result<()> {
        let mut wanted: Vec<(HandInId, Option<HandIn>, &Assumptions)> = Vec::new();
        let nothing = Assumptions::new();
        for need in needs {
            match need {
                Need::Commit { account, commit, folder, branch } => {
                    let id =
                        HandInId { account: account.clone(), key: format!("{commit} {folder}") };
                    let is_new = wanted.last().is_none_or(|(last, ..)| *last != id);
                    let commit = ledger.unread_commit(account, commit, folder, branch.clone());
                    wanted.extend(is_new.then_some((id, Some(commit), &nothing)));
                }
                Need::Reading { hand_in, assumptions } => {
                    wanted.push((hand_in.clone(), None, assumptions));
                }
                Need::Run { .. } => {}
            }
        }
        let readings = parallel::map(&wanted, |(id, commit, assumptions)| {
            let hand_in =
                commit.as_ref().or_else(|| ledger.hand_in(id)).expect("it was decided on");
            self.read(&id.account, hand_in, assumptions, ledger)
        });
        for ((id, commit, _), reading) in wanted.into_iter().zip(readings) {
            match commit {
                Some(commit) => {
                    ledger.record(&id.account, HandIn { readings: vec![reading?], ..commit });
                }
                None => ledger.record_reading(&id, reading?),
            }
        }
        Ok(())
    }

    /// The package with this `digest` in the hand-in `id`, from the download or else from its copy.
    pub(crate) fn package(
        &self,
        ledger: &Ledger,
        id: &HandInId,
        assumptions: &Assumptions,
        digest: &str,
    ) -> Result<Package> {
        let hand_in = ledger.hand_in(id).expect("it was decided on");
        let is_it = |package: &Package| self.finder.digest(package) == digest;
        let packages = |contents: Contents<Package>| {
            contents.found.into_iter().flat_map(|found| found.package)
        };
        if hand_in.is_present
            && let Ok(contents) = self.open(&id.account, hand_in, assumptions, ledger)?
            && let Some(package) = packages(contents).find(is_it)
        {
            return Ok(package);
        }
        let copy =
            hand_in.works().find(|work| work.digest == digest).and_then(|work| work.copy.as_ref());
        let folder = copy.map(|copy| self.copies.restore(copy)).transpose()?;
        let contents = folder.map(|folder| self.open_folder(&folder, "kept", &Assumptions::new()));
        let package = contents.transpose()?.and_then(|contents| packages(contents).next());
        package.ok_or_else(|| {
            Stop::new(SETUP, "its files are no longer in the download; put them back")
        })
    }

    fn read_inbox(&self, account: &str, ledger: &Ledger) -> Result<Arrival> {
        let inbox = &self.inboxes[account];
        let uploads = inbox.upload.after_each_attempt();
        let mut arrival = Arrival { hand_ins: Vec::new(), history: None };
        for (attempt, upload) in uploads.iter().enumerate() {
            let earlier = (attempt + 1 < uploads.len()).then_some(attempt as u64);
            let contents = self.open_upload(account, upload, earlier, &Assumptions::new())?;
            // The address for feedback is always taken from the latest download.
            let mut handed_in = HandedIn { origin: None, ..upload.handed_in.clone() };
            handed_in.time = contents.attempt.time.or(handed_in.time);
            handed_in.is_late = contents.attempt.is_late.or(handed_in.is_late);
            let name = upload.last_names().join(", ");
            let mut source =
                Source::Upload { name, attempt: attempt as u64, serial: upload.serial() };
            let around = |at| contents.repository(upload, at).map(|(repository, _)| repository);
            let repository = around(0).filter(|first| {
                (1..contents.found.len()).all(|at| around(at).as_ref() == Some(first))
            });
            if let Some(folder) = repository {
                match self.read_history(&folder, ledger) {
                    Ok(history) => {
                        arrival.history = Some(history);
                        source = Source::WorkingTree;
                    }
                    Err(error) if self.has_deadline => return Err(without_git(account, &error)),
                    Err(_) => handed_in
                        .notes
                        .push("without git, its branches were not looked at".to_owned()),
                }
            }
            let names_rows = inbox.root.is_none();
            let reading =
                self.reading(account, contents, &Assumptions::new(), names_rows, ledger)?;
            // Such an upload gets its time from a list, which may be newer than the download.
            let is_untimed = handed_in.platform.is_some() && handed_in.time.is_none();
            let states =
                (self.has_deadline && is_untimed).then(|| upload.content()).into_iter().collect();
            let readings = vec![reading];
            arrival.hand_ins.push(HandIn {
                source,
                handed_in,
                states,
                readings,
                ..HandIn::default()
            });
        }
        Ok(arrival)
    }

    fn read_history(&self, folder: &Path, ledger: &Ledger) -> std::io::Result<History> {
        let name = names::of_path(folder.strip_prefix(&self.folder).unwrap_or(folder));
        let chosen = ledger.branch_rulings.get(&format!("{name}/")).and_then(|ruling| {
            if let Line::Branch { commit, .. } = &ruling.chosen {
                Some(commit.as_str())
            } else {
                None
            }
        });
        let known: Vec<&str> = chosen.into_iter().chain(self.branch.as_deref()).collect();
        let history = history::read(&Repository::open(folder)?, &known)?;
        Ok(History { name, path: folder.to_string_lossy().into_owned(), ..history })
    }

    /// The reading of `hand_in`, which today's download has in `account`, under `assumptions`.
    pub(crate) fn read(
        &self,
        account: &str,
        hand_in: &HandIn,
        assumptions: &Assumptions,
        ledger: &Ledger,
    ) -> Result<Reading> {
        let is_upload = matches!(hand_in.source, Source::Upload { .. } | Source::WorkingTree);
        let names_rows = is_upload && self.inboxes[account].root.is_none();
        let why = match self.open(account, hand_in, assumptions, ledger)? {
            Ok(contents) => {
                return self.reading(account, contents, assumptions, names_rows, ledger);
            }
            Err(why) => why,
        };
        let commit = hand_in.handed_in.commit.as_deref().unwrap_or_default();
        let text = format!("Its {why}: can you clone it again, whole and without a filter?");
        let doubt = Doubt::new(Topic::Commit, &[account, "gap", short(commit)], &text);
        Ok(Reading {
            works: vec![Work {
                digest: commit.to_owned(),
                kind: WorkKind::Missing(why),
                ..Work::default()
            }],
            doubts: vec![doubt.or_else(Role::IfBetter).or_accept("let the score stand")],
            ..Reading::default()
        })
    }

    /// The contents of `hand_in` under `assumptions`, or why git cannot give its files.
    fn open(
        &self,
        account: &str,
        hand_in: &HandIn,
        assumptions: &Assumptions,
        ledger: &Ledger,
    ) -> Result<Result<Contents<Package>, String>> {
        let inside = match &hand_in.source {
            Source::Commit { folder, .. } => folder,
            Source::Repair { name, .. } => {
                let folder = self.out.join(REPAIRS).join(name);
                return self
                    .open_folder(&folder, &format!("repair of {name}"), assumptions)
                    .map(Ok);
            }
            Source::WorkingTree => {
                return self
                    .open_upload(account, &self.inboxes[account].upload, None, assumptions)
                    .map(Ok);
            }
            Source::Upload { attempt, .. } => {
                let uploads = self.inboxes[account].upload.after_each_attempt();
                let earlier = Some(*attempt).filter(|attempt| attempt + 1 < uploads.len() as u64);
                return self
                    .open_upload(account, &uploads[*attempt as usize], earlier, assumptions)
                    .map(Ok);
            }
        };
        let history = ledger.history(account).expect("a commit has a repository");
        let commit = hand_in.handed_in.commit.as_deref().unwrap_or_default();
        let repository = Repository::open(history.path.as_ref())
            .map_err(|error| without_git(account, &error))?;
        let workspace = self.workspace.part(&history.name);
        let (files, notes) = match repository.check_out(commit, &workspace)? {
            (files, Ok(notes)) => (files, notes),
            (_, Err(why)) => return Ok(Err(why)),
        };
        let upload =
            Upload::named(history.name.clone().into(), files.join(inside).components().collect());
        let workspace =
            workspace.part(&folder_name(&format!("{} {inside}", short(commit)), assumptions));
        let reader = Reader { finder: &self.finder, assumptions, has_one_row: true };
        let mut contents = reader.read(&upload, &files, &workspace)?;
        contents.notes.splice(0..0, notes);
        Ok(Ok(contents))
    }

    /// Reads `upload`, which is the last attempt in `account` unless it is an `earlier` one.
    fn open_upload(
        &self,
        account: &str,
        upload: &Upload,
        earlier: Option<u64>,
        assumptions: &Assumptions,
    ) -> Result<Contents<Package>> {
        let own_root = self.inboxes[account].root.as_deref();
        let around = upload.parts.first().and_then(|part| part.path.parent());
        let name = earlier.map_or_else(
            || account.to_owned(),
            |attempt| format!("{account} attempt {}", attempt + 1),
        );
        let reader = Reader { finder: &self.finder, assumptions, has_one_row: own_root.is_some() };
        let workspace = self.workspace.part(&folder_name(&name, assumptions));
        Ok(reader.read(upload, own_root.or(around).unwrap_or(&self.folder), &workspace)?)
    }

    /// Reads `folder` as an upload, so that single files are laid over the starter in `name`.
    fn open_folder(
        &self,
        folder: &Path,
        name: &str,
        assumptions: &Assumptions,
    ) -> Result<Contents<Package>> {
        let real = folder.canonicalize().unwrap_or_else(|_| folder.to_owned());
        let upload = Upload::named(folder.file_name().unwrap_or_default().into(), real.clone());
        let reader = Reader { finder: &self.finder, assumptions, has_one_row: true };
        Ok(reader.read(&upload, &real, &self.workspace.part(&folder_name(name, assumptions)))?)
    }

    /// `contents` as the ledger has them. Several packages may each name a row.
    fn reading(
        &self,
        account: &str,
        contents: Contents<Package>,
        assumptions: &Assumptions,
        names_rows: bool,
        ledger: &Ledger,
    ) -> Result<Reading> {
        let work = |found: &Found<Package>| {
            let inside = found.path.strip_prefix(&contents.folder).unwrap_or(&found.path);
            let folder = (names_rows && contents.found.len() > 1).then(|| names::of_path(inside));
            Ok(Work { folder, ..self.work(account, found, contents.is_work, ledger)? })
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

    /// What was `found` as a work, whose files are copied unless `account` has had them before.
    fn work(
        &self,
        account: &str,
        found: &Found<Package>,
        is_work: bool,
        ledger: &Ledger,
    ) -> Result<Work> {
        let package = match &found.package {
            Ok(package) => package,
            Err(why) => {
                return Ok(Work {
                    digest: if found.path.exists() {
                        content::of(&found.path)
                    } else {
                        String::new()
                    },
                    kind: WorkKind::Missing(why.0.clone()),
                    path: found.path.to_string_lossy().into_owned(),
                    ..Work::default()
                });
            }
        };
        self.has_rust.fetch_or(package.package().is_some(), Ordering::Relaxed);
        self.has_servers.fetch_or(package.servers().is_some(), Ordering::Relaxed);
        let digest = self.finder.digest(package);
        let mut known = ledger.hand_ins([account]).flat_map(HandIn::works);
        let copy = known.find_map(|work| work.copy.clone().filter(|_| work.digest == digest));
        let is_starter = !is_work && self.finder.is_starter(package);
        Ok(Work {
            copy: Some(copy.map_or_else(|| self.copies.keep(package), Ok)?),
            digest,
            kind: if is_starter { WorkKind::Starter } else { WorkKind::Solution },
            path: package.path().to_string_lossy().into_owned(),
            folder: None,
        })
    }
}

/// The name of a folder for `name` that the work under other `assumptions` does not share.
fn folder_name(name: &str, assumptions: &Assumptions) -> String {
    assumptions
        .iter()
        .fold(name.to_owned(), |name, (doubt, answer)| format!("{name} if {doubt} {answer}"))
}

fn without_git(account: &str, error: &std::io::Error) -> Stop {
    let what = format!("cannot read the repository of {account}");
    let why = format!("{error}; git finds the last commit before the due time; install it");
    grader_intake::Error::Machine { what, why }.into()
}
