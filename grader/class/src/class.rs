//! A class that is read, and the decision about it.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use grader_intake::names;
use grader_intake::roster::{Roster, RosterReader};
use grader_ledger::decide::{Decision, decide};
use grader_ledger::grade::Need;
use grader_ledger::hand_in::{HandIn, Source};
use grader_ledger::ledger::Ledger;
use grader_ledger::policy::Policy;

use crate::books::Books;
use crate::exit::Result;
use crate::intake::digests::Digests;
use crate::intake::finder::Finder;
use crate::intake::starter::Starters;
use crate::journal::{Done, Grades};
use crate::plan::ClassPlan;
use crate::record::Recorder;
use crate::repairs::Repairs;
use crate::upgrade::{self, Conversion};
use crate::{checks, export, policy, rulings, terminal};

/// A class whose download is recorded in its ledger.
pub struct ReadClass {
    pub plan: ClassPlan,
    pub(crate) books: Books,
    pub(crate) recorder: Recorder,
    pub(crate) roster: Roster,
    /// The names of the students who are no longer on the list.
    pub(crate) leavers: Vec<String>,
}

/// The facts about the tests that a decision needs.
#[derive(Clone, Copy)]
pub(crate) struct Tests {
    pub(crate) full_score: f64,
    /// Whether further work can be run in this class.
    pub(crate) can_run: bool,
}

/// A class with its policy, and the latest decision about it.
pub(crate) struct DecidedClass {
    /// Shared with the threads that run work.
    pub(crate) plan: Arc<ClassPlan>,
    pub(crate) books: Books,
    pub(crate) recorder: Recorder,
    pub(crate) roster: Roster,
    pub(crate) policy: Policy,
    pub(crate) decision: Decision,
    pub(crate) repairs: Repairs,
}

impl ReadClass {
    /// Reads the download of `plan`. With `keeps_edits`, it first looks for edits in all folders
    /// that it has unpacked before; without, only in those that it has to fill again.
    pub(crate) fn read(plan: ClassPlan, keeps_edits: bool) -> Result<Self> {
        let mut books = Books::open(&plan)?;
        let starters = Starters::new(plan.starter.as_deref())?;
        let finder =
            Finder { lab: plan.lab.clone(), starters, digests: Digests::new(&books.facts) };
        let mut recorder = Recorder::new(finder, &plan.out);
        if keeps_edits {
            recorder.workspace.set_edits_aside()?;
        }
        let reader = RosterReader {
            path: &plan.download,
            out: &recorder.out,
            own: &plan.own_files,
            finder: &recorder.finder,
            workspace: &recorder.workspace,
            pattern: plan.pattern.as_ref(),
            calendar: &plan.calendar,
            answers: &books.answers,
        };
        let mut roster = reader.read(plan.list.as_ref())?;
        recorder.inboxes = std::mem::take(&mut roster.inboxes);
        recorder.folder.clone_from(&roster.download.folder);
        recorder.has_deadline = plan.late.is_some();
        recorder.branch.clone_from(&plan.branch);
        recorder.record_download(&mut books.ledger)?;
        if !plan.accept_missing {
            checks::roster(&roster, &books.ledger, &plan)?;
        }
        let leavers = books.facts.drop_leavers(&mut roster, plan.summary.as_ref(), &books.answers);
        Ok(Self { plan, books, recorder, roster, leavers })
    }

    /// Whether any work is a package in Rust.
    pub fn has_rust(&self) -> bool {
        self.recorder.has_rust.load(Ordering::Relaxed)
    }

    /// Whether any work is a set of servers in another language.
    pub fn has_servers(&self) -> bool {
        self.recorder.has_servers.load(Ordering::Relaxed)
    }

