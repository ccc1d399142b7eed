//! Reads the downloaded submissions of a class, and computes the grades from the ledger (the stored
//! record of the class's uploads and results).

use std::cell::OnceCell;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use class_import_export::names;
use class_import_export::roster::{Roster, RosterReader};
use class_ledger::decide::{Decision, decide};
use class_ledger::doubt::Doubt;
use class_ledger::grade::Need;
use class_ledger::ledger::Ledger;
use class_ledger::policy::Policy;
use jiff::Timestamp;
use protocol::harmless;

use crate::copied_exceptions::{self, CopiedExceptions};
use crate::exit::Result;
use crate::intake::finder::Finder;
use crate::intake::starter::Starters;
use crate::journal::{JournalEntry, RecordedGrades};
use crate::plan::ClassPlan;
use crate::record::Recorder;
use crate::repairs::Repairs;
use crate::state::ClassState;
use crate::{
    answers, canvas_files, checks, export, files, old_classes, other_folders, policy, rulings,
    terminal,
};

/// A class whose downloaded submissions have been read and recorded in the ledger (the stored
/// record of all submissions).
pub struct LoadedClass {
    pub plan: ClassPlan,
    pub(crate) state: ClassState,
    pub(crate) recorder: Recorder,
    pub(crate) roster: Roster,
    /// Names of the students who have been removed from the student list.
    pub(crate) leavers: Vec<String>,
}

/// Information about the tests that is needed to compute the grades.
#[derive(Clone, Copy)]
pub(crate) struct TestInfo<'a> {
    pub(crate) full_score: f64,
    /// The IDs of the selected suites. Empty if the tests have not been built.
    pub(crate) suites: &'a [String],
    /// Whether more submissions can be tested. This is false if another version of the grader
    /// graded the class.
    pub(crate) can_run: bool,
}

/// A loaded class with its grading rules (`Policy`) and its most recently computed grades
/// (`Decision`).
pub(crate) struct DecidedClass {
    /// The resolved flags and settings, which are shared with the threads that test submissions.
    pub(crate) plan: Arc<ClassPlan>,
    pub(crate) state: ClassState,
    pub(crate) recorder: Recorder,
    pub(crate) roster: Roster,
    pub(crate) policy: Policy,
    pub(crate) decision: Decision,
    pub(crate) repairs: Repairs,
    copied: Option<CopiedExceptions>,
}

impl LoadedClass {
    /// Reads the download that `plan` specifies, and records it in the ledger.
    ///
    /// If `check_all_edits` is true, first checks all previously unpacked folders for manual edits.
    /// Otherwise, checks only the folders that must be unpacked again.
    pub(crate) fn load(mut plan: ClassPlan, check_all_edits: bool) -> Result<Self> {
        canvas_files::read(&mut plan)?;
        let mut state = ClassState::open(&plan)?;
        canvas_files::keep_teams(&mut plan, &mut state);
        rulings::apply_to_downloads(&plan, &mut state.ledger)?;
        let finder = Finder::new(plan.lab.clone(), Starters::new(plan.starter.as_deref())?);
        let mut recorder = Recorder::new(finder, &state.facts, &plan.out_folder);
        if check_all_edits {
            recorder.workspace.set_edits_aside()?;
        }
        let reader = RosterReader {
            path: &plan.download,
            out_folder: &recorder.out_folder,
            course_paths: &plan.course_files,
            finder: &recorder.finder,
            workspace: &recorder.workspace,
            pattern: plan.pattern.as_ref(),
            calendar: &plan.calendar,
            answers: &state.answers,
        };
        let mut roster = reader.read(plan.list.as_ref())?;
        canvas_files::check_for_forgotten_teams(&plan, &state, &mut roster.members);
        recorder.inboxes = std::mem::take(&mut roster.inboxes);
        recorder.folder.clone_from(&roster.download.folder);
        recorder.has_deadline = plan.late.is_some();
        recorder.branch.clone_from(&plan.branch);
        recorder.record_download(&mut state.ledger)?;
        if let Some(stop) = rulings::refuse_ignored_download(&plan, &state.ledger) {
            if !plan.rulings.is_empty() {
                state.save(&plan.out_folder)?;
            }
            return Err(stop);
        }
        if !plan.accept_missing {
            checks::check_roster(&roster, &state.ledger, &plan)?;
        }
        let ClassState { facts, answers, ledger, .. } = &mut state;
        let leavers = facts.drop_leavers(&mut roster, plan.summary.as_ref(), answers, ledger);
        Ok(Self { plan, state, recorder, roster, leavers })
    }

    /// Returns whether any submission is a Rust package.
    pub fn has_rust(&self) -> bool {
        self.recorder.has_rust.load(Ordering::Relaxed)
    }

    /// Returns whether any submission is a server program that speaks the JSON lines protocol.
    pub fn has_servers(&self) -> bool {
        self.recorder.has_servers.load(Ordering::Relaxed)
    }

