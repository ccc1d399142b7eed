//! Students who were on the class's list and are no longer on it.
//!
//! No grade of theirs can be exported, so they have no row and raise no question. But a student
//! whom a new list only calls differently has not left, and must not get 0 for a missing upload.
//!
//! The instructor is still asked who owns such a student's upload if a partner needs it, or if a
//! student who is new on the list may be the same person. The student's line in the exceptions may
//! stay or be removed.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use reports::class::{Class, Row, Topic};

use super::enrolment::Roster;
use crate::answers::Answers;
use crate::facts::{Facts, Leaver};
use crate::lookup::key;
use crate::member::Member;
use crate::table::Table;
use crate::{list, names};

impl Facts {
    /// Notes who has left since the `last` summary, and takes their uploads out of `roster`.
    /// Returns the names of these students and uploads.
    pub fn drop_leavers(
        &mut self,
        roster: &mut Roster,
        last: Option<&Class>,
        answers: &Answers,
    ) -> Vec<String> {
        let Some(list) = &roster.list else { return Vec::new() };
        let listed: BTreeSet<&str> = list.lines.iter().map(|line| line.id.as_str()).collect();
        let left = &mut self.noted.left;
        if let Some(last) = last {
            let change = Change { last, roster, listed: &listed, answers };
            change.apply(left);
        }
        left.retain(|id, _| !listed.contains(&**id));
        let uploads: BTreeSet<&String> = left.values().flat_map(|one| &one.uploads).collect();
        let is_left =
            |member: &mut Member| uploads.contains(&member.id) && !listed.contains(&*member.id);
        let shown = |(id, leaver): (&String, &Leaver)| {
            let name = leaver.name.as_ref().filter(|name| *name != id);
            name.map_or_else(|| id.clone(), |name| format!("{id} ({name})"))
        };
        let mut dropped: Vec<String> = left.iter().map(shown).collect();
        for member in roster.members.extract_if(.., is_left) {
            member.questions.iter().for_each(|question| answers.waive(question));
            let with_name = format!("{} (", member.id);
            let is_own = |shown: &mut String| *shown == member.id || shown.starts_with(&with_name);
            let uploads = roster.unlisted.extract_if(.., is_own);
            dropped.extend(uploads.filter(|_| !left.contains_key(&member.id)));
        }
        dropped
    }

    /// Each student who has left.
    pub fn leavers(&self) -> Vec<Member> {
        let member = |(id, Leaver { name, aliases, .. }): (&String, &Leaver)| Member {
            id: id.clone(),
            name: name.clone(),
            aliases: aliases.clone(),
            ..Member::default()
        };
        self.noted.left.iter().map(member).collect()
    }
}

/// The way from the list of the last summary to today's.
struct Change<'a> {
    last: &'a Class,
    roster: &'a Roster,
    /// The students on today's list.
    listed: &'a BTreeSet<&'a str>,
    answers: &'a Answers,
}

impl Change<'_> {
    /// Adds those who have gone to `left`, and removes those who are back.
    fn apply(&self, left: &mut BTreeMap<String, Leaver>) {
        let Some((before, today)) = self.last.list.as_ref().zip(self.roster.list.as_ref()) else {
            return;
        };
        let were: BTreeSet<&str> = before.lines.iter().map(|line| line.id.as_str()).collect();
        let is_new =
            |member: &&Member| self.listed.contains(&*member.id) && !were.contains(&*member.id);
        let newcomers: Vec<&Member> = self.roster.members.iter().filter(is_new).collect();
        let new_keys: BTreeSet<&String> = newcomers.iter().flat_map(|one| &one.aliases).collect();
        let is_gone = |aliases: &BTreeSet<String>| !aliases.iter().any(|it| new_keys.contains(it));
        left.retain(|_, leaver| is_gone(&leaver.aliases));
        // Only in a list of the same kind does another name prove another person.
        let is_same_kind = today.headings.first() == before.headings.first();
        let mut absent = newcomers.iter().filter(|member| member.accounts.is_empty());
        let may_be_renamed = absent.any(|member| !is_same_kind || member.name.is_none());
        for line in before.lines.iter().filter(|line| !self.listed.contains(&*line.id)) {
            let table = Table::of_lines(&before.headings, [line.cells.clone()].into_iter());
            let Ok(table) = table else { continue };
            let Some(row) = table.rows.first() else { continue };
            let aliases = list::aliases(&table, row).into_iter().collect();
            if is_gone(&aliases) {
                let uploads = (!may_be_renamed).then(|| self.uploads(&line.id, &aliases));
                let (name, uploads) = (table.name(row), uploads.unwrap_or_default());
                left.insert(line.id.clone(), Leaver { name, aliases, uploads });
            }
        }
    }

    /// The ids of the uploads of the leaver `id`, who is known by `aliases`. There are none if the
    /// owner was in doubt, or a partner who stays would be left without work.
    fn uploads(&self, id: &str, aliases: &BTreeSet<String>) -> BTreeSet<String> {
        let (rows, members) = (&self.last.submissions, &self.roster.members);
        let own: Vec<&Row> = rows.iter().filter(|row| names::is_in(&row.id, id)).collect();
        let is_own = |path: &Path| own.iter().any(|row| path == Path::new(&row.path));
        let is_stranded = |row: &Row| {
            is_own(row.path.as_ref())
                && members
                    .iter()
                    .any(|one| one.accounts.is_empty() && names::is_in(&row.id, &one.id))
                && !names::is_in(&row.id, id)
        };
        let mut asked = own.iter().flat_map(|row| &row.questions);
        if asked.any(|question| question.topic == Topic::Student) || rows.iter().any(is_stranded) {
            return BTreeSet::new();
        }
        let has_work_in =
            |place: &Path| own.iter().any(|row| Path::new(&row.path).starts_with(place));
        let is_called = |name: &str| name == id || aliases.contains(&key(name));
        let is_theirs = |member: &&Member| {
            let mut given = member.questions.iter().filter_map(|one| self.answers.given(one));
            let was_theirs = is_called(&member.id)
                || member.places.iter().any(|place| has_work_in(place))
                || given.any(is_called);
            was_theirs && rows.iter().all(|row| !names::is_in(&row.id, &member.id))
        };
        let unlisted = members.iter().filter(|member| !self.listed.contains(&*member.id));
        let others = unlisted.filter(is_theirs).map(|member| member.id.clone());
        others.chain([id.to_owned()]).collect()
    }
}
