//! Converts a class that version 1.2 or an earlier one has graded. It has rows, and no ledger.
//!
//! Each row becomes a result, and a hand-in if today's download lacks its work. A class of another
//! version takes no runs, because students would then be graded by different tests. So each row is
//! also pinned to the work that was graded, until its team hands in something new.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;

use grader_intake::answers::{ACCEPT, Answers, id_of};
use grader_intake::files::reports_of;
use grader_intake::member::Member;
use grader_intake::names;
use grader_intake::roster::Roster;
use grader_intake::unpack::archive;
use grader_ledger::decide::Decision;
use grader_ledger::doubt::{BranchOffer, Line};
use grader_ledger::grade::Grade;
use grader_ledger::hand_in::{Assumptions, HandIn, HandInId, Reading, Source, Work, WorkKind};
use grader_ledger::history::{History, short};
use grader_ledger::ledger::{Ledger, Owner, Pin};
use grader_ledger::policy::{Policy, Student};
use jiff::Timestamp;
use reports::Report;
use reports::class::{HandedIn, Platform, Row, Topic};
use reports::counts::SuiteCounts;

use crate::books::{self, Books};
use crate::exit::{Result, Stop, WRITE_FAILED};
use crate::journal::{self, Done, Grades};
use crate::plan::ClassPlan;
use crate::record::Recorder;
use crate::results::JSON;
use crate::{policy, terminal};

/// Brings the rows of the first schema into today's form. Their reports lie beside the journal, and
/// nothing is moved, so paths in reports and scripts stay valid.
pub(crate) fn read_version_1(grades: &mut Grades, out: &Path) -> Result<()> {
    let all: Vec<Done> = grades.all().filter(|_| grades.is_version_1).cloned().collect();
    for mut done in all {
        let link = out.join(reports_of(&done.row.id));
        if done.marked.is_empty() {
            done.cause.clone_from(&done.row.reason);
            // The old grader has graded a student who had no submission when this one last looked.
            if !link.is_symlink() {
                for file in ["report.txt", "student.txt"] {
                    let _ = fs::remove_file(link.join(file));
                }
                let _ = fs::remove_dir(&link);
            }
        }
        if link.symlink_metadata().is_err() && out.join(&done.row.reports).is_dir() {
            let linked = fs::create_dir_all(link.parent().unwrap_or(out))
                .and_then(|()| symlink(Path::new("..").join(&done.row.reports), &link));
            linked.map_err(|error| {
                let advice = "copy the class's reports to a file system that has symbolic links";
                Stop::new(
                    WRITE_FAILED,
                    format!("cannot create the link {}: {error}; {advice}", link.display()),
                )
            })?;
        }
        if !done.can_be_rescored() {
            match Report::read(&link.join(JSON)) {
                Ok(report) => done.counts = SuiteCounts::of(&report),
                Err(why) => terminal::warn(&format!(
                    "{} cannot be scored again until its report is restored: {why}",
                    done.row.id
                )),
            }
        }
        grades.insert(done);
    }
    Ok(())
}

/// Gives each member the id under which an earlier version graded the work: the path of its package
/// or of its folder, or the name of a file that no pattern described yet.
pub(crate) fn keep_ids(roster: &mut Roster, recorder: &Recorder, ledger: &Ledger, grades: &Grades) {
    let graded = || grades.all().filter(|done| done.has_work()).map(|done| &done.row.id);
    for at in (0..roster.members.len()).filter(|_| graded().next().is_some()) {
        let member = &roster.members[at];
        if !member.is_author || grades.get(&member.id).is_some() {
            continue;
        }
        let upload = &recorder.inboxes[&member.accounts[0]].upload;
        let works = ledger.present(&member.accounts[..1]).map(HandIn::work);
        let paths = works.filter(|work| work.folder.is_none()).map(|work| Path::new(&work.path));
        let paths = paths.filter(|_| grades.is_version_1 || member.handed_in.platform.is_some());
        let paths = paths.chain(upload.parts.iter().map(|part| part.path.as_path()));
        let mut former: Vec<String> = paths
            .filter_map(|path| path.strip_prefix(&recorder.folder).ok())
            .map(names::of_path)
            .collect();
        if member.handed_in.platform == Some(Platform::Other) {
            let stems =
                former.iter().rev().filter_map(|name| archive::stem(name).map(str::to_owned));
            former.extend(stems.collect::<Vec<_>>());
        }
        // Version 1.0 named a student's only submission after the package's folder.
        let inside: Vec<&String> =
            graded().filter(|id| grades.is_version_1 && names::is_in(id, &member.id)).collect();
        former.extend(inside.first().filter(|_| inside.len() == 1).map(|id| (*id).clone()));
        if let Some(id) = former.iter().find(|id| grades.get(id).is_some_and(Done::has_work)) {
            policy::rename(roster, at, id);
        }
    }
}

