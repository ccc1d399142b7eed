//! Matches the students of a class to their rows in the summary of an earlier lab.
//!
//! A student may have a different ID in each lab, so rows are matched by every identifier from the
//! student lists and the platforms. No row is matched to two students.

use std::collections::{BTreeMap, BTreeSet};

use class_import_export::lookup::{key, mailbox, name_keys};
use class_import_export::member::Member;
use class_import_export::table::column::Column;
use reports::class::{Class, Row, Topic};

/// The keys that identify a student in another lab. From most to least reliable, the three sets
/// contain exact identifiers, possible logins (such as the part of an email address before the
/// `@`), and the student's name.
pub(crate) type StudentKeys = [BTreeSet<StudentKey>; 3];

/// A normalized identifier of a student. An exact identifier includes the column of the student
/// list that it came from, and matches only identifiers from the same column. The column is `None`
/// for a possible login and for a name.
type StudentKey = (Option<Column>, String);

/// The positions of the exact identifiers and of the name in `StudentKeys`.
const EXACT_TIER: usize = 0;
const NAME_TIER: usize = 2;

/// The rows of one student in a summary. A student with several packages has several rows.
#[derive(Clone)]
pub(crate) struct StudentRows<'a> {
    pub(crate) id: &'a str,
    pub(crate) rows: Vec<&'a Row>,
}

impl<'a> StudentRows<'a> {
    /// Groups the rows of `summary` by student.
    pub(crate) fn from_summary(summary: &'a Class) -> Vec<Self> {
        // The rows of one student have the same top folder, name and columns. Different students
        // can share a top folder if the student list gives paths such as `section1/ann`.
        let mut by_folder = BTreeMap::<&str, BTreeMap<_, Vec<&Row>>>::new();
        for row in &summary.submissions {
            let students = by_folder.entry(row.id.split('/').next().unwrap_or_default());
            students.or_default().entry((&row.name, &row.columns)).or_default().push(row);
        }
        let mut all = Vec::new();
        for (folder, students) in by_folder {
            let is_shared = students.len() > 1;
            for rows in students.into_values() {
                all.push(Self { id: if is_shared { &rows[0].id } else { folder }, rows });
            }
        }
        all
    }

    pub(crate) fn used_days(&self) -> u64 {
        self.rows.iter().filter_map(|row| row.grace).map(|days| days.used).max().unwrap_or(0)
    }

    /// Returns the number of extra grace days that the lab's exceptions table grants to the
    /// student.
    pub(crate) fn extra_days(&self) -> Option<u64> {
        self.rows.iter().filter_map(|row| row.grace?.extra).max()
    }

    /// Returns whether the student's grade is outdated or under review.
    pub(crate) fn is_unsettled(&self) -> bool {
        self.rows.iter().any(|row| {
            row.is_outdated
                || row.questions.iter().any(|question| question.topic != Topic::Gradebook)
        })
    }

    /// Returns whether any version that the student submitted was late, even a version that is not
    /// used for the grade.
    pub(crate) fn has_late_work(&self) -> bool {
        self.rows.iter().any(|row| {
            let of_hand_ins = row.hand_ins.iter().map(|hand_in| hand_in.days_late);
            of_hand_ins.chain([row.days_late]).flatten().any(|days| days > 0)
        })
    }

    fn keys(&self, prefix: &str) -> StudentKeys {
        let Row { id, name, columns, .. } = self.rows[0];
        let mut keys = student_keys(self.id, prefix, name.as_deref(), columns);
        if id != self.id {
            keys[EXACT_TIER].insert((Some(Column::Id), key(id)));
        }
        keys
    }
}

/// The result of matching the students of the current lab (the members) to the students of an
/// earlier lab.
pub(crate) struct Matching {
    /// For each student of the current lab, the index of the same student in the earlier lab.
    /// `None` if no match was found.
    pub(crate) students: Vec<Option<usize>>,
    /// Indices of the earlier lab's unmatched students who share an identifier or a name with a
    /// student of the current lab.
    pub(crate) doubtful: BTreeSet<usize>,
}

