//! The answers as rulings on the doubts of a ledger.

use std::collections::{BTreeMap, BTreeSet};

use grader_ledger::doubt::{BranchRuling, Doubt};
use reports::class::Question;

use super::{ALL, Answers, Record};

#[doc(hidden)]
impl Answers {
    /// Each stored answer that needs no further check, by the id of its doubt.
    pub fn stored(&self) -> BTreeMap<String, String> {
        let plain = self.stored.iter().filter(|(_, record)| record.decision.is_none());
        plain.map(|(id, record)| (id.clone(), record.choice.clone())).collect()
    }

    /// Each stored ruling on branches, by the name of its repository.
    pub fn branch_rulings(&self) -> BTreeMap<String, BranchRuling> {
        let rulings = self.stored.values().filter_map(|record| record.decision.clone());
        rulings.map(|ruling| (ruling.repository.clone(), ruling)).collect()
    }

    /// Whether there is any answer at all, stored or on the command line.
    pub fn has_any(&self) -> bool {
        !self.stored.is_empty() || !self.typed.is_empty()
    }

    /// The answer to `doubt`, under any id that it was shown with. `shown_as` is the id of the open
    /// question that stands for it now. Without one, `all=accept` does not answer it.
    pub fn ruling(&self, doubt: &Doubt, shown_as: Option<&str>) -> Option<String> {
        let question = doubt.question();
        let typed = self.open.iter().filter(|(id, _)| self.typed.contains_key(*id));
        let mut typed = typed.filter(|(_, parts)| parts.contains(&doubt.id)).map(|(id, _)| &**id);
        // The line that gave an answer can be pasted again, also with another choice.
        let before = self.stored.get(&doubt.id).and_then(|record| record.asked_as.as_deref());
        let asked_as = typed.next().or(before).or(shown_as).filter(|id| *id != doubt.id);
        for id in doubt.former_ids.iter().map(String::as_str).chain(asked_as) {
            self.add_former_id(&question, id);
        }
        self.asked().shown = shown_as.is_none().then(BTreeSet::new);
        let choice = self.choice_if(&question, |answer| doubt.position(answer).is_some(), &[]);
        let mut asked = self.asked();
        asked.shown = None;
        if let Some(record) = asked.records.get_mut(&doubt.id) {
            record.asked_as = record.asked_as.take().or(asked_as.map(str::to_owned));
        }
        choice
    }

    /// Notes the doubts for which each open question stands, by the question's id.
    pub fn note_shared(&self, shared: BTreeMap<String, BTreeSet<String>>) {
        self.asked().open.extend(shared);
    }

    /// The ruling on `repository`, with the id and the choice by which it was made.
    pub fn decision(&self, repository: &str) -> Option<(&str, &str, &BranchRuling)> {
        self.stored.iter().find_map(|(id, record)| {
            let ruling =
                record.decision.as_ref().filter(|ruling| ruling.repository == repository)?;
            Some((id.as_str(), record.choice.as_str(), ruling))
        })
    }

    /// Stores `ruling` as the answer `choice` to `question`, in place of any earlier one.
    pub fn decide(&self, question: &Question, choice: &str, ruling: BranchRuling) {
        if let Some((earlier, ..)) = self.decision(&ruling.repository) {
            self.add_former_id(question, earlier);
        }
        let mut asked = self.asked();
        let asked_as = asked.records.get(&question.id).and_then(|record| record.asked_as.clone());
        let is_other = |other: &BranchRuling| other.repository != ruling.repository;
        asked.records.retain(|_, record| record.decision.as_ref().is_none_or(is_other));
        let record = Record {
            question: question.text.clone(),
            choice: choice.to_owned(),
            asked_as,
            decision: Some(ruling),
            rests_on: None,
        };
        asked.records.insert(question.id.clone(), record);
    }

    /// Whether this call answers any question by its id.
    pub fn has_typed(&self) -> bool {
        self.typed.keys().any(|id| id != ALL)
    }

    /// The choice that this call has for the question `id`; `all=accept` is none.
    pub fn typed(&self, id: &str) -> Option<&str> {
        let choice = self.typed.get(id)?;
        self.asked().typed.entry(id.to_owned()).or_default();
        Some(choice)
    }

    /// The choice for the question `id`, which only an earlier version asked.
    pub fn former(&self, id: &str) -> Option<&str> {
        self.typed(id).or_else(|| Some(&self.stored.get(id)?.choice))
    }
}
