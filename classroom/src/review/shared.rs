//! One question about many rows, whose answer is kept for each row.
//!
//! Each row has a *part*: a question that rests on that row's facts alone. The instructor sees one
//! question for the parts that are open, so a later upload reopens nothing for the other rows.

use std::collections::{BTreeMap, BTreeSet};

use reports::class::Question;

use super::{Answers, id_of};

/// The ids of the parts of questions, by the ids of the questions.
pub(super) type Parts = BTreeMap<String, BTreeSet<String>>;

/// The state of a question about many rows.
#[derive(Debug)]
#[non_exhaustive]
pub struct Shared {
    /// The answer to each part, if it has one.
    pub choices: Vec<Option<String>>,
    /// The id of the one question that stands for all open parts.
    pub id: String,
}

impl Shared {
    /// The `rows`, one for each part, whose parts are open.
    pub fn open<T>(&self, rows: impl IntoIterator<Item = T>) -> Vec<T> {
        let parts = rows.into_iter().zip(&self.choices);
        parts.filter(|(_, choice)| choice.is_none()).map(|(row, _)| row).collect()
    }
}

impl Answers {
    /// The answers to `parts`. Earlier versions kept one answer for all, under `former_facts`.
    pub fn share(&self, parts: &[Question], former_facts: &[&str]) -> Shared {
        let former = id_of(former_facts);
        let is_new = |part: &&Question| !self.stored.contains_key(&part.id);
        let shown = id_of_all(parts.iter().filter(is_new));
        let choose = |part: &Question| {
            // Another answer in this call may have changed one of the parts that were shown.
            let mut typed = self.open.iter().filter(|(id, _)| self.typed.contains_key(*id));
            let shown = typed.find(|(_, all)| all.contains(&part.id)).map_or(&shown, |it| it.0);
            // The line that gave an answer can be pasted again, also with another choice.
            let asked_as = match self.stored.get(&part.id) {
                Some(record) => record.asked_as.clone(),
                None => Some(shown.clone()).filter(|shown| *shown != part.id),
            };
            for id in asked_as.iter().chain([&former]) {
                self.add_former_id(part, id);
            }
            let choice = self.choice(part)?;
            self.asked().records.get_mut(&part.id)?.asked_as = asked_as;
            Some(choice)
        };
        let shared = Shared { choices: parts.iter().map(choose).collect(), id: String::new() };
        let open = shared.open(parts);
        let id = id_of_all(open.iter().copied());
        if open.len() > 1 {
            self.asked().open.insert(id.clone(), open.iter().map(|it| it.id.clone()).collect());
        }
        Shared { id, ..shared }
    }
}

fn id_of_all<'a>(parts: impl Iterator<Item = &'a Question>) -> String {
    let mut ids: Vec<&str> = parts.map(|part| part.id.as_str()).collect();
    ids.sort_unstable();
    if let [only] = ids[..] { only.to_owned() } else { id_of(&ids) }
}