/// Whether `grades` has rows that are not converted yet.
pub(crate) fn is_needed(grades: &Grades) -> bool {
    grades.all().any(|done| done.account.is_none())
}

/// All that the conversion of a row needs.
pub(crate) struct Conversion<'a> {
    pub(crate) plan: &'a ClassPlan,
    pub(crate) members: &'a [Member],
    pub(crate) policy: &'a Policy,
    pub(crate) recorder: &'a Recorder,
    pub(crate) books: &'a mut Books,
}

impl Conversion<'_> {
    /// Gives each row of `grades` that lacks it an account in the ledger.
    pub(crate) fn convert(&mut self, grades: &mut Grades) -> Result<()> {
        let places: BTreeMap<&str, usize> =
            self.members.iter().enumerate().map(|(at, member)| (&*member.id, at)).collect();
        let last = self.plan.summary.iter().flat_map(|class| &class.submissions);
        let last: BTreeMap<&str, &Row> = last.map(|row| (&*row.id, row)).collect();
        let rows: Vec<Done> = grades.all().filter(|done| done.account.is_none()).cloned().collect();
        for mut done in rows {
            let id = done.row.id.clone();
            let place = places.get(&*id).or_else(|| places.get(id.split('/').next()?));
            let student = place.map(|at| &self.policy.students[*at]);
            let account =
                student.and_then(|student| student.accounts.first()).unwrap_or(&id).clone();
            let is_current = last.contains_key(&*id) || last.is_empty();
            done.account = Some(if done.has_work() { account.clone() } else { String::new() });
            if done.has_work() && !done.digest.is_empty() && is_current {
                let is_about_files =
                    |topic| matches!(topic, Topic::Upload | Topic::Untested | Topic::Commit);
                let mut asked = last.get(&*id).into_iter().flat_map(|row| &row.questions);
                let is_settled = !asked.any(|question| is_about_files(question.topic));
                let pin = self.hand_in_of(&mut done, &account, student)?;
                self.books.ledger.pins.extend(pin.filter(|_| is_settled).map(|pin| (id, pin)));
            }
            grades.insert(done);
        }
        Ok(())
    }

    /// Finds or adds the hand-in that `done` was the result of. Returns its pin if it still counts.
    fn hand_in_of(
        &mut self,
        done: &mut Done,
        account: &str,
        student: Option<&Student>,
    ) -> Result<Option<Pin>> {
        let ledger = &mut self.books.ledger;
        let fingerprint = student.map(|student| ledger.fingerprint(student)).unwrap_or_default();
        let own = ledger.account_mut(account);
        if own.owners.is_empty() {
            own.owners.push(Owner { id: done.row.id.clone(), listed_as: None });
        }
        let handed_in = done.row.handed_in.clone();
        let is_repaired = !handed_in.repaired.is_empty();
        let commit = handed_in.commit.clone().filter(|_| handed_in.time.is_some());
        let id = |key: &str| HandInId { account: account.to_owned(), key: key.to_owned() };
        let today = ledger.present([account]).find_map(|hand_in| {
            let work = hand_in.works().find(|work| work.digest == done.digest)?;
            Some((id(&hand_in.key()), work.clone()))
        });
        let Some(commit) = commit else {
            if today.is_none() && !is_repaired {
                let upload = former_hand_in(done, Source::default(), self.stated_time(done));
                self.books.ledger.record_former(account, upload);
            }
            let today = today.filter(|_| !is_repaired);
            return Ok(today.map(|(hand_in, work)| Pin { hand_in, work, fingerprint }));
        };
        add_late_floor(ledger, account, &handed_in);
        let history = ledger.history(account);
        let is_in_clone = history.is_some_and(|history| history.position(&commit).is_some());
        let has_news = history.is_some_and(|history| has_newer_commit(history, &self.plan.out));
        if is_in_clone && !is_repaired && today.is_none() && !done.row.id.contains('/') {
            // With several commits to choose from, the digest was a hash of all of them.
            let hand_in = ledger.unread_commit(account, &commit, "", handed_in.branch.clone());
            let reading = self.recorder.read(account, &hand_in, &Assumptions::new(), ledger)?;
            if reading.doubts.is_empty() && reading.which_work.is_none() {
                let digest = &reading.works[0].digest;
                self.books.facts.noted.given = std::mem::take(&mut ledger.statements);
                self.books.facts.renew_digest(&done.row.id, &done.digest, digest);
                ledger.statements = self.books.facts.noted.given.clone();
                done.digest.clone_from(digest);
            }
        }
        // Beside the commit of today's clone, it stands under a folder that no row has.
        let folder = if is_in_clone { "as graded" } else { "" }.to_owned();
        let graded = former_hand_in(
            done,
            Source::Commit { folder, branch: handed_in.branch },
            handed_in.time,
        );
        let pin = Pin { hand_in: id(&graded.key()), work: graded.work().clone(), fingerprint };
        let is_pinned = !has_news && (!is_repaired || today.is_some());
        if is_pinned || !is_in_clone {
            ledger.record_former(account, graded);
        }
        Ok(is_pinned.then_some(pin))
    }

    /// The time that a table had for the work of `done`.
    fn stated_time(&self, done: &Done) -> Option<Timestamp> {
        let statements = self.books.ledger.statements.get(&done.row.id).into_iter().flatten();
        let mut own = statements.filter(|(_, digest)| **digest == done.digest);
        let noted =
            own.find_map(|(statement, _)| statement.strip_prefix("submitted ")?.parse().ok());
        noted.or_else(|| listed_time(&done.row.columns, self.plan))
    }
}

