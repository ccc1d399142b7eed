//! Computes the grades of a class from its ledger and its policy.
//!
//! A row is graded in a *scenario*, which picks one choice for every doubt. In the first scenario,
//! each doubt has the instructor's answer, or else its provisional choice. The row is then graded
//! again with each alternative choice. A doubt becomes a question only if the grades differ.
//!
//! | module | purpose |
//! | --- | --- |
//! | `class_facts`, `team_changes`, `row`, `candidate` | the inputs for one row |
//! | `scenario` | picks a choice for each doubt |
//! | `outcome` | computes the grade in one scenario, with the help of the following rules |
//! | `hand_ins` | collects the uploads and commits that can be graded |
//! | `teams`, `downloads` | handle a change of teams, and a download that goes back in time |
//! | `hand_graded` | finds the points for the part of the lab that is graded by hand |
//! | `rulings` | applies the instructor's choice of a hand-in |
//! | `times`, `repository` | determine the times of uploads, and the eligible commits |
//! | `reading` | selects the files and the package within one hand-in |
//! | `selection`, `repairs` | select one hand-in, and replace it with its repair |
//! | `missing_work`, `manual_grade` | check a row without a current upload, or with manual points |
//! | `weighing` | compares the scenarios, and turns doubts into questions |
//! | `class` | checks the class as a whole, and combines the questions of several students |
//! | `wrong_inputs` | replaces the questions that a wrong download or roster causes with one |
//! | `explanation`, `explanation_options` | list every hand-in of a row for `--explain` |

mod candidate;
mod class;
mod class_facts;
mod downloads;
mod explanation;
mod explanation_options;
mod hand_graded;
mod hand_ins;
mod manual_grade;
mod missing_work;
mod outcome;
mod reading;
mod repairs;
mod repository;
mod row;
mod rulings;
mod scenario;
mod selection;
mod team_changes;
mod teams;
mod times;
mod weighing;
mod wrong_inputs;

use std::collections::{BTreeMap, BTreeSet};

use reports::class::ListedHandIn;

use crate::grade::Grade;
use crate::ledger::Ledger;
use crate::policy::Policy;
use class_facts::ClassFacts;
use row::RowContext;

/// The grades of a class, each with its questions and the data that it still needs.
#[derive(Clone, Debug)]
pub struct Decision {
    /// The grades, in the order of the students.
    pub grades: Vec<Grade>,
    /// The questions that are asked once for several students. The key is the ID of the combined
    /// question. The value contains the IDs of the students' individual `Doubt`s.
    pub shared: BTreeMap<String, BTreeSet<String>>,
    facts: ClassFacts,
}

/// Computes the grade of each student, the test runs that are still needed, and the questions.
pub fn decide(ledger: &Ledger, policy: &Policy) -> Decision {
    let facts = ClassFacts::new(ledger, policy);
    let mut grades = Vec::new();
    for student in 0..policy.students.len() {
        grades.extend(grade_student(ledger, policy, &facts, student));
    }
    class::check_whole_class(ledger, policy, &facts, &mut grades);
    let shared = class::share_questions(&mut grades);
    let assignment_doubt = downloads::doubt_about_assignment(ledger, policy);
    wrong_inputs::check(ledger, policy, assignment_doubt.as_ref(), &mut grades);
    Decision { grades, shared, facts }
}

impl Decision {
    /// Recomputes the grades of the student at index `student` after `ledger` has gained test
    /// results. The grades omit the questions about the class as a whole.
    pub fn preview(&self, ledger: &Ledger, policy: &Policy, student: usize) -> Vec<Grade> {
        grade_student(ledger, policy, &self.facts, student)
    }

    /// Lists every submitted version of the work that `grade` is for, oldest first.
    pub fn explain(&self, ledger: &Ledger, policy: &Policy, grade: &Grade) -> Vec<ListedHandIn> {
        let student = &policy.students[grade.student];
        let folder = grade.row.strip_prefix(&student.id).and_then(|rest| rest.strip_prefix('/'));
        explanation::list(&RowContext::new(ledger, policy, &self.facts, student, folder), grade)
    }
}

/// Grades the student at `index`. An upload may contain several packages. Until the instructor
/// chooses one of them, the student can have a separate grade for each package.
fn grade_student(ledger: &Ledger, policy: &Policy, facts: &ClassFacts, index: usize) -> Vec<Grade> {
    let student = &policy.students[index];
    let whole_upload = RowContext::new(ledger, policy, facts, student, None);
    let mut rows = Vec::new();
    for folder in reading::row_folders(&whole_upload) {
        rows.push(RowContext::new(ledger, policy, facts, student, Some(folder)));
    }
    if rows.is_empty() {
        rows.push(whole_upload);
    }
    rows.iter().map(|row| Grade { student: index, ..weighing::grade(row) }).collect()
}
