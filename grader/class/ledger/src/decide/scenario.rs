//! One value for each doubt of a row.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use reports::class::Topic;

use crate::doubt::{Doubt, Role};
use crate::grade::{Basis, Need};
use crate::hand_in::{Assumptions, HandIn, HandInId, Reading, Source, Work};
use crate::ledger::{Account, Ledger};
use crate::penalty::{Cost, Deadline, When};
use crate::policy::{Exception, Policy, Student};

/// Facts about a whole class, which say what is usual in it.
#[derive(Clone, Debug, Default)]
pub(super) struct ClassFacts {
    /// Whether most work has a time. Where little has, the course lists only those who were late.
    pub(super) has_times: bool,
    /// Whether the members of most groups have handed in different work, as in tutorials.
    pub(super) may_have_tutorials: bool,
    /// The addresses of those who made commits in most repositories, such as the starter's author.
    pub(super) common_authors: BTreeSet<String>,
}

impl ClassFacts {
    pub(super) fn new(ledger: &Ledger, policy: &Policy) -> Self {
        let mut with_work = 0;
        let mut with_time = 0;
        let mut groups = BTreeMap::<&str, BTreeSet<&str>>::new();
        for student in policy.students.iter() {
            let mut today = ledger.present(&student.accounts).filter(|hand_in| {
                matches!(hand_in.source, Source::Upload { .. } | Source::WorkingTree)
                    && hand_in.work().is_package()
            });
            if let Some(group) = &student.group {
                let digests = today.clone().map(|hand_in| hand_in.work().digest.as_str());
                groups.entry(&group.name).or_default().extend(digests);
            }
            let Some(first) = today.next() else { continue };
            with_work += 1;
            with_time += usize::from(
                student.listing.submitted.is_some()
                    || first.handed_in.time.is_some()
                    || first.source == Source::WorkingTree,
            );
        }
        groups.retain(|_, digests| !digests.is_empty());
        let divided = groups.values().filter(|digests| digests.len() > 1).count();
        Self {
            has_times: with_time * 2 > with_work,
            may_have_tutorials: divided * 2 > groups.len(),
            common_authors: common_authors(ledger),
        }
    }
}

fn common_authors(ledger: &Ledger) -> BTreeSet<String> {
    let histories = ledger.accounts.values().filter_map(|account| account.history.as_ref());
    let mut repositories = BTreeMap::<&str, usize>::new();
    for history in histories.clone() {
        let emails = history.commits.iter().map(|commit| commit.email.as_str());
        for email in emails.collect::<BTreeSet<_>>() {
            *repositories.entry(email).or_default() += 1;
        }
    }
    let half = (histories.count() / 2).max(1);
    repositories.retain(|_, count| *count > half);
    repositories.into_keys().map(str::to_owned).collect()
}

/// A row that is to be graded.
pub(super) struct RowContext<'a> {
    pub(super) ledger: &'a Ledger,
    pub(super) policy: &'a Policy,
    pub(super) facts: &'a ClassFacts,
    pub(super) student: &'a Student,
    pub(super) exception: &'a Exception,
    pub(super) id: String,
    /// The folder of its package, if it is named after one.
    folder: Option<&'a str>,
}

/// A hand-in that may count.
#[derive(Clone, Debug)]
pub(super) struct Candidate<'a> {
    pub(super) account: &'a str,
    pub(super) key: &'a str,
    pub(super) hand_in: &'a HandIn,
    pub(super) when: When,
    /// Whether `when` is from the exceptions.
    pub(super) is_excepted: bool,
}

impl<'a> Candidate<'a> {
    /// The hand-in with its platform's time.
    pub(super) fn new(account: &'a str, key: &'a str, hand_in: &'a HandIn) -> Self {
        let time = hand_in.stated_time.filter(|_| !hand_in.is_present).or(hand_in.handed_in.time);
        let when = match (time, hand_in.handed_in.is_late) {
            (Some(time), _) => When::At(time),
            (None, Some(true)) => When::MarkedLate,
            (None, Some(false)) => When::DaysLate(0),
            (None, None) => When::Unknown,
        };
        Self { account, key, hand_in, when, is_excepted: false }
    }

    pub(super) fn id(&self) -> HandInId {
        HandInId { account: self.account.to_owned(), key: self.key.to_owned() }
    }

