//! The class must not ask again: not for another student's step, a leaver, or its own export.

use std::collections::{BTreeMap, BTreeSet};

use reports::class::{Class, Question, Row, Topic};

use super::course::{NAMES, Platform};
use super::{History, Step};

/// The answers and exports that the instructor expects the class to remember.
#[derive(Clone, Default)]
pub(super) struct Memory {
    /// The row and the [`kind`] of each question that was answered, with the row's student.
    answered: BTreeMap<(String, String), usize>,
    /// The exports since the last one that was imported, oldest first.
    exports: Vec<BTreeMap<usize, f64>>,
    /// The students whose grade on the platform is one of the class's exports.
    imported: BTreeSet<usize>,
    /// The student who has left, with the number of uploads until then, if the class saw it.
    leaver: Option<(usize, usize)>,
}

/// Tells the questions of one row apart, whatever their ids are.
fn kind(question: &Question) -> String {
    question.answers.last().map(|answer| answer.meaning.clone()).unwrap_or_default()
}

fn questions(class: &Class) -> impl Iterator<Item = (&Row, &Question)> {
    class.submissions.iter().flat_map(|row| row.questions.iter().map(move |asked| (row, asked)))
}

impl History {
    /// Lets the student `at` leave. By `way`, the upload and the exception stay, one, or neither.
    pub(super) fn leave(&mut self, at: usize, way: usize) {
        // A class in which hardly anybody is on the list is refused.
        if at == 0 || self.course.students.iter().any(|student| student.has_left) {
            return;
        }
        let student = &mut self.course.students[at];
        (student.is_enrolled, student.has_left) = (false, true);
        if way == 1 {
            student.uploads.clear();
        }
        if way == 2 {
            (student.timed, student.decided) = (None, None);
        }
        self.download_list();
    }

    /// Imports the oldest export that was not imported yet.
    pub(super) fn import_late(&mut self) {
        let export = self.memory.exports.first().cloned().unwrap_or_default();
        for at in 0..NAMES.len() {
            if let Some(grade) = export.get(&self.course.id(at)) {
                self.course.students[at].grades.insert(self.course.lab, *grade);
                self.course.students[at].has_own_grade = false;
            }
        }
        self.download_list();
    }

    /// Checks the call after `step`, which was taken from `before` with these `words`.
    pub(super) fn check_lasting(&mut self, before: &Self, step: Step, words: &str) {
        self.remember(before, step, words);
        let Memory { answered, imported, leaver, .. } = &self.memory;
        for (row, asked) in questions(self.summary.as_ref().expect("a call")) {
            let (at, log) = (self.owner(row), &self.log);
            let is_reopened = answered.contains_key(&(row.id.clone(), kind(asked)));
            assert!(!is_reopened, "{log}{} is asked again: {asked:?}", row.id);
            let is_own = imported.contains(&at) && asked.answers[0].choice == "keep";
            assert!(!is_own, "{log}{} has our own export: {asked:?}", row.id);
            let has_left = *leaver == Some((at, self.course.students[at].uploads.len()));
            assert!(!has_left, "{log}{} has left: {asked:?}", row.id);
        }
    }

    fn remember(&mut self, before: &Self, step: Step, words: &str) {
        if (self.out, self.course.lab) != (before.out, before.course.lab) {
            self.memory = Memory::default();
            return;
        }
        let changed: Vec<usize> = (0..NAMES.len())
            .filter(|at| self.course.students[*at] != before.course.students[*at])
            .collect();
        let asked = || questions(before.summary.as_ref().expect("a call"));
        let memory = &mut self.memory;
        memory.answered.retain(|_, at| !changed.contains(at));
        if memory.exports.last() != Some(&before.exported) {
            memory.exports.push(before.exported.clone());
        }
        match step {
            Step::Answer => {
                // Each new majority of other uploads is a reason to ask about the column.
                let is_lasting =
                    |one: &Question| one.topic != Topic::Gradebook || one.answers.len() > 1;
                let open = questions(self.summary.as_ref().expect("a call"));
                let open: Vec<_> = open.map(|(row, one)| (row.id.clone(), kind(one))).collect();
                for (row, one) in asked().filter(|(_, one)| is_lasting(one)) {
                    let key = (row.id.clone(), kind(one));
                    if words.contains(&one.id) && !open.contains(&key) {
                        memory.answered.insert(key, before.owner(row));
                    }
                }
            }
            Step::HandIn | Step::MakeException | Step::ShardAndMerge => {}
            // A new worksheet also has the times of others.
            Step::Leave if self.course.platform != Platform::Moodle => {}
            _ => memory.answered.clear(),
        }
        match step {
            Step::Import | Step::ImportLate if self.named_lab == self.course.lab => {
                memory.imported.extend(&changed);
                let done = if matches!(step, Step::Import) { usize::MAX } else { 1 };
                memory.exports.drain(..done.min(memory.exports.len()));
            }
            Step::EditGradebook => memory.imported.retain(|at| !changed.contains(at)),
            Step::Leave => {
                // An upload whose owner was in doubt may still be another student's.
                let is_certain = |at: &&usize| {
                    asked()
                        .all(|(row, one)| before.owner(row) != **at || one.topic != Topic::Student)
                };
                let leaver = changed.iter().filter(|_| self.course.lab == 1).find(is_certain);
                let leaver = leaver.map(|at| (*at, self.course.students[*at].uploads.len()));
                memory.leaver = memory.leaver.or(leaver);
            }
            _ => {}
        }
    }

    /// `class` without the rows of those who have left, of whom a first call cannot know.
    pub(super) fn without_leavers(&self, class: &Class) -> Class {
        let mut class = class.clone();
        class.submissions.retain(|row| !self.course.students[self.owner(row)].has_left);
        class
    }
}