    /// Adds these inputs to the ledger: the test results in `grades`, the student list, the
    /// exceptions table, the repairs (submissions edited by the instructor) and the instructor's
    /// new answers. Then computes the grades and saves the state of the class.
    pub(crate) fn decide(
        mut self,
        grades: &mut RecordedGrades,
        tests: TestInfo<'_>,
    ) -> Result<DecidedClass> {
        let in_download = self.take_account_names();
        old_classes::convert_journal(&mut self, grades)?;
        self.check_graded_are_present(grades)?;
        let repairs = Repairs::open(&self.plan)?;
        let download_doubt = OnceCell::new();
        let mut decider =
            Decider { class: self, in_download, repairs, copied: None, tests, download_doubt };
        old_classes::convert_rows(&mut decider, grades)?;
        let mut class = decider.decide(grades)?;
        if rulings::apply_to_hand_ins(&mut class)? {
            class.decide_again()?;
        }
        if !class.plan.is_preview {
            class.begin_repairs(grades)?;
        }
        class.check_and_save(grades)?;
        Ok(class)
    }

    /// Returns the names of the accounts in the current download. Frees the uploads, because they
    /// are already in the ledger and use much memory in a large class.
    fn take_account_names(&mut self) -> BTreeSet<String> {
        let uploads = std::mem::take(&mut self.roster.download.uploads).into_iter();
        let names = uploads.map(|upload| names::from_path(&upload.name));
        names.chain(self.recorder.inboxes.keys().cloned()).collect()
    }

    /// Fails if too many of the submissions in `grades` are missing from the current download.
    fn check_graded_are_present(&self, grades: &RecordedGrades) -> Result<()> {
        let Self { plan, state, recorder, roster, .. } = self;
        if plan.accept_missing {
            return Ok(());
        }
        let out = &recorder.out_folder;
        checks::check_graded_are_present(&roster.members, &state.ledger, grades, out, plan)
    }
}

/// Computes the first grades of an invocation.
pub(crate) struct Decider<'a> {
    pub(crate) class: LoadedClass,
    /// The names of the accounts in the current download.
    in_download: BTreeSet<String>,
    repairs: Repairs,
    copied: Option<CopiedExceptions>,
    tests: TestInfo<'a>,
    /// The question whether the download belongs to another lab. It is determined only once, even
    /// if the grades are computed several times.
    download_doubt: OnceCell<Option<Doubt>>,
}

impl Decider<'_> {
    /// Computes the grades, and returns the class with these grades.
    fn decide(mut self, grades: &RecordedGrades) -> Result<DecidedClass> {
        let (policy, decision) = self.update_and_decide(grades)?;
        let Self {
            class: LoadedClass { plan, state, recorder, roster, .. }, repairs, copied, ..
        } = self;
        let plan = Arc::new(plan);
        Ok(DecidedClass { plan, state, recorder, roster, policy, decision, repairs, copied })
    }

    /// Adds the owners of the accounts, the download, the test results and the repairs to the
    /// ledger. Returns the grading rules and the grades.
    pub(crate) fn update_and_decide(
        &mut self,
        grades: &RecordedGrades,
    ) -> Result<(Policy, Decision)> {
        let LoadedClass { plan, state, recorder, roster, .. } = &mut self.class;
        let TestInfo { full_score, suites, can_run } = self.tests;
        policy::assign_accounts(roster, &self.in_download, &mut state.ledger, grades, plan);
        let teams: Vec<_> = roster.members.iter().map(|member| &member.accounts[..]).collect();
        let download = files::absolute(&plan.download);
        let file_name = harmless::line(&download.file_name().unwrap_or_default().to_string_lossy());
        state.ledger.add_download(&file_name, Timestamp::now(), &teams);
        if plan.accept_missing {
            policy::withdraw_missing(&roster.members, &mut state.ledger);
        }
        let members = &mut roster.members;
        for (account, name) in self.repairs.record(members, recorder, plan, &mut state.ledger)? {
            let doubt = self.repairs.unedited_doubt(&name);
            let is_open = state.answers.answer_to(&doubt, Some(&doubt.id)).is_none();
            for member in members.iter_mut().filter(|member| member.accounts.contains(&account)) {
                member.questions.retain(|question| question.id != doubt.id);
                member.questions.extend(is_open.then(|| doubt.question()));
            }
        }
        let mut policy = policy::build(plan, members, state, grades)?;
        self.copied = copied_exceptions::remove_unconfirmed(&mut policy, members, plan, state);
        let download_doubt =
            self.download_doubt.get_or_init(|| other_folders::check(plan, state, suites)).clone();
        let policy = Policy { full_score, takes_runs: can_run, download_doubt, ..policy };
        grades.results().for_each(|entry| record_result(&mut state.ledger, entry));
        if !can_run {
            state.ledger.keep_tested_uploads();
        }
        let decision = decide_until_stable(&policy, self.copied.as_ref(), state, recorder)?;
        Ok((policy, decision))
    }
}

