//! The grade of a row in one scenario.

use reports::class::{HandedIn, Question, Status, Topic};
use reports::counts::TestCounts;
use reports::score::Score;

use super::repository::Commits;
use super::scenario::{Candidate, Raised, Read, RowContext, Scenario, Supposition};
use super::selection::Selected;
use super::times::Stated;
use crate::doubt::{ACCEPT, Doubt, Role};
use crate::grade::{Basis, Counted, Need, Rule};
use crate::hand_in::{HandIn, Source, WorkKind};
use crate::history::short;
use crate::ledger::TestResult;
use crate::penalty::{Adjustment, Cost, Deadline, When};
use crate::policy::{Counts, Exception};
use crate::stored_keys;

/// The grade of a row if its doubts turn out in one way.
pub(super) struct Outcome<'a> {
    pub(super) counted: Option<Counted>,
    pub(super) status: Option<Status>,
    pub(super) adjustment: Adjustment,
    pub(super) deadline: Deadline<'a>,
    /// The points that count, if they are known.
    pub(super) points: Option<f64>,
    /// The points if all work without a result passed every test.
    pub(super) at_most: f64,
    /// Whether some work is supposed to exist that cannot be tested.
    pub(super) has_untested: bool,
    pub(super) needs: Vec<Need>,
    pub(super) raised: Vec<Raised>,
    pub(super) basis: Basis,
}

impl Outcome<'_> {
    pub(super) fn digest(&self) -> Option<&str> {
        self.counted.as_ref().map(|counted| counted.work.digest.as_str())
    }

    pub(super) fn has_package(&self) -> bool {
        self.counted.as_ref().is_some_and(|counted| counted.work.is_package())
    }
}

/// Grades `row` with the `supposed` values, and with its ruling or provisional value for each other
/// doubt.
pub(super) fn evaluate<'a>(row: &RowContext<'a>, supposed: &[Supposition]) -> Outcome<'a> {
    let mut scenario = Scenario::new(row, supposed);
    scenario.settle_grace();
    let (selected, mut needs) = match scenario.select_work() {
        Ok(selected) => (selected, Vec::new()),
        Err(needs) => (None, needs),
    };
    let is_read = needs.is_empty();
    let mut counted = selected.as_ref().map(|selected| scenario.describe(selected));
    let mut exception = row.exception.clone();
    let mut tested = Tested { earned: is_read.then_some(0.0), status: None };
    if is_read {
        if let (Some(selected), Some(counted)) = (&selected, &mut counted) {
            tested = scenario.test(selected, counted, &mut needs);
        }
        scenario.doubt_gaps(counted.as_mut());
        scenario.doubt_points_by_hand(counted.as_ref(), &mut exception);
    }
    let package = counted.as_ref().filter(|counted| counted.work.is_package());
    let mut adjustment = match package {
        Some(counted) => Adjustment::new(&scenario.deadline, counted.when, &exception),
        None => Adjustment::without_package(&exception),
    };
    let is_fixed = adjustment.by_hand.is_some() || !adjustment.cost.is_accepted();
    let earned = tested.earned.filter(|_| needs.is_empty()).or(is_fixed.then_some(0.0));
    // Grace days are not spent on work that gets no points for them.
    if earned == Some(0.0) {
        adjustment.cost.grace_days = 0;
    }
    let points = earned.map(|earned| rounded(adjustment.apply(earned).unwrap_or(earned)));
    let full_at = |cost| at_most(row, cost, &exception);
    let pending = if is_read { adjustment.cost } else { Cost::default() };
    let at_most = scenario.untested.map_or(0.0, full_at);
    Outcome {
        at_most: at_most.max(points.unwrap_or_else(|| full_at(pending))),
        has_untested: scenario.untested.is_some(),
        counted,
        status: tested.status,
        adjustment,
        points,
        needs,
        deadline: scenario.deadline,
        raised: scenario.raised,
        basis: scenario.basis,
    }
}

/// The points of work that passes every test at this `cost`.
pub(super) fn at_most(row: &RowContext<'_>, cost: Cost, exception: &Exception) -> f64 {
    let (by_hand, bonus) = (exception.points, exception.bonus);
    let adjustment = Adjustment { cost, by_hand, bonus, ..Adjustment::default() };
    let full = row.policy.full_score;
    rounded(adjustment.apply(full).unwrap_or(full))
}