/// Returns, for each of `members`, the identifiers by which the student can be found in another
/// lab.
pub(crate) fn member_keys(members: &[Member]) -> Vec<StudentKeys> {
    let prefix =
        shared_prefix(members.iter().filter(|member| member.is_author).map(|member| &*member.id));
    let keys_of_member =
        |member: &Member| student_keys(&member.id, prefix, member.name.as_deref(), &member.columns);
    members.iter().map(keys_of_member).collect()
}

/// Matches the `members` of this class to the `students` of an earlier lab.
pub(crate) fn match_students(members: &[StudentKeys], students: &[StudentRows<'_>]) -> Matching {
    let rows = students.iter().flat_map(|student| &student.rows);
    let prefix = shared_prefix(rows.filter(|row| !row.hand_ins.is_empty()).map(|row| &*row.id));
    let keys: Vec<StudentKeys> = students.iter().map(|student| student.keys(prefix)).collect();
    match_keys(members, &keys)
}

/// Matches the students of the current lab (`members`) to the `students` of an earlier lab, in
/// three rounds (tiers). The first round compares exact identifiers, the second compares possible
/// logins, and the third compares names. A member and a student are matched if each is the other's
/// only candidate.
fn match_keys(members: &[StudentKeys], students: &[StudentKeys]) -> Matching {
    let mut matches = vec![None; members.len()];
    let mut doubtful = BTreeSet::new();
    // For each student of the earlier lab, the members who were candidates in the previous rounds.
    // A later round uses less reliable keys, so it can only choose among these members.
    let mut rivals = BTreeMap::<usize, BTreeSet<usize>>::new();
    for tier in EXACT_TIER..=NAME_TIER {
        let mut index = BTreeMap::<&StudentKey, Vec<usize>>::new();
        for (student, keys) in students.iter().enumerate() {
            for key in &keys[tier] {
                index.entry(key).or_default().push(student);
            }
        }
        let taken: BTreeSet<usize> = matches.iter().flatten().copied().collect();
        let mut claims = BTreeMap::<usize, BTreeSet<usize>>::new();
        let mut only_candidates = Vec::new();
        for (member, keys) in members.iter().enumerate().filter(|(at, _)| matches[*at].is_none()) {
            let found = keys[tier].iter().filter_map(|key| index.get(key)).flatten().copied();
            let mut candidates: BTreeSet<usize> = found.collect();
            doubtful.extend(&candidates);
            candidates.retain(|student| {
                let is_other_person = tier == NAME_TIER && contradicts(keys, &students[*student]);
                !is_other_person
                    && !taken.contains(student)
                    && rivals.get(student).is_none_or(|rivals| rivals.contains(&member))
            });
            for student in &candidates {
                claims.entry(*student).or_default().insert(member);
            }
            if candidates.len() == 1 {
                only_candidates.extend(candidates.first().map(|student| (member, *student)));
            }
        }
        for (member, student) in only_candidates {
            matches[member] = (claims[&student].len() == 1).then_some(student);
        }
        rivals.extend(claims);
    }
    for student in matches.iter().flatten() {
        doubtful.remove(student);
    }
    Matching { students: matches, doubtful }
}

/// Returns whether the keys must belong to two different people. This is the case if both have a
/// login, both have a student number or both have an email address, and the two values differ.
fn contradicts(first: &StudentKeys, second: &StudentKeys) -> bool {
    [Column::Login, Column::Number, Column::Email].into_iter().any(|column| {
        let [first, second] = [first, second].map(|keys| {
            keys[EXACT_TIER].iter().filter(|key| key.0 == Some(column)).collect::<BTreeSet<_>>()
        });
        !first.is_empty() && !second.is_empty() && first.is_disjoint(&second)
    })
}

/// Returns the keys that identify the student `id` across labs. `prefix` is a lab-specific prefix
/// that `id` may start with.
fn student_keys(
    id: &str,
    prefix: &str,
    name: Option<&str>,
    columns: &BTreeMap<String, String>,
) -> StudentKeys {
    let mut exact_keys = BTreeSet::new();
    let mut is_id_stable = true;
    let cells =
        columns.iter().filter_map(|(heading, cell)| Some((Column::from_heading(heading)?, cell)));
    for (column, cell) in cells.filter(|(_, cell)| !cell.is_empty()) {
        match column {
            // Do not match by a Moodle participant number, because it is valid for only one
            // assignment.
            Column::Identifier if cell.starts_with("Participant ") => is_id_stable = false,
            Column::Id | Column::Identifier | Column::Number | Column::Login | Column::Email => {
                exact_keys.insert((Some(column), key(cell)));
            }
            _ => {}
        }
    }
    let mut loose_keys = BTreeSet::new();
    if is_id_stable {
        exact_keys.insert((Some(Column::Id), key(id)));
        loose_keys.extend([key(id.trim_prefix(prefix)), mailbox(id)]);
    }
    let logins = columns.iter().filter(|(heading, _)| {
        matches!(Column::from_heading(heading), Some(Column::Login | Column::Email))
    });
    loose_keys.extend(logins.flat_map(|(_, cell)| [key(cell), mailbox(cell)]));
    loose_keys.remove("");
    let loose_keys = loose_keys.into_iter().map(|key| (None, key));
    let name_keys = name_keys(name.unwrap_or_default()).into_iter().map(|key| (None, key));
    [exact_keys, loose_keys.collect(), name_keys.collect()]
}

/// Returns the longest prefix of all `ids` that ends with `-` or `_`, such as `lab3-` for
/// `lab3-ann`. Returns an empty string if there is no such prefix.
fn shared_prefix<'a>(mut ids: impl Iterator<Item = &'a str> + Clone) -> &'a str {
    let first = ids.next().unwrap_or_default();
    let mut prefixes = first.rmatch_indices(['-', '_']).map(|(index, _)| &first[..=index]);
    prefixes.find(|prefix| ids.clone().all(|id| id.starts_with(prefix))).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Parses students in the form `id,name,email`, separated by semicolons.
    fn parse_students(text: &str) -> Vec<StudentKeys> {
        let parse = |student: &str| {
            let mut cells = student.split(',');
            let id = cells.next().expect("an ID");
            let name = cells.next();
            let columns = cells.map(|email| ("email".to_owned(), email.to_owned())).collect();
            student_keys(id, "", name, &columns)
        };
        text.split(';').map(parse).collect()
    }

    #[test]
    fn result_from_an_earlier_lab_is_never_matched_to_two_students() {
        for (members, earlier, expected, is_doubtful) in [
            ("b,Ann Lee;a,Ann Lee", "a,Ann Lee", &[None, Some(0)][..], false),
            ("b,Ann Lee", "a,Lee Ann", &[Some(0)], false),
            ("b,Ann Lee;c,Ann Lee", "a,Ann Lee", &[None, None], true),
            ("c,Ann Lee", "a,Ann Lee;b,Ann Lee", &[None], true),
            ("a,Ann Lee;c,Ann Lee", "a,Ann Lee;b,Ann Lee", &[Some(0), Some(1)], false),
            ("b,Ann Lee,b@x", "a,Ann Lee,a@x", &[None], true),
            ("b,Ann Lee", "a,Ann Lee,a@x", &[Some(0)], false),
            ("1,Al,a@x;2,Ann,a@y", "a,Ann", &[None, Some(0)], false),
            ("1,Al,a@x;2,Bo,a@y;3,Ann", "a,Ann", &[None, None, None], true),
            ("b,Bob", "a,Ann", &[None], false),
        ] {
            let matching = match_keys(&parse_students(members), &parse_students(earlier));
            assert_eq!(matching.students, expected, "{members}");
            assert_eq!(!matching.doubtful.is_empty(), is_doubtful, "{members}");
        }
    }
}