/// The time in the `cells` that a list had for a student.
pub(crate) fn listed_time(cells: &BTreeMap<String, String>, plan: &ClassPlan) -> Option<Timestamp> {
    let due = plan.late.as_ref().map(|late| &late.due);
    let listing = grader_intake::list::listings(&[("", cells)], &plan.calendar, due).ok()?.pop()?;
    Some(listing.submitted?.timestamp())
}

/// The work of `done` as a hand-in that an earlier download had, and of which there is no copy.
fn former_hand_in(done: &Done, source: Source, stated_time: Option<Timestamp>) -> HandIn {
    let work = Work { digest: done.digest.clone(), path: done.row.path.clone(), ..Work::default() };
    let readings = vec![Reading { works: vec![work], ..Reading::default() }];
    HandIn {
        source,
        handed_in: done.row.handed_in.clone(),
        stated_time,
        readings,
        ..HandIn::default()
    }
}

/// Whether `history` has a commit that was made after the class in `out` was last graded.
fn has_newer_commit(history: &History, out: &Path) -> bool {
    let graded = fs::metadata(out.join(journal::FILE)).and_then(|about| about.modified());
    let graded = graded.ok().and_then(|time| Timestamp::try_from(time).ok()).unwrap_or_default();
    history.commits.iter().any(|commit| (graded..Timestamp::now()).contains(&commit.time))
}

/// Records the late commit that was graded and then removed from the history, if `handed_in` says
/// that there was one. Its time stands for the commits that have replaced it.
fn add_late_floor(ledger: &mut Ledger, account: &str, handed_in: &HandedIn) {
    let Some(time) = handed_in.not_before else { return };
    let work = Work { kind: WorkKind::Missing("it was removed".to_owned()), ..Work::default() };
    let removed = HandIn {
        source: Source::Commit { folder: String::new(), branch: None },
        handed_in: HandedIn {
            commit: Some("removed".to_owned()),
            time: Some(time),
            ..HandedIn::default()
        },
        readings: vec![Reading { works: vec![work], ..Reading::default() }],
        ..HandIn::default()
    };
    ledger.account_mut(account).hand_ins.insert(removed.key(), removed.into());
}

