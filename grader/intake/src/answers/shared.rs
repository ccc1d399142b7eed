//! One question about many rows, whose answer is kept for each row.
//!
//! Each row has a *part*: a question that rests on that row's facts alone. The instructor sees one
//! question for the parts that are open, so a later upload reopens nothing for the other rows.

use reports::class::Question;

use super::{Answers, Shared, id_of};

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
    grader_ledger::doubt::id_of_all(parts.map(|part| part.id.as_str()))
}
