//! Checks that `grader class` does not ask unnecessary questions. It must not repeat an answered
//! question after another student's change. It must not ask about a student who has left, or about
//! a grade that it exported itself.

use std::collections::{BTreeMap, BTreeSet};

use reports::class::{Class, Question, Row, Topic};

use super::course::{NAMES, Platform};
use super::{History, Step};

/// The answers and exports that `grader class` is expected to remember between invocations.
#[derive(Clone, Default)]
pub(super) struct ExpectedMemory {
    /// The questions that the instructor has answered. The key is the row ID and the
    /// [`question_kind`]. The value is the index of the row's student.
    answered: BTreeMap<(String, String), usize>,
    /// The exported grades that have not been imported into the platform yet, oldest export first.
    exports: Vec<BTreeMap<usize, f64>>,
    /// Indices of the students whose grade on the platform came from an export of `grader class`.
    imported: BTreeSet<usize>,
    /// The index of the student who has left the class, and that student's number of uploads at the
    /// time. `None` if no student has left. It also stays `None` if the student left in a lab other
    /// than lab 1, or if the owner of the student's upload was uncertain.
    leaver: Option<(usize, usize)>,
}

/// Returns a key that tells `question` apart from the other questions about the same summary row.
/// The key is the description of the last possible answer, so it stays the same if the question's
/// ID changes.
fn question_kind(question: &Question) -> String {
    question.answers.last().map_or_default(|answer| answer.meaning.clone())
}

fn questions(class: &Class) -> impl Iterator<Item = (&Row, &Question)> {
    class
        .submissions
        .iter()
        .flat_map(|row| row.questions.iter().map(move |question| (row, question)))
}

impl History {
    /// Removes the student at `index` from the student list. If `variant` is 1, also removes the
    /// student's uploads. If `variant` is 2, also removes the student's exceptions.
    pub(super) fn leave(&mut self, index: usize, variant: usize) {
        // Keep the first student and let at most one student leave, because the grader rejects a
        // class in which too few uploads match the student list.
        if index == 0 || self.course.students.iter().any(|student| student.has_left) {
            return;
        }
        let student = &mut self.course.students[index];
        (student.is_enrolled, student.has_left) = (false, true);
        if variant == 1 {
            student.uploads.clear();
        }
        if variant == 2 {
            (student.timed_upload, student.manual_points) = (None, None);
        }
        self.download_list();
    }

    /// Imports the oldest pending export into the simulated platform's gradebook.
    pub(super) fn import_oldest_export(&mut self) {
        let export = self.memory.exports.first().cloned().unwrap_or_default();
        for index in 0..NAMES.len() {
            if let Some(grade) = export.get(&self.course.platform_id(index)) {
                self.course.students[index].grades.insert(self.course.lab, *grade);
                self.course.students[index].has_manual_grade = false;
            }
        }
        self.download_list();
    }

    /// Checks that the invocation after `step` asked no unnecessary question. `before` is the state
    /// before the step, and `args` contains the arguments that the step added.
    pub(super) fn check_no_needless_questions(&mut self, before: &Self, step: Step, args: &str) {
        self.remember(before, step, args);
        let ExpectedMemory { answered, imported, leaver, .. } = &self.memory;
        for (row, question) in questions(self.summary.as_ref().expect("a call")) {
            let (index, log) = (self.owner_index(row), &self.log);
            let is_reopened = answered.contains_key(&(row.id.clone(), question_kind(question)));
            assert!(!is_reopened, "{log}{} is asked again: {question:?}", row.id);
            let is_about_own_export =
                imported.contains(&index) && question.answers[0].choice == "keep";
            assert!(!is_about_own_export, "{log}{} has our own export: {question:?}", row.id);
            let has_left = *leaver == Some((index, self.course.students[index].uploads.len()));
            assert!(!has_left, "{log}{} has left: {question:?}", row.id);
        }
    }

    fn remember(&mut self, before: &Self, step: Step, args: &str) {
        if (self.out_number, self.course.lab) != (before.out_number, before.course.lab) {
            self.memory = ExpectedMemory::default();
            return;
        }
        let changed: Vec<usize> = (0..NAMES.len())
            .filter(|index| self.course.students[*index] != before.course.students[*index])
            .collect();
        let earlier_questions = || questions(before.summary.as_ref().expect("a call"));
        let memory = &mut self.memory;
        memory.answered.retain(|_, index| !changed.contains(index));
        if memory.exports.last() != Some(&before.exported) {
            memory.exports.push(before.exported.clone());
        }
        match step {
            Step::Answer => {
                // Do not remember a gradebook question that offers only one possible answer. The
                // grader may ask about the gradebook column again whenever most uploads have
                // changed.
                let is_lasting = |question: &Question| {
                    question.topic != Topic::Gradebook || question.answers.len() > 1
                };
                let open_questions = questions(self.summary.as_ref().expect("a call"));
                let open_questions: Vec<_> = open_questions
                    .map(|(row, question)| (row.id.clone(), question_kind(question)))
                    .collect();
                for (row, question) in
                    earlier_questions().filter(|(_, question)| is_lasting(question))
                {
                    let key = (row.id.clone(), question_kind(question));
                    if args.contains(&question.id) && !open_questions.contains(&key) {
                        memory.answered.insert(key, before.owner_index(row));
                    }
                }
            }
            Step::HandIn | Step::MakeException | Step::ShardAndMerge => {}
            // After a student leaves, the grader must not repeat any answered question. Moodle is
            // an exception, because its new student list also updates the submission times of other
            // students.
            Step::Leave if self.course.platform != Platform::Moodle => {}
            _ => memory.answered.clear(),
        }
        match step {
            Step::Import | Step::ImportLate if self.assignment_arg == self.course.lab => {
                memory.imported.extend(&changed);
                let imported_count = if matches!(step, Step::Import) { usize::MAX } else { 1 };
                memory.exports.drain(..imported_count.min(memory.exports.len()));
            }
            Step::EditGradebook => memory.imported.retain(|index| !changed.contains(index)),
            Step::Leave => {
                // Do not record the student as having left if the grader had asked who owns the
                // student's upload. That upload may belong to another student, so the grader may
                // keep asking about it.
                let is_certain = |index: &&usize| {
                    earlier_questions().all(|(row, question)| {
                        before.owner_index(row) != **index || question.topic != Topic::Student
                    })
                };
                let leaver = changed.iter().filter(|_| self.course.lab == 1).find(is_certain);
                let leaver =
                    leaver.map(|index| (*index, self.course.students[*index].uploads.len()));
                memory.leaver = memory.leaver.or(leaver);
            }
            _ => {}
        }
    }

    /// Returns `class` without the rows of students who have left. If the class is graded from
    /// scratch, the grader cannot know about these students.
    pub(super) fn without_leavers(&self, class: &Class) -> Class {
        let mut class = class.clone();
        class.submissions.retain(|row| !self.course.students[self.owner_index(row)].has_left);
        class
    }
}