/// Keeps the late penalties of rewritten histories when a class without a ledger is taken over.
pub(crate) fn take_over_floors(plan: &ClassPlan, members: &[Member], ledger: &mut Ledger) {
    let is_old = plan.take_over.as_ref().is_some_and(|folder| !folder.join(books::FILE).exists());
    for row in plan.taken_over.iter().filter(|_| is_old).flat_map(|class| &class.submissions) {
        let member = members.iter().find(|member| member.id == row.id);
        let Some(account) = member.and_then(|member| member.accounts.first()) else { continue };
        let history = ledger.history(account);
        let commit = row.handed_in.commit.as_ref().filter(|_| row.handed_in.branch.is_none());
        let is_gone =
            history.zip(commit).is_some_and(|(history, id)| history.position(id).is_none());
        let not_before = row.handed_in.not_before.or(row.handed_in.time.filter(|_| is_gone));
        add_late_floor(ledger, account, &HandedIn { not_before, ..HandedIn::default() });
    }
}

/// Accepts the shared questions of each pinned row that version 1.1 has left without any. That
/// version stored one answer for all rows together.
pub(crate) fn keep_shared_answers(plan: &ClassPlan, decision: &Decision, books: &mut Books) {
    let rows = plan.summary.iter().flat_map(|class| &class.submissions);
    let settled: names::Ids<'_> =
        rows.filter(|row| row.questions.is_empty()).map(|row| &*row.id).collect();
    for grade in decision
        .grades
        .iter()
        .filter(|grade| settled.cover(&grade.row) && !books.answers.is_empty())
    {
        let is_open = |id: &String| !books.ledger.rulings.contains_key(id);
        let shared: Vec<_> = grade
            .doubts
            .iter()
            .filter(|doubt| doubt.for_many.is_some() && is_open(&doubt.id))
            .collect();
        for doubt in
            shared.into_iter().filter(|doubt| matches!(doubt.topic, Topic::Late | Topic::Class))
        {
            books.answers.accept(&doubt.question());
            books.ledger.rulings.insert(doubt.id.clone(), ACCEPT.to_owned());
        }
    }
}

/// The answer to a question of version 1.1 about the lines in `offer`, with the line that it names.
/// That version asked about the files, and about sets of branches, whose ends made the id.
pub(crate) fn former_branch_answer(
    grade: &Grade,
    offer: &BranchOffer,
    policy: &Policy,
    answers: &Answers,
    ledger: &Ledger,
) -> Option<(String, Line)> {
    let is_ruled = answers.decision(&offer.ruling.repository).is_some();
    let given = |id: &str| if is_ruled { answers.typed(id) } else { answers.former(id) };
    let mut accounts = ledger
        .accounts_of(&policy.students[grade.student])
        .filter(|_| !is_ruled || answers.has_typed());
    let (account, history) =
        accounts.find_map(|(_, account)| Some((account, account.history.as_ref()?)))?;
    let head = history.head?;
    let is_merged = history.ancestors(head);
    let mut tips: Vec<usize> =
        history.branches.iter().map(|branch| branch.tip).filter(|tip| !is_merged[*tip]).collect();
    tips.dedup();
    tips.truncate(10);
    let of_set = |set: usize| {
        let ends = tips.iter().enumerate().filter(|(at, _)| set >> at & 1 == 1);
        let ends = ends.map(|(_, tip)| short(&history.commits[*tip].id));
        let first = id_of(&[&*grade.row].into_iter().chain(ends).collect::<Vec<_>>());
        given(&id_of(&[&first, &history.commits[head].id])).or_else(|| given(&first))
    };
    let files =
        account.hand_ins.values().find(|one| one.is_present && one.source == Source::WorkingTree);
    let of_files = files.and_then(|files| given(&id_of(&[&grade.row, &files.work().digest])));
    let given: Vec<&str> = (1..1 << tips.len()).filter_map(of_set).chain(of_files).collect();
    let answer = given.iter().find(|answer| **answer != ACCEPT).or(given.first())?;
    let is_named = |line: &&Line| match line {
        Line::Branch { commit, .. } => short(commit) == *answer,
        line => **line == Line::Files && *answer == "files",
    };
    Some(((*answer).to_owned(), offer.lines.iter().find(is_named).cloned().unwrap_or_default()))
}
