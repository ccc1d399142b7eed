//! Answers that outlive their question, and answers to the questions of earlier versions.
//!
//! The id of a question about branches changes with each commit that counts. Its answer is also
//! kept as a decision, which holds for the work that was weighed for it.

use std::collections::BTreeSet;

use reports::class::Question;
use serde::{Deserialize, Serialize};

use super::{ALL, Answers, Record};

/// A choice among the lines of work in one repository.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Decision {
    /// The name of the repository.
    pub(crate) repository: String,
    pub(crate) chosen: Chosen,
    /// The digests and the last commits of all that there was to choose from.
    pub(crate) weighed: BTreeSet<String>,
}

/// A line of work.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Chosen {
    /// The commits that are checked out.
    #[default]
    Head,
    /// The files as they lie.
    Files,
    /// Another branch or a tag, and its last commit.
    Branch { name: String, commit: String },
}

impl Decision {
    /// The last commit of the branch that was chosen, if one was.
    pub(crate) fn commit(&self) -> Option<&str> {
        if let Chosen::Branch { commit, .. } = &self.chosen { Some(commit) } else { None }
    }
}

impl Answers {
    /// The decision about `repository`, with the id and the choice by which it was made.
    pub(crate) fn decision(&self, repository: &str) -> Option<(&str, &str, &Decision)> {
        self.stored.iter().find_map(|(id, record)| {
            let decision = record.decision.as_ref().filter(|it| it.repository == repository)?;
            Some((id.as_str(), record.choice.as_str(), decision))
        })
    }

    /// Stores `decision` as the answer `choice` to `question`, in place of any earlier one.
    pub(crate) fn decide(&self, question: &Question, choice: &str, decision: Decision) {
        if let Some((earlier, ..)) = self.decision(&decision.repository) {
            self.add_former_id(question, earlier);
        }
        let is_other = |it: &Decision| it.repository != decision.repository;
        self.asked().records.retain(|_, record| record.decision.as_ref().is_none_or(is_other));
        let (text, choice) = (question.text.clone(), choice.to_owned());
        let record =
            Record { question: text, choice, decision: Some(decision), ..Record::default() };
        self.asked().records.insert(question.id.clone(), record);
    }

    /// Whether this call answers any question by its id.
    pub(crate) fn has_typed(&self) -> bool {
        self.typed.keys().any(|id| id != ALL)
    }

    /// The choice that this call has for the question `id`; `all=accept` is none.
    pub(crate) fn typed(&self, id: &str) -> Option<&str> {
        let choice = self.typed.get(id)?;
        self.asked().typed.entry(id.to_owned()).or_default();
        Some(choice)
    }

    /// The choice for the question `id`, which only an earlier version asked.
    pub(crate) fn former(&self, id: &str) -> Option<&str> {
        self.typed(id).or_else(|| Some(&self.stored.get(id)?.choice))
    }
}
