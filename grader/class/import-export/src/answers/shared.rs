//! Combines similar questions about many students into one question, and stores the answer
//! separately for each student.
//!
//! Each student has a *part*, which is a question that depends only on the facts about that
//! student. The instructor sees one combined question for all unanswered parts. A later upload by
//! one student therefore does not invalidate the answers for the other students.

use reports::class::Question;

use super::{Answers, CombinedQuestion, id_of};

impl Answers {
    /// Looks up the answers to `parts`, which are similar questions about one student each. The
    /// unanswered ones are combined into a single question for the instructor.
    ///
    /// Earlier versions of the grader stored one answer for all of these questions. The ID of that
    /// answer is the hash of `former_facts`.
    pub(crate) fn combine(&self, parts: &[Question], former_facts: &[&str]) -> CombinedQuestion {
        let former_id = id_of(former_facts);
        let is_new = |part: &&Question| !self.stored.answers.contains_key(&part.id);
        let shown_id = combined_id(parts.iter().filter(is_new));
        let choose = |part: &Question| {
            // The ID of a combined question is a hash of the IDs of its parts, so another answer in
            // this invocation may have changed it. Prefer the ID that the previous invocation
            // showed, because the instructor's `--answer` argument uses that ID.
            let shown_id = self.typed_combined_id(&part.id).unwrap_or(&shown_id);
            // If this student's question was already answered, also accept the ID that was used
            // then. The instructor can then repeat the `--answer` argument, possibly with a
            // different choice.
            let asked_as = match self.stored.answers.get(&part.id) {
                Some(record) => record.asked_as.clone(),
                None => Some(shown_id.to_owned()).filter(|shown_id| *shown_id != part.id),
            };
            for id in asked_as.iter().chain([&former_id]) {
                self.add_former_id(part, id);
            }
            let choice = self.choice(part)?;
            self.lock_log().records.get_mut(&part.id)?.asked_as = asked_as;
            Some(choice)
        };
        let shared =
            CombinedQuestion { choices: parts.iter().map(choose).collect(), id: String::new() };
        let open_parts = shared.open(parts);
        let id = combined_id(open_parts.iter().copied());
        if open_parts.len() > 1 {
            let part_ids = open_parts.iter().map(|part| part.id.clone()).collect();
            self.lock_log().open_combined_questions.insert(id.clone(), part_ids);
        }
        CombinedQuestion { id, ..shared }
    }
}

fn combined_id<'a>(parts: impl Iterator<Item = &'a Question>) -> String {
    class_ledger::doubt::id_of_all(parts.map(|part| part.id.as_str()))
}
