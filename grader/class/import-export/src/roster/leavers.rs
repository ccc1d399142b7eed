//! Handles students who were removed from the student list (*leavers*).
//!
//! A leaver's grade cannot be exported, so a leaver gets no summary row and causes no question for
//! the instructor. However, a student who only has a different name or ID in a new list is not a
//! leaver, and must not get 0 points for a missing upload.
//!
//! The instructor is still asked who owns a leaver's upload if a partner needs the upload and the
//! ledger has not recorded their team, or if a newly listed student may be the same person. A
//! leaver's line in the table of exceptions may stay or be removed.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use class_ledger::ledger::Ledger;
use reports::class::{Class, Row, Topic};

use super::enrolment::Roster;
use crate::answers::Answers;
use crate::facts::{Facts, Leaver};
use crate::lookup::key;
use crate::member::Member;
use crate::table::Table;
use crate::{list, names};

impl Facts {
    /// Records the students who have left the class since the `last` summary, and removes their
    /// uploads from `roster`. Returns the names of these students.
    pub fn drop_leavers(
        &mut self,
        roster: &mut Roster,
        last: Option<&Class>,
        answers: &Answers,
        ledger: &Ledger,
    ) -> Vec<String> {
        let Some(list) = &roster.list else { return Vec::new() };
        let listed: BTreeSet<&str> = list.lines.iter().map(|line| line.id.as_str()).collect();
        let left = &mut self.contents.left;
        if let Some(last) = last {
            let change =
                ListChange { last_summary: last, roster, listed_ids: &listed, answers, ledger };
            change.apply(left);
        }
        left.retain(|id, _| !listed.contains(&**id));
        let uploads: BTreeSet<&String> = left.values().flat_map(|leaver| &leaver.uploads).collect();
        let is_left =
            |member: &mut Member| uploads.contains(&member.id) && !listed.contains(&*member.id);
        let label = |(id, leaver): (&String, &Leaver)| {
            let name = leaver.name.as_ref().filter(|name| *name != id);
            name.map_or_else(|| id.clone(), |name| format!("{id} ({name})"))
        };
        for member in roster.members.extract_if(.., is_left) {
            member.questions.iter().for_each(|question| answers.waive(question));
        }
        left.iter().map(label).collect()
    }

    /// Returns the students who were removed from the student list.
    pub fn leavers(&self) -> Vec<Member> {
        let member = |(id, Leaver { name, aliases, .. }): (&String, &Leaver)| Member {
            id: id.clone(),
            name: name.clone(),
            aliases: aliases.clone(),
            ..Member::default()
        };
        self.contents.left.iter().map(member).collect()
    }
}

/// The change from the student list in the previous summary to the current student list.
struct ListChange<'a> {
    last_summary: &'a Class,
    roster: &'a Roster,
    /// The IDs of the students on the current student list.
    listed_ids: &'a BTreeSet<&'a str>,
    answers: &'a Answers,
    ledger: &'a Ledger,
}

impl ListChange<'_> {
    /// Adds the students who were removed from the student list to `left`, and removes the students
    /// who have returned.
    fn apply(&self, left: &mut BTreeMap<String, Leaver>) {
        let Some((old_list, new_list)) =
            self.last_summary.list.as_ref().zip(self.roster.list.as_ref())
        else {
            return;
        };
        let old_ids: BTreeSet<&str> = old_list.lines.iter().map(|line| line.id.as_str()).collect();
        let is_new = |member: &&Member| {
            self.listed_ids.contains(&*member.id) && !old_ids.contains(&*member.id)
        };
        let newcomers: Vec<&Member> = self.roster.members.iter().filter(is_new).collect();
        let new_keys: BTreeSet<&String> =
            newcomers.iter().flat_map(|member| &member.aliases).collect();
        let is_gone =
            |aliases: &BTreeSet<String>| !aliases.iter().any(|alias| new_keys.contains(alias));
        left.retain(|_, leaver| is_gone(&leaver.aliases));
        // A student who seems to be removed may only have a new ID. The student then appears as a
        // new student without an upload. Names can show that these are two different people, but
        // only if the new student has a name and both lists have the same format.
        let is_same_kind = new_list.headings.first() == old_list.headings.first();
        let mut absent = newcomers.iter().filter(|member| member.accounts.is_empty());
        let may_be_renamed = absent.any(|member| !is_same_kind || member.name.is_none());
        for line in old_list.lines.iter().filter(|line| !self.listed_ids.contains(&*line.id)) {
            let table = Table::from_lines(&old_list.headings, [line.cells.clone()].into_iter());
            let Ok(table) = table else { continue };
            let Some(row) = table.rows.first() else { continue };
            let aliases = list::row_aliases(&table, row).into_iter().collect();
            if is_gone(&aliases) {
                let uploads = (!may_be_renamed).then(|| self.leaver_uploads(&line.id, &aliases));
                let (name, uploads) = (table.name(row), uploads.unwrap_or_default());
                left.insert(line.id.clone(), Leaver { name, aliases, uploads });
            }
        }
    }

    /// Returns the IDs of the uploads of a student who has left the class. `id` and `aliases`
    /// identify the student.
    ///
    /// The caller removes these uploads, so the result is empty in two cases:
    ///
    /// - There is an unanswered question about who owns one of the uploads.
    /// - A partner who is still in the class would be left without a submission. This case does not
    ///   apply if the ledger has recorded the partner's team.
    fn leaver_uploads(&self, id: &str, aliases: &BTreeSet<String>) -> BTreeSet<String> {
        let (rows, members) = (&self.last_summary.submissions, &self.roster.members);
        let leaver_rows: Vec<&Row> = rows.iter().filter(|row| names::is_in(&row.id, id)).collect();
        let is_leaver_path =
            |path: &Path| leaver_rows.iter().any(|row| path == Path::new(&row.path));
        let is_stranded = |row: &Row| {
            is_leaver_path(row.path.as_ref())
                && members
                    .iter()
                    .any(|member| member.accounts.is_empty() && names::is_in(&row.id, &member.id))
                && !names::is_in(&row.id, id)
                && !self.ledger.remembers_team_of(&row.id)
        };
        let mut questions = leaver_rows.iter().flat_map(|row| &row.questions);
        if questions.any(|question| question.topic == Topic::Student)
            || rows.iter().any(is_stranded)
        {
            return BTreeSet::new();
        }
        let has_work_in =
            |path: &Path| leaver_rows.iter().any(|row| Path::new(&row.path).starts_with(path));
        let is_leaver_name = |name: &str| name == id || aliases.contains(&key(name));
        let belongs_to_leaver = |member: &&Member| {
            let mut choices =
                member.questions.iter().filter_map(|question| self.answers.stored_choice(question));
            let was_leavers = is_leaver_name(&member.id)
                || member.upload_paths.iter().any(|path| has_work_in(path))
                || choices.any(is_leaver_name);
            was_leavers && rows.iter().all(|row| !names::is_in(&row.id, &member.id))
        };
        let unlisted = members.iter().filter(|member| !self.listed_ids.contains(&*member.id));
        let others = unlisted.filter(belongs_to_leaver).map(|member| member.id.clone());
        others.chain([id.to_owned()]).collect()
    }
}
