//! Computes the grades of a class from its ledger and its policy.
//!
//! A row is graded in a *scenario*, which gives each doubt one value: that of its ruling, or else
//! the provisional one. The row is then graded again with each other value. If all grades agree,
//! nobody is asked. If not, the values are the choices of a question.
//!
//! | module | what |
//! | --- | --- |
//! | `scenario` | one value for each doubt of a row |
//! | `outcome` | the grade in a scenario |
//! | `times` | when an upload came, and when it was due |
//! | `repository` | the commits that may count |
//! | `selection` | the hand-in that counts among those that may |
//! | `repairs` | the instructor's copy in its place |
//! | `weighing` | the doubts whose values give different grades |
//! | `class` | doubts about the class as a whole, and questions that students share |
//! | `explanation` | every hand-in of a row, and why it counts or not |

mod class;
mod explanation;
mod outcome;
mod repairs;
mod repository;
mod scenario;
mod selection;
mod times;
mod weighing;

use std::collections::{BTreeMap, BTreeSet};

use crate::grade::{Grade, Need};
use crate::hand_in::HandIn;
use crate::ledger::Ledger;
use crate::policy::Policy;
use scenario::{ClassFacts, RowContext, Scenario};

/// The grades of a class, with the questions and the needs of each.
#[derive(Clone, Debug)]
pub struct Decision {
    /// In the order of the students.
    pub grades: Vec<Grade>,
    /// The ids of the doubts for which each shared question stands, by the question's id.
    pub shared: BTreeMap<String, BTreeSet<String>>,
    facts: ClassFacts,
}

/// Decides the grade of each student, what must be run for it, and what must be asked.
pub fn decide(ledger: &Ledger, policy: &Policy) -> Decision {
    let facts = ClassFacts::new(ledger, policy);
    let of_student = |student| grades_of(ledger, policy, &facts, student);
    let mut grades: Vec<Grade> = (0..policy.students.len()).flat_map(of_student).collect();
    class::check_plausibility(ledger, policy, &mut grades);
    let shared = class::share_questions(&mut grades);
    Decision { grades, shared, facts }
}

impl Decision {
    /// The grades of the `student` at this place by a `ledger` that has grown since. They lack the
    /// questions about the class as a whole.
    pub fn preview(&self, ledger: &Ledger, policy: &Policy, student: usize) -> Vec<Grade> {
        grades_of(ledger, policy, &self.facts, student)
    }

    /// Every hand-in of the row of `grade`, the oldest first.
    pub fn explain(
        &self,
        ledger: &Ledger,
        policy: &Policy,
        grade: &Grade,
    ) -> Vec<reports::class::ListedHandIn> {
        let student = &policy.students[grade.student];
        let folder = grade.row.strip_prefix(&student.id).and_then(|rest| rest.strip_prefix('/'));
        explanation::list(&RowContext::new(ledger, policy, &self.facts, student, folder), grade)
    }
}

/// The grade of each row of one student. A student has several rows while it is open which of
/// several packages counts.
fn grades_of(ledger: &Ledger, policy: &Policy, facts: &ClassFacts, place: usize) -> Vec<Grade> {
    let student = &policy.students[place];
    let row = |folder| RowContext::new(ledger, policy, facts, student, folder);
    let grade = |folder| Grade { student: place, ..weighing::grade(&row(folder)) };
    match folders(&row(None)) {
        Ok(folders) if !folders.is_empty() => folders.into_iter().map(Some).map(grade).collect(),
        _ => vec![grade(None)],
    }
}

/// The folders of the packages after which the rows of a student are named.
fn folders<'a>(row: &RowContext<'a>) -> Result<Vec<&'a str>, Vec<Need>> {
    let has_folders =
        |hand_in: &HandIn| hand_in.readings.iter().any(|reading| reading.works[0].folder.is_some());
    let own = row.student.accounts.first().and_then(|account| row.newest_upload(account));
    let Some(upload) = own.filter(|upload| has_folders(upload.hand_in)) else {
        return Ok(Vec::new());
    };
    let read = Scenario::new(row, &[]).read(&upload)?;
    let is_chosen = read.reading.which_work.as_ref().is_some_and(|doubt| {
        let ruling = row.ledger.rulings.get(&doubt.id).and_then(|answer| doubt.position(answer));
        ruling.is_some_and(|choice| choice < read.reading.works.len())
    });
    let works = if read.reading.has_row_each && !is_chosen {
        &read.reading.works[..]
    } else {
        std::slice::from_ref(read.work)
    };
    Ok(works.iter().filter_map(|work| work.folder.as_deref()).collect())
}