    /// Adds the `grades` so far, the tables, the repairs and the answers of this call to the
    /// ledger, decides, and stores the books.
    pub(crate) fn decide(self, grades: &mut Grades, tests: Tests) -> Result<DecidedClass> {
        let Self { plan, mut books, recorder, mut roster, .. } = self;
        // The uploads are recorded, and a large class needs their memory.
        let uploads = std::mem::take(&mut roster.download.uploads).into_iter();
        let names = uploads.map(|upload| names::of_path(&upload.name));
        let in_download: BTreeSet<String> = names.chain(recorder.inboxes.keys().cloned()).collect();
        upgrade::read_version_1(grades, &recorder.out)?;
        upgrade::keep_ids(&mut roster, &recorder, &books.ledger, grades);
        if !plan.accept_missing {
            checks::graded(&roster.members, &books.ledger, grades, &recorder.out, &plan)?;
        }
        upgrade::take_over_floors(&plan, &roster.members, &mut books.ledger);
        let mut repairs = Repairs::open(&plan)?;
        let mut settle = |roster: &mut Roster, books: &mut Books, grades: &Grades| -> Result<_> {
            policy::join_accounts(roster, &in_download, &mut books.ledger, grades, &plan);
            if plan.accept_missing {
                policy::withdraw_missing(&roster.members, &mut books.ledger);
            }
            let policy = policy::new(&plan, &roster.members, books, grades)?;
            let policy =
                Policy { full_score: tests.full_score, takes_runs: tests.can_run, ..policy };
            grades.results().for_each(|done| record_result(&mut books.ledger, done));
            repairs.record(&roster.members, &recorder, &plan, &mut books.ledger)?;
            let decision = settle(&policy, books, &recorder)?;
            Ok((policy, decision))
        };
        let (mut policy, mut decision) = settle(&mut roster, &mut books, grades)?;
        if upgrade::is_needed(grades) {
            let members = &roster.members;
            Conversion {
                plan: &plan,
                members,
                policy: &policy,
                recorder: &recorder,
                books: &mut books,
            }
            .convert(grades)?;
            (policy, decision) = settle(&mut roster, &mut books, grades)?;
            if recorder.finder.digests.left_at.is_some() {
                upgrade::keep_shared_answers(&plan, &decision, &mut books);
                (policy, decision) = settle(&mut roster, &mut books, grades)?;
            }
        }
        let mut class = DecidedClass {
            plan: Arc::new(plan),
            books,
            recorder,
            roster,
            policy,
            decision,
            repairs,
        };
        class.begin_repairs(grades)?;
        checks::times(&class.decision, &class.policy, grades, &class.plan)?;
        class.keep_answers()?;
        class.keep()?;
        Ok(class)
    }
}

impl DecidedClass {
    /// Decides again, now that the ledger has grown.
    pub(crate) fn decide_again(&mut self) -> Result<()> {
        self.decision = settle(&self.policy, &mut self.books, &self.recorder)?;
        Ok(())
    }

    /// Makes repairs of the folders that the instructor has made or edited.
    fn begin_repairs(&mut self, grades: &Grades) -> Result<()> {
        let Self { plan, books, recorder, roster, decision, repairs, .. } = self;
        let rows = crate::repairs::Rows {
            members: &roster.members,
            decision,
            ledger: &books.ledger,
            recorder,
            grades,
        };
        if repairs.begin_unasked(&rows)? {
            repairs.record(&roster.members, recorder, plan, &mut books.ledger)?;
            self.decide_again()?;
        }
        Ok(())
    }

    /// Stores the answers of this call, and refuses any whose question was not asked.
    fn keep_answers(&mut self) -> Result<()> {
        let Books { answers, facts, .. } = &mut self.books;
        export::ask_again(&self.plan, facts, answers);
        let shown = self.plan.summary.iter().flat_map(|class| &class.submissions);
        for answer in answers.drop_lapsed(shown.flat_map(|row| &row.questions)) {
            terminal::warn(&format!(
                "--answer {answer} is not used: another answer or a new upload has removed \
                 its question"
            ));
        }
        answers.note_shared(self.decision.shared.clone());
        Ok(answers.keep(&self.plan.out)?)
    }

    /// Stores the books, with the facts on which the latest decision rests.
    pub(crate) fn keep(&mut self) -> Result<()> {
        let Books { ledger, facts, .. } = &mut self.books;
        facts.noted.uploads.clear();
        for grade in &self.decision.grades {
            let student = &self.policy.students[grade.student];
            ledger.record_basis(student, grade);
            // By these digests, an export notices the download of another assignment.
            let counted =
                grade.counted.as_ref().and_then(|counted| ledger.hand_in(&counted.hand_in));
            let digest = counted.map_or("", HandIn::subject);
            let is_upload = |one: &HandIn| {
                one.subject() == digest && !matches!(one.source, Source::Repair { .. })
            };
            if !digest.is_empty() && ledger.present(&student.accounts).any(is_upload) {
                facts.noted.uploads.insert(grade.row.clone(), digest.to_owned());
            }
        }
        facts.note_former_digests(self.recorder.finder.digests.kept());
        self.repairs.keep(ledger)?;
        self.books.keep(&self.plan.out)
    }
}

/// Adds the result in `done` to `ledger`, unless it may be the machine's fault.
pub(crate) fn record_result(ledger: &mut Ledger, done: &Done) {
    if let Some(account) = done.account.as_ref().filter(|_| !done.is_doubtful()) {
        ledger.account_mut(account).results.insert(done.digest.clone(), done.result());
    }
}

/// Decides until the decision needs no further reading, and every answer is a ruling.
fn settle(policy: &Policy, books: &mut Books, recorder: &Recorder) -> Result<Decision> {
    loop {
        let decision = decide(&books.ledger, policy);
        let needs = decision.grades.iter().flat_map(|grade| &grade.needs);
        let unread: BTreeSet<&Need> =
            needs.filter(|need| !matches!(need, Need::Run { .. })).collect();
        if !unread.is_empty() {
            recorder.supply(&unread, &mut books.ledger)?;
        } else if !rulings::record(&decision, policy, &books.answers, &mut books.ledger) {
            return Ok(decision);
        }
    }
}