impl DecidedClass {
    /// Recomputes the grades after the ledger has changed.
    pub(crate) fn decide_again(&mut self) -> Result<()> {
        let Self { policy, copied, state, recorder, .. } = self;
        self.decision = decide_until_stable(policy, copied.as_ref(), state, recorder)?;
        Ok(())
    }

    /// Registers each folder that the instructor has created or edited by hand as a repair (a
    /// corrected version of an upload). Recomputes the grades if there is a new repair.
    fn begin_repairs(&mut self, grades: &RecordedGrades) -> Result<()> {
        let Self { plan, state, recorder, roster, decision, repairs, .. } = self;
        let repair_context = crate::repairs::RepairContext {
            members: &roster.members,
            decision,
            ledger: &state.ledger,
            recorder,
            grades,
        };
        if repairs.begin_from_manual_edits(&repair_context)? {
            repairs.record(&roster.members, recorder, plan, &mut state.ledger)?;
            self.decide_again()?;
        }
        Ok(())
    }

    /// Rejects likely mistakes in the late rules and the answers. Then saves the class.
    fn check_and_save(&mut self, grades: &RecordedGrades) -> Result<()> {
        let Self { state, policy, decision, .. } = &*self;
        checks::check_late_rules(decision, policy, &state.ledger, grades)?;
        self.save_answers()?;
        self.save()?;
        if !self.plan.is_preview {
            self.plan.canvas_files.store(&self.plan.out_folder)?;
            self.plan.input_paths.save(&self.plan.out_folder)?;
        }
        Ok(())
    }

    /// Saves the answers that were passed with `--answer`. Fails if an answer is invalid, for
    /// example because it refers to an unknown question.
    fn save_answers(&mut self) -> Result<()> {
        let ClassState { answers, facts, .. } = &mut self.state;
        export::repeat_export_questions(&self.plan, facts, answers);
        let previous_rows = self.plan.summary.iter().flat_map(|class| &class.submissions);
        for answer in answers.drop_lapsed(previous_rows.flat_map(|row| &row.questions)) {
            terminal::warn(&format!(
                "`--answer {answer}` is ignored, because its question no longer applies after \
                 another answer or a new upload"
            ));
        }
        answers::warn_about_default_choices(answers);
        answers.record_combined(self.decision.shared.clone());
        Ok(answers.save(&self.plan.out_folder)?)
    }

    /// Saves the state of the class, including the facts that the latest grades are based on.
    /// A preview (`--no-run`) saves nothing that could affect a grade.
    pub(crate) fn save(&mut self) -> Result<()> {
        let ClassState { ledger, facts, .. } = &mut self.state;
        if self.plan.is_preview {
            return self.recorder.old_digests.mark_new_class(facts);
        }
        for grade in &self.decision.grades {
            ledger.record_basis(&self.policy.students[grade.student], grade);
        }
        if policy::is_roster_trusted(self.policy.groups_doubt.as_ref(), ledger) {
            ledger.confirm_groups(&self.policy.students, &self.decision.grades);
        }
        self.recorder.old_digests.add_to(facts);
        self.repairs.save(ledger)?;
        old_classes::convert_and_save(&self.recorder.copies, &mut self.state, &self.plan.out_folder)
    }
}

/// Adds the test result in `entry` to `ledger`. Skips a result of 0 points, such as a failed build,
/// if the grader has not yet ruled out a fault of the grading machine as the cause.
pub(crate) fn record_result(ledger: &mut Ledger, entry: &JournalEntry) {
    if let Some(account) = entry.account.as_ref().filter(|_| !entry.is_unverified_zero()) {
        ledger.account_mut(account).results.insert(entry.digest.clone(), entry.to_test_result());
    }
}

/// Computes the grades in a loop. Each round reads the commits and upload versions that the grades
/// still need, or applies the instructor's answers. The loop ends when nothing is left to read or
/// to apply.
fn decide_until_stable(
    policy: &Policy,
    copied: Option<&CopiedExceptions>,
    state: &mut ClassState,
    recorder: &Recorder,
) -> Result<Decision> {
    loop {
        let mut decision = decide(&state.ledger, policy);
        let needs = decision.grades.iter().flat_map(|grade| &grade.needs);
        let unread_needs: BTreeSet<&Need> =
            needs.filter(|need| !matches!(need, Need::Run { .. })).collect();
        if !unread_needs.is_empty() {
            recorder.record_needed(&unread_needs, &mut state.ledger)?;
        } else if !answers::record_answers(&decision, policy, &state.answers, &mut state.ledger) {
            if let Some(copied) = copied {
                copied.ask(&mut decision, &state.ledger, policy);
            }
            return Ok(decision);
        }
    }
}