    pub(super) fn digest(&self) -> &'a str {
        &self.hand_in.work().digest
    }

    pub(super) fn time(&self) -> Option<Timestamp> {
        if let When::At(time) = self.when { Some(time) } else { None }
    }

    /// A key that is greater for a later hand-in of the same account.
    pub(super) fn order(&self) -> impl Ord + use<> {
        let hand_in = self.hand_in;
        match hand_in.source {
            Source::Upload { attempt, serial, .. } => {
                // A stated time may be a waiver, so it orders only uploads that have gone.
                let stated = hand_in.stated_time.filter(|_| !hand_in.is_present);
                (
                    serial,
                    hand_in.handed_in.time,
                    hand_in.is_present,
                    stated,
                    hand_in.last_seen,
                    attempt,
                )
            }
            _ => (0, self.time(), false, None, hand_in.last_seen, 0),
        }
    }
}

impl<'a> RowContext<'a> {
    pub(super) fn new(
        ledger: &'a Ledger,
        policy: &'a Policy,
        facts: &'a ClassFacts,
        student: &'a Student,
        folder: Option<&'a str>,
    ) -> Self {
        let id = match folder {
            None | Some("") => student.id.clone(),
            Some(folder) => format!("{}/{folder}", student.id),
        };
        let own = folder.and_then(|folder| student.exceptions_by_folder.get(folder));
        let exception = own.unwrap_or(&student.exception);
        Self { ledger, policy, facts, student, exception, id, folder }
    }

    /// The hand-ins of `account` that are not withdrawn and whose source `is_wanted`.
    pub(super) fn hand_ins(
        &self,
        account: &str,
        is_wanted: impl Fn(&Source) -> bool,
    ) -> impl Iterator<Item = Candidate<'a>> {
        let of_account = |(name, account): (&'a String, &'a Account)| {
            account.hand_ins.iter().map(|(key, hand_in)| Candidate::new(name, key, hand_in))
        };
        let all = self.ledger.accounts.get_key_value(account).into_iter().flat_map(of_account);
        all.filter(move |one| is_wanted(&one.hand_in.source) && !one.hand_in.is_withdrawn)
    }

    /// The latest upload or the working tree that today's download has in `account`.
    pub(super) fn newest_upload(&self, account: &str) -> Option<Candidate<'a>> {
        let is_upload =
            |source: &Source| matches!(source, Source::Upload { .. } | Source::WorkingTree);
        let today = self.hand_ins(account, is_upload).filter(|one| one.hand_in.is_present);
        today.max_by_key(Candidate::order)
    }

    /// The deadline by the settings and tables, before any doubt about it.
    pub(super) fn deadline(&self) -> Deadline<'a> {
        let student = self.student;
        Deadline {
            late: self.policy.late.as_ref(),
            due: self.exception.due.as_ref().or(student.listing.due.as_ref()),
            grace_left: self.policy.grace_days.unwrap_or(0).saturating_sub(student.grace.days),
        }
    }
}

/// A value that a doubt is given for one scenario.
#[derive(Clone, Debug)]
pub(super) struct Supposition {
    pub(super) doubt: String,
    pub(super) choice: usize,
}

/// A doubt that arose in a scenario.
#[derive(Clone, Debug)]
pub(super) struct Raised {
    pub(super) doubt: Doubt,
    /// Whether it has its provisional value only because nobody has ruled on it.
    pub(super) is_open: bool,
    choice: Option<usize>,
}

/// The work in a hand-in.
#[derive(Clone, Copy, Debug)]
pub(super) struct Read<'a> {
    pub(super) reading: &'a Reading,
    pub(super) work: &'a Work,
}

/// One way in which all doubts of a row may turn out.
pub(super) struct Scenario<'r, 'a> {
    pub(super) row: &'r RowContext<'a>,
    supposed: &'r [Supposition],
    pub(super) deadline: Deadline<'a>,
    pub(super) raised: Vec<Raised>,
    /// The least cost of any work that is supposed to exist and cannot be tested.
    pub(super) untested: Option<Cost>,
    pub(super) basis: Basis,
}

impl<'r, 'a> Scenario<'r, 'a> {
    pub(super) fn new(row: &'r RowContext<'a>, supposed: &'r [Supposition]) -> Self {
        Self {
            row,
            supposed,
            deadline: row.deadline(),
            raised: Vec::new(),
            untested: None,
            basis: Basis::default(),
        }
    }

    pub(super) fn cost(&self, when: When) -> Cost {
        self.deadline.cost(when)
    }