pub(super) fn rounded(points: f64) -> f64 {
    Score { points, of: 0.0 }.rounded().points
}

/// What the tests gave for the work that counts.
struct Tested {
    earned: Option<f64>,
    status: Option<Status>,
}

impl<'a> Scenario<'_, 'a> {
    /// The accounts of the row's team, unless its group is only a tutorial.
    fn accounts(&mut self) -> &'a [String] {
        let student = self.row.student;
        let Some(group) = student.group.as_ref().filter(|_| self.row.facts.may_have_tutorials)
        else {
            return &student.accounts;
        };
        let text = "The student list puts students into groups, but in most groups the members \
                    submitted different work. Is each group a team that shares one grade? If the \
                    groups are tutorial sections, you can also rename the list's group column.";
        let doubt = Doubt::new(Topic::Class, &[stored_keys::GROUPS_ARE_TEAMS], text)
            .or("alone", "no, grade each student separately", Role::IfDifferent)
            .or_accept("yes, grade one upload for all members of a group");
        &student.accounts
            [..self.choose(doubt).map_or(student.accounts.len(), |_| group.own_accounts)]
    }

    /// The hand-in that counts; none if nothing was handed in.
    fn select_work(&mut self) -> Result<Option<Selected<'a>>, Vec<Need>> {
        let row = self.row;
        let pinned = self.pinned();
        let accounts = if pinned.is_some() { &row.student.accounts } else { self.accounts() };
        let mut newest: Vec<_> =
            accounts.iter().filter_map(|name| row.newest_upload(name)).collect();
        newest.sort_by_key(Candidate::order);
        let stated_about = |account: &str| {
            Stated::about(row, account, newest.last().is_some_and(|last| last.account == account))
        };
        if let Some(last) = newest.last() {
            self.settle_due(last, stated_about(last.account));
        }
        let timed = |scenario: &mut Self, mut upload: Candidate<'a>| {
            let is_newest = newest.iter().any(|one| std::ptr::eq(one.hand_in, upload.hand_in));
            let stated = if is_newest { stated_about(upload.account) } else { Stated::default() };
            scenario.settle_time(&mut upload, stated);
            upload
        };
        if let Some(pinned) = pinned {
            return Ok(Some(Selected {
                candidate: timed(self, pinned.candidate.clone()),
                ..pinned
            }));
        }
        let mut uploads = Vec::new();
        let mut commits = Commits::default();
        for account in accounts {
            for upload in row.hand_ins(account, |source| matches!(source, Source::Upload { .. })) {
                uploads.push(timed(self, upload));
            }
            let stated = stated_about(account);
            let is_timed = self.deadline.late.is_some() && stated.time().is_none();
            let mut own = self.commits_of(account, is_timed)?;
            // The stated time is that of the whole clone, whichever branch counts.
            let trees = row.hand_ins(account, |source| *source == Source::WorkingTree);
            if let Some(files) = trees.max_by_key(Candidate::order).filter(|_| !is_timed) {
                let Candidate { when, is_excepted, .. } = timed(self, files);
                own.candidates
                    .iter_mut()
                    .for_each(|one| (one.when, one.is_excepted) = (when, is_excepted));
                own.sightings.clear();
            }
            commits.append(own);
        }
        let by_default = if commits.candidates.is_empty() { Counts::Latest } else { Counts::Best };
        let counts = row.policy.counts.unwrap_or(by_default);
        let mut candidates = [&uploads[..], &commits.candidates].concat();
        match counts {
            Counts::Latest => self.sort_latest_first(&mut candidates),
            Counts::Best => candidates.sort_by_key(|one| std::cmp::Reverse(one.order())),
        }
        let sightings = [&candidates[..], &commits.sightings].concat();
        self.take_earliest_times(&mut candidates, &sightings);
        let Some(mut selected) = self.select(candidates.clone(), counts)? else { return Ok(None) };
        if commits.candidates.is_empty() {
            selected.notes.extend(self.note_on_attempts(&candidates, &selected.candidate, counts));
        }
        selected.notes.splice(0..0, commits.notes);
        if selected.rival.is_none() {
            self.apply_repair(&mut selected, accounts)?;
        }
        Ok(Some(selected))
    }

    /// The work that another version of the grader chose, as long as nothing new has come.
    fn pinned(&self) -> Option<Selected<'a>> {
        let RowContext { ledger, policy, student, .. } = *self.row;
        let pin = ledger.pins.get(&self.row.id).filter(|_| !policy.takes_runs)?;
        let mut hand_ins = self.row.hand_ins(&pin.hand_in.account, |_| true);
        let candidate = hand_ins.find(|one| one.key == pin.hand_in.key)?;
        let read = Read { reading: &candidate.hand_in.readings[0], work: &pin.work };
        (pin.fingerprint == ledger.fingerprint(student))
            .then(|| Selected::new(candidate, read, Rule::Pinned))
    }

    fn describe(&self, selected: &Selected<'a>) -> Counted {
        let Selected { candidate, read, rule, .. } = selected;
        let mut handed_in: HandedIn = candidate.hand_in.handed_in.clone();
        let commit = handed_in.commit.as_deref().map(|commit| format!("commit {}", short(commit)));
        let is_repair = !handed_in.repaired.is_empty();
        let of_reading = read.reading.notes.iter().filter(|_| !is_repair);
        let of_platform = std::mem::take(&mut handed_in.notes);
        let (first, last) = match commit {
            Some(commit) => (vec![commit], &selected.notes[..]),
            None if is_repair => (Vec::new(), &selected.notes[..]),
            None => (selected.notes.clone(), &[][..]),
        };
        let notes = of_platform.into_iter().chain(first).chain(of_reading.chain(last).cloned());
        for note in notes {
            if !handed_in.notes.contains(&note) {
                handed_in.notes.push(note);
            }
        }
        if read.work.kind == WorkKind::Starter {
            handed_in.notes.push("the submission is the unchanged starter code".to_owned());
        }
        if handed_in.commit.is_some() {
            handed_in.time = candidate.time().or(handed_in.time);
        }
        let history = self.row.ledger.history(candidate.account);
        if let Some(history) = history.filter(|_| candidate.hand_in.source == Source::WorkingTree) {
            handed_in.commit = history.head.map(|head| history.commits[head].id.clone());
        }
        Counted {
            hand_in: candidate.id(),
            assumptions: read.reading.assumptions.clone(),
            work: read.work.clone(),
            when: candidate.when,
            handed_in,
            rule: *rule,
            why_gone: None,
            overrules_real_clock: false,
        }
    }

    /// The points that the tests give for `selected`. Adds the runs that this takes to `needs`.
    fn test(
        &mut self,
        selected: &Selected<'a>,
        counted: &mut Counted,
        needs: &mut Vec<Need>,
    ) -> Tested {
        let RowContext { ledger, policy, student, .. } = *self.row;
        let run = |candidate: &Candidate<'_>, read: Read<'_>| Need::Run {
            hand_in: candidate.id(),
            assumptions: read.reading.assumptions.clone(),
            digest: read.work.digest.clone(),
        };
        needs.extend(selected.rival.iter().map(|(rival, read)| run(rival, *read)));
        if counted.work.why_missing().is_some() {
            return Tested { earned: Some(0.0), status: Some(Status::NoSubmission) };
        }
        let Some((_, result)) = ledger.result(student, &counted.work.digest) else {
            needs.push(run(&selected.candidate, selected.read));
            return Tested { earned: None, status: None };
        };
        counted.overrules_real_clock = self.doubt_result(result, counted);
        let mut counts = std::borrow::Cow::Borrowed(&result.counts);
        if counted.overrules_real_clock {
            let tests = counts.to_mut().iter_mut().flat_map(|suite| &mut suite.tests);
            tests.for_each(TestCounts::overrule_real_clock);
        }
        let earned = policy.scheme.score(&counts).rounded().points;
        Tested { earned: Some(earned), status: Some(result.status) }
    }

    /// Raises the doubts of the runs. Returns whether disputed tests count as failed.
    fn doubt_result(&mut self, result: &TestResult, counted: &Counted) -> bool {
        let mut overrules_real_clock = false;
        for Question { id, topic, text, answers, .. } in &result.questions {
            let mut doubt = Doubt { id: id.clone(), ..Doubt::new(*topic, &[id], text) };
            for answer in answers {
                let role =
                    if answer.choice == ACCEPT { Role::Provisional } else { Role::IfDifferent };
                doubt = doubt.or(&answer.choice, &answer.meaning, role);
            }
            if *topic == Topic::Disputed {
                let key = result.dispute_key.as_ref().unwrap_or(text);
                let doubt = doubt.formerly(&[&self.row.student.id, &counted.work.digest, key]);
                match self.choose(doubt.or_else(Role::IfBetter)) {
                    // A run on the real clock that did not take place might have passed.
                    Some(choice) if choice == answers.len() => self.suppose_untested(counted.when),
                    choice => overrules_real_clock |= choice.is_some(),
                }
            } else {
                self.doubt_completeness(doubt.or_else(Role::IfBetter), counted.when);
            }
        }
        overrules_real_clock
    }

    /// Raises the doubts about a row that has no package in today's download.
    fn doubt_gaps(&mut self, counted: Option<&mut Counted>) {
        let RowContext { ledger, policy, student, .. } = *self.row;
        let today = student.accounts.iter().filter_map(|account| self.row.newest_upload(account));
        let today = today.min_by_key(|one| one.hand_in.work().why_missing().is_some());
        let content = today.as_ref().map_or("", Candidate::digest);
        let Some(counted) = counted.filter(|counted| counted.work.is_package()) else {
            self.doubt_absence(content);
            if let Some(Score { points, of }) =
                student.earlier_score.filter(|_| !policy.accepts_missing)
            {
                let text = format!(
                    "The student had {points} of {of} points in the earlier grading, but now has \
                     no submission. Should the student get 0 points? If not, download the uploads \
                     again, or set `points` in the `--exceptions` file."
                );
                let doubt = Doubt::new(
                    Topic::Class,
                    &[&self.row.id, stored_keys::TAKEN_OVER, content],
                    &text,
                );
                let doubt = doubt.or_else(Role::IfBetter).or_accept("yes, give 0 points");
                self.doubt_completeness(doubt, When::DaysLate(0));
            }
            return;
        };
        let why = match today.as_ref().map(|one| one.hand_in.work().why_missing()) {
            Some(None) => return,
            Some(Some(why)) => why,
            None if student.is_listed => "the download contains no upload from the student",
            None => "the student's folder is missing from the download",
        };
        let hand_in = ledger.hand_in(&counted.hand_in);
        if hand_in.is_some_and(|hand_in| hand_in.is_present) && today.is_some() {
            return;
        }
        counted.why_gone = Some(why.to_owned());
        // A later upload without code is no gap in the download.
        if !content.is_empty() || (!student.is_listed && today.is_none()) {
            return;
        }
        let text = |work: &str, more: &str| {
            format!(
                "The download no longer contains {work}.{more} Should the points from the earlier \
                 download be kept? If not, download the uploads again, or add `--accept-missing` \
                 to give 0 points."
            )
        };
        let had = student
            .earlier_score
            .map(|had| format!(" The student had {} of {} points.", had.points, had.of));
        let fact = format!("{} {} {content}", self.row.id, counted.work.digest);
        let due = self.deadline.late.map(|late| late.due.timestamp().to_string());
        let own = text("the student's submission", &had.unwrap_or_default());
        let doubt = Doubt::new(Topic::Class, &[&fact, &due.unwrap_or_default()], &own)
            .or_else(Role::IfDifferent)
            .or_else(Role::IfBetter)
            .or_accept("yes, keep the points from the earlier download")
            .shared_as(&["upload-gone"], &text("the submissions of {} students", ""));
        match self.choose(doubt) {
            Some(0) => counted.when = When::Never,
            // A new download may have later work.
            Some(_) => self.suppose_untested(When::DaysLate(0)),
            None => {}
        }
    }

    /// Raises a doubt if the `exception` has set points for other work than counts now.
    fn doubt_points_by_hand(&mut self, counted: Option<&Counted>, exception: &mut Exception) {
        let Some(points) = exception.points else { return };
        let row = self.row;
        let digest = counted
            .and_then(|counted| row.ledger.hand_in(&counted.hand_in))
            .map_or("", HandIn::subject);
        let statement = stored_keys::manual_points(points);
        if self.subject_of(statement.clone(), digest) == digest {
            return;
        }
        let text = format!(
            "The `--exceptions` file sets the student's grade to {points} points, but the \
             submission has changed since you set that grade. Should the grade also apply to the \
             new submission? If not, change `points` in that file."
        );
        let doubt = Doubt::new(Topic::Exception, &[&row.id, &statement, digest], &text);
        let doubt = doubt
            .or_else(Role::IfDifferent)
            .or_accept("yes, keep the manual grade for the new submission");
        if self.choose(doubt).is_some() {
            exception.points = None;
        }
    }
}
