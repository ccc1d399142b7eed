//! Applies the instructor's answers to the uncertain facts (`Doubt`) in the ledger of a class.

use std::collections::{BTreeMap, BTreeSet};

use class_ledger::branch_answer::BranchAnswer;
use class_ledger::doubt::Doubt;
use reports::class::Question;

use super::{ALL, AnswerRecord, Answers};

impl Answers {
    /// Returns the instructor's stored answers, keyed by question ID. Omits the answers that choose
    /// which Git branch to grade, because those need further validation.
    pub fn stored(&self) -> BTreeMap<String, String> {
        let without_branches =
            self.stored.answers.iter().filter(|(_, record)| record.decision.is_none());
        without_branches.map(|(id, record)| (id.clone(), record.choice.clone())).collect()
    }

    /// Returns the stored answers that choose which Git branch to grade, keyed by repository name.
    pub fn branch_answers(&self) -> BTreeMap<String, BranchAnswer> {
        let decisions = self.stored.answers.values().filter_map(|record| record.decision.clone());
        decisions.map(|decision| (decision.repository.clone(), decision)).collect()
    }

    /// Returns `true` if any answer is stored or was passed on the command line.
    pub fn has_any(&self) -> bool {
        !self.stored.answers.is_empty() || !self.typed_choices.is_empty()
    }

    /// Returns the instructor's answer to the question that `doubt` describes. The question may
    /// have been shown under several IDs, and the answer may use any of these IDs.
    ///
    /// `shown_as` is the ID under which the question is currently shown as unanswered. This may be
    /// the ID of a question that combines several similar ones. If `shown_as` is `None`,
    /// `--answer all=accept` does not apply.
    pub fn answer_to(&self, doubt: &Doubt, shown_as: Option<&str>) -> Option<String> {
        let question = doubt.question();
        // Also accept the ID under which the question was answered before, so that the instructor
        // can repeat the `--answer` argument, possibly with a different choice.
        let previous_id =
            self.stored.answers.get(&doubt.id).and_then(|record| record.asked_as.as_deref());
        let asked_as = self
            .typed_combined_id(&doubt.id)
            .or(previous_id)
            .or(shown_as)
            .filter(|id| *id != doubt.id);
        for id in doubt.former_ids.iter().map(String::as_str).chain(asked_as) {
            self.add_former_id(&question, id);
        }
        self.lock_log().shown_ids = shown_as.is_none().then(BTreeSet::new);
        let choice = self.choice_if(&question, |answer| doubt.position(answer).is_some(), &[]);
        let mut log = self.lock_log();
        log.shown_ids = None;
        if let Some(record) = log.records.get_mut(&doubt.id) {
            record.asked_as = record.asked_as.take().or(asked_as.map(str::to_owned));
        }
        choice
    }

    /// Records the unanswered questions that combine similar questions about several students.
    /// `shared` maps the ID of each combined question to the IDs of the individual questions.
    pub fn record_combined(&self, shared: BTreeMap<String, BTreeSet<String>>) {
        self.lock_log().open_combined_questions.extend(shared);
    }

    /// Returns the instructor's stored answer about which branch of `repository` to grade. The
    /// result contains the ID of the question, the text of the answer, and the chosen branch.
    pub fn branch_answer(&self, repository: &str) -> Option<(&str, &str, &BranchAnswer)> {
        self.stored.answers.iter().find_map(|(id, record)| {
            let decision = record.decision.as_ref()?;
            (decision.repository == repository).then_some((&**id, &*record.choice, decision))
        })
    }

    /// Records the instructor's answer to a `question` about which Git branch to grade. `choice` is
    /// the text of the answer, and `branch_answer` describes the chosen branch. Replaces any
    /// earlier answer for the same repository.
    pub fn record_branch_answer(
        &self,
        question: &Question,
        choice: &str,
        branch_answer: BranchAnswer,
    ) {
        if let Some((earlier_id, ..)) = self.branch_answer(&branch_answer.repository) {
            self.add_former_id(question, earlier_id);
        }
        let mut log = self.lock_log();
        let asked_as = log.records.get(&question.id).and_then(|record| record.asked_as.clone());
        let is_other = |other: &BranchAnswer| other.repository != branch_answer.repository;
        log.records.retain(|_, record| record.decision.as_ref().is_none_or(is_other));
        let record = AnswerRecord {
            asked_as,
            decision: Some(branch_answer),
            ..AnswerRecord::new(question, choice)
        };
        log.records.insert(question.id.clone(), record);
    }

    /// Returns `true` if an `--answer` argument names a specific question by its ID.
    /// `--answer all=accept` does not count.
    pub fn has_typed(&self) -> bool {
        self.typed_choices.keys().any(|id| id != ALL)
    }

    /// Returns the choice that the command line gives for the question `id`, and marks that answer
    /// as used. Ignores `all=accept`.
    pub fn typed_choice(&self, id: &str) -> Option<&str> {
        let choice = self.typed_choices.get(id)?;
        self.lock_log().used_ids.entry(id.to_owned()).or_default();
        Some(choice)
    }

    /// Returns the answer to the question `id`, from the command line or from the stored answers.
    /// Use this method for questions that only an earlier version of the grader asked.
    pub fn choice_for_former_id(&self, id: &str) -> Option<&str> {
        self.typed_choice(id).or_else(|| Some(&self.stored.answers.get(id)?.choice))
    }
}