    /// Raises `doubt`. Returns the place of its value here, unless that is the provisional one.
    pub(super) fn choose(&mut self, doubt: Doubt) -> Option<usize> {
        // A stray file may lie in several commits, and is asked about once.
        let is_same = |raised: &&Raised| {
            raised.doubt.id == doubt.id
                || (doubt.topic == Topic::Untested
                    && raised.doubt.has_same_problem(&doubt)
                    && raised.doubt.has_same_choices(&doubt))
        };
        if let Some(raised) = self.raised.iter().find(is_same) {
            return raised.choice;
        }
        let supposed = self.supposed.iter().find(|supposed| supposed.doubt == doubt.id);
        let ruling = self.row.ledger.rulings.get(&doubt.id).and_then(|word| doubt.position(word));
        let given = supposed.map(|supposed| supposed.choice).or(ruling);
        let is_other = |at: &usize| {
            let role = doubt.choices.get(*at).map(|choice| choice.role);
            !matches!(role, None | Some(Role::Provisional | Role::EachItsOwn))
        };
        let choice = given.filter(is_other);
        self.raised.push(Raised { is_open: given.is_none() && !doubt.is_silent, choice, doubt });
        choice
    }

    /// Whether the instructor has ruled on the doubt `id`.
    pub(super) fn is_ruled(&self, id: &str) -> bool {
        self.row.ledger.rulings.contains_key(id)
    }

    /// Supposes that work came at `when` which cannot be tested.
    pub(super) fn suppose_untested(&mut self, when: When) {
        let cost = self.cost(when);
        self.untested = Some(self.untested.filter(|known| *known < cost).unwrap_or(cost));
    }

    /// Raises `doubt`, whose other value is that untested work came at `when`.
    pub(super) fn doubt_completeness(&mut self, doubt: Doubt, when: When) {
        if self.choose(doubt).is_some() {
            self.suppose_untested(when);
        }
    }

    /// The work of `candidate` that counts here.
    pub(super) fn read(&mut self, candidate: &Candidate<'a>) -> Result<Read<'a>, Vec<Need>> {
        let hand_in = candidate.hand_in;
        let mut reading = &hand_in.readings[0];
        while let Some(assumptions) = self.further_assumptions(reading, candidate.when) {
            match hand_in.reading(&assumptions) {
                Some(next) => reading = next,
                None if hand_in.is_present => {
                    return Err(vec![Need::Reading { hand_in: candidate.id(), assumptions }]);
                }
                None => {
                    self.suppose_untested(candidate.when);
                    break;
                }
            }
        }
        Ok(Read { reading, work: self.choose_work(reading) })
    }

    /// The assumptions of `reading` and one more, if a doubt about it has another value here.
    fn further_assumptions(&mut self, reading: &Reading, when: When) -> Option<Assumptions> {
        for doubt in reading.doubts.iter().filter(|one| !reading.assumptions.contains_key(&one.id))
        {
            let Some(choice) = self.choose(doubt.clone()) else { continue };
            match doubt.choices[choice].answer.as_str() {
                "" => self.suppose_untested(when),
                answer => {
                    let mut assumptions = reading.assumptions.clone();
                    assumptions.insert(doubt.id.clone(), answer.to_owned());
                    return Some(assumptions);
                }
            }
        }
        None
    }

    /// The one of the packages in `reading` that counts here.
    pub(super) fn choose_work(&mut self, reading: &'a Reading) -> &'a Work {
        let is_own =
            |work: &Work| reading.has_row_each && work.folder.as_deref() == self.row.folder;
        let own = reading.works.iter().position(is_own).unwrap_or(0);
        let Some(mut doubt) = reading.which_work.as_deref().cloned() else {
            return &reading.works[own];
        };
        doubt.choices[own].role = Role::Provisional;
        let chosen = self.choose(doubt).and_then(|choice| reading.works.get(choice));
        chosen.unwrap_or(&reading.works[own])
    }

    /// The digest that first came with `statement`, which is `digest` if the statement is new.
    pub(super) fn subject_of(&mut self, statement: String, digest: &str) -> String {
        let known = self.row.ledger.statements.get(&self.row.student.id);
        if let Some(first) = known.and_then(|known| known.get(&statement)) {
            return first.clone();
        }
        self.basis.statements.push((statement, digest.to_owned()));
        digest.to_owned()
    }
}
