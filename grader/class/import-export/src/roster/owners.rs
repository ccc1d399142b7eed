//! Asks the instructor who owns an upload if IDs and names do not determine the owner.

use reports::class::{Question, Topic};

use super::author::Author;
use super::matching::{self, LineMatch, Matches};
use crate::answers::{ACCEPT, Answers, answer, confirmation, named_answer, question};
use crate::list::row_aliases;
use crate::lookup::{key, letters_key, mailbox, name_keys};
use crate::names;
use crate::platform::{GroupIds, Identity};
use crate::table::column::Column;
use crate::table::{DEFAULT_GROUP, Table};
use std::collections::BTreeSet;

/// Maximum number of students that a question suggests as the owner of an upload.
const MAX_SUGGESTIONS: usize = 3;
/// Minimum similarity between an upload's label and a suggested owner's ID or name. The similarity
/// is the share of letter pairs that both have in common (Sørensen-Dice coefficient).
const MIN_SIMILARITY: f64 = 0.25;
/// Maximum number of students in a team. A larger group is treated as a tutorial or section, whose
/// members submit individually.
pub(crate) const MAX_TEAM_SIZE: usize = 6;

/// Maximum number of questions about the members of groups that are asked separately.
const MAX_SEPARATE_GROUP_QUESTIONS: usize = 2;

/// The answer that keeps a student's existing upload, although the instructor assigned another
/// upload to that student.
const KEEP_OTHER_UPLOAD: &str = "other";

/// Prefixes that are common in the group names that platforms and students choose.
const GROUP_PREFIXES: [&str; 6] = ["team", "group", "gruppe", "grupo", "equipe", "projectgroup"];

/// Resolves the owners of uploads with a student list and the instructor's answers.
pub(crate) struct OwnerResolver<'a> {
    pub(crate) table: &'a Table,
    /// The student ID for each row of the student list.
    pub(crate) students: &'a [String],
    /// For each row of the student list, whether the row's path already points to a submission.
    pub(crate) has_path: &'a [bool],
    pub(crate) authors: &'a [Author<'a>],
    pub(crate) answers: &'a Answers,
}

impl OwnerResolver<'_> {
    /// Applies the instructor's answers to `matches`. For each author, returns the question that
    /// the instructor still has to answer, if there is one.
    pub(crate) fn resolve_owners(&self, matches: &mut Matches) -> Vec<Option<Question>> {
        let groups = self.table.groups(letters_key);
        let mut open = vec![None; self.authors.len()];
        for line in 0..self.students.len() {
            let Some(LineMatch::Author(index)) = matches.lines[line] else { continue };
            let author = &self.authors[index];
            let name = author.person.and_then(|person| person.name.as_deref()).unwrap_or_default();
            if groups.contains_key(&letters_key(name)) || self.could_be_student(author, line) {
                continue;
            }
            // The ID matches, but the name does not. Some platforms store a group's upload under
            // one member's ID. On any other platform, the ID matched by accident, because it was
            // mistyped or is the ID of a group.
            if !author.has_group_ids(GroupIds::OfMember) {
                matches.set_line(line, None);
                continue;
            }
            let student = &self.students[line];
            let text = format!(
                "The upload of {} has the ID of {student} but a different name, so it may be a \
                 group's upload. Which students does the upload belong to? Answer with the IDs of \
                 all members, separated by commas, or pass the groups with `--groups` or in a \
                 column `group` of the student list.",
                author.label()
            );
            open[index] = self.ask_for_owner(index, &text, Some(line), matches);
        }
        self.combine_questions_about_groups(&mut open, !groups.is_empty());
        let matched = matches.matched_authors();
        for index in (0..self.authors.len()).filter(|index| !matched.contains(index)) {
            let label = self.authors[index].label();
            let text = if label.starts_with(DEFAULT_GROUP) {
                format!(
                    "Moodle shows one upload for all students in `{DEFAULT_GROUP}`, which contains \
                     everybody who has no group. Who did this work? The upload's history on Moodle \
                     shows who submitted it. Answer with one ID, or with several IDs separated by \
                     commas."
                )
            } else {
                format!(
                    "The upload of {label} matches no student on the student list. Which student \
                     does the upload belong to? Answer with any ID from the list, or with several \
                     IDs separated by commas. If the student enrolled recently, download the list \
                     again."
                )
            };
            let rival_lines = self.lines_with_other_upload(index, matches);
            let rivals: Vec<LineMatch> =
                rival_lines.iter().filter_map(|line| matches.lines[*line]).collect();
            open[index] = self.ask_for_owner(index, &text, None, matches);
            for rival in rivals.into_iter().map(LineMatch::author) {
                open[rival] = open[rival].take().or_else(|| open[index].clone());
            }
        }
        open
    }

    /// Replaces the `open` questions about the members of groups with one question about their
    /// cause, which is that the groups are missing or wrong.
    fn combine_questions_about_groups(&self, open: &mut [Option<Question>], has_groups: bool) {
        let parts: Vec<Question> = open.iter().flatten().cloned().collect();
        if parts.len() <= MAX_SEPARATE_GROUP_QUESTIONS {
            return;
        }
        let shared = self.answers.combine(&parts, &[]);
        let cause = if has_groups {
            "the roster or the column `group` has no groups with these names"
        } else {
            "the student list has no column `group`"
        };
        let text = format!(
            "{} uploads seem to belong to groups, but {cause}. Should each upload count only for \
             the student whose ID it has, and for any listed partners? If not, pass the roster of \
             this lab's group set with `--groups`, or put its groups in a column `group`.",
            parts.len()
        );
        let meaning = "yes, add no other partners";
        let combined = confirmation(Topic::Student, &[], &text, "no-partner", meaning);
        let combined = Question { id: shared.id, ..combined };
        for (question, choice) in open.iter_mut().filter(|slot| slot.is_some()).zip(shared.choices)
        {
            *question = choice.is_none().then(|| combined.clone());
        }
    }

    /// Asks who owns the upload of the author at `index`, and applies the answer to `matches`.
    /// `matched_line` is the row that currently has the upload. Returns the question that the
    /// instructor still has to answer, if any.
    fn ask_for_owner(
        &self,
        index: usize,
        text: &str,
        matched_line: Option<usize>,
        matches: &mut Matches,
    ) -> Option<Question> {
        let prefix_line = self.line_with_name_prefix(index, matches);
        let rival = prefix_line.and_then(|line| matches.lines[line]).map(LineMatch::author);
        let contents = [Some(index), rival].into_iter().flatten();
        let contents: String = contents.map(|index| self.authors[index].upload.content()).collect();
        let prompt = question(Topic::Student, &["whose", &self.authors[index].key()], text);
        let mut prompt = self.answers.extend_id(prompt, &[&contents]);
        let rival_lines = self.lines_with_other_upload(index, matches);
        for student in rival_lines.iter().map(|line| &self.students[*line]) {
            prompt.answers.push(answer(
                student,
                &format!("grade this upload for {student}, instead of that student's other upload"),
            ));
        }
        for line in self.most_similar_lines(index, matches) {
            let name = self.table.name(&self.table.rows[line]);
            let student = &self.students[line];
            let name = name.filter(|name| name != student).map(|name| format!(" ({name})"));
            let owner = format!("{student}{}", name.unwrap_or_default());
            prompt.answers.push(match matched_line.map(|current| &self.students[current]) {
                Some(current) => answer(
                    &format!("{current},{student}"),
                    &format!("grade the upload for both {current} and {owner}"),
                ),
                None => answer(student, &format!("grade the upload for {owner}")),
            });
        }
        prompt.answers.push(match matched_line {
            Some(current) => named_answer(
                ACCEPT,
                "no-partner",
                &format!("grade the upload for {} only", self.students[current]),
            ),
            None => named_answer(
                ACCEPT,
                "nobody",
                "do not assign the upload to any student on the student list",
            ),
        });
        let stored_choice = self.answers.stored_choice(&prompt);
        let lines =
            |choice: &str| self.parse_choice(choice, stored_choice == Some(choice), matches);
        let is_valid = |choice: &str| choice == ACCEPT || lines(choice).is_some();
        // The instructor may answer that the upload belongs to no student on the list. That answer
        // must expire when a new student enrols, so pass the IDs of the listed students.
        let mut listed: Vec<&str> = self.students.iter().map(String::as_str).collect();
        listed.sort_unstable();
        let listed = if matched_line.is_none() { &listed[..] } else { &[] };
        let Some(choice) = self.answers.choice_if(&prompt, is_valid, listed) else {
            return Some(prompt);
        };
        let lines = lines(&choice).filter(|_| choice != ACCEPT)?;
        if let Some(current) = matched_line.filter(|current| !lines.contains(current)) {
            matches.set_line(current, None);
        }
        let mut open = None;
        for line in lines.into_iter().filter(|line| Some(*line) != matched_line) {
            let rival = matches.lines[line].map(LineMatch::author).filter(|rival| *rival != index);
            if let Some(rival) = rival.filter(|_| Some(line) != prefix_line) {
                let prompt = self.two_uploads_question(line, index, rival);
                match self.answers.choice(&prompt).as_deref() {
                    Some(KEEP_OTHER_UPLOAD) => continue,
                    Some(_) => {}
                    // The answer that was just given says which upload to grade.
                    None if rival_lines.contains(&line) && stored_choice != Some(&choice) => {
                        self.answers.accept(&prompt);
                    }
                    None => open = open.or(Some(prompt)),
                }
            }
            matches.assign(line, index);
        }
        open
    }

    /// Builds a question for the instructor: which of two uploads should be graded for the student
    /// in row `line`?
    ///
    /// `given` and `rival` are indices into `authors`. `given` is the author of the upload that the
    /// instructor assigned to the student. `rival` is the author of the upload that the student
    /// already had.
    fn two_uploads_question(&self, line: usize, given: usize, rival: usize) -> Question {
        let (student, authors) =
            (&self.students[line], [given, rival].map(|index| self.authors[index]));
        let [given, rival] = authors.map(|author| author.label());
        let text = format!(
            "You assigned the upload of {given} to {student}, but {student} already has the upload \
             of {rival}. Which upload should be graded?"
        );
        let contents = authors.map(|author| author.upload.content()).concat();
        let facts = [student, &*contents];
        let mut prompt = confirmation(
            Topic::Student,
            &facts,
            &text,
            "assigned-upload",
            &format!("grade the upload of {given}"),
        );
        prompt.answers.insert(
            0,
            named_answer(
                KEEP_OTHER_UPLOAD,
                "existing-upload",
                &format!("grade the upload of {rival}"),
            ),
        );
        prompt
    }

    /// Checks whether the upload of the author at `index` looks like a second version of another
    /// upload, judging by their names. For example, `ann_v2` looks like a version of `ann`. If so,
    /// returns the row of the student list that is matched with the other upload (`ann`).
    fn line_with_name_prefix(&self, index: usize, matches: &Matches) -> Option<usize> {
        let name = |index: usize| self.authors[index].upload.name.to_string_lossy();
        // Skip uploads that are named by a platform's ID, because a student cannot add a suffix to
        // such a name.
        let upload_name = self.authors[index].person.is_none().then(|| name(index))?;
        let is_prefix = |found: LineMatch| {
            let rest = upload_name.strip_prefix(&*name(found.author()));
            rest.is_some_and(|rest| rest.starts_with(['-', '_', ' ', '.']))
        };
        matches.lines.iter().position(|found| found.is_some_and(is_prefix))
    }

    /// Returns the rows of the students who have an upload, but may also own the upload of the
    /// author at `index`. For example, a student may have a second account on the platform.
    fn lines_with_other_upload(&self, index: usize, matches: &Matches) -> BTreeSet<usize> {
        let author = &self.authors[index];
        let keys: Vec<String> = if let Some(person) = author.person {
            let ids = [&person.school_id, &person.email].into_iter().flatten();
            let names = person.name.iter().flat_map(|name| name_keys(name));
            ids.flat_map(|id| [key(id), mailbox(id)]).chain(names).collect()
        } else {
            let name = author.label();
            let words = name.split(['_', '-', ' ', '.']).filter(|word| word.len() > 2);
            words.map(key).chain([letters_key(&name)]).collect()
        };
        let may_own = |line: &usize| {
            matches.lines[*line].is_some()
                && row_aliases(self.table, &self.table.rows[*line])
                    .iter()
                    .any(|id| keys.contains(id))
        };
        let lines = (0..self.students.len()).filter(may_own);
        lines.chain(self.line_with_name_prefix(index, matches)).collect()
    }

    /// Returns the rows of the students in `choice`, which is one ID or several IDs separated by
    /// commas.
    ///
    /// All IDs must match, unless the choice is stored from an earlier invocation (`is_stored`).
    /// Some students in a stored choice may have left the class since then.
    fn parse_choice(&self, choice: &str, is_stored: bool, matches: &Matches) -> Option<Vec<usize>> {
        let line = |name: &str| {
            // The summary shows a student under the ID of the student's upload.
            let has_row_id = |found: &Option<LineMatch>| {
                let Some(LineMatch::Author(index)) = found else { return false };
                self.authors[*index].id_and_name().0 == name
            };
            let line = matching::find_line(self.table, self.students, name)
                .or_else(|| matches.lines.iter().position(has_row_id));
            line.filter(|line| !self.has_path[*line])
        };
        line(choice).map(|line| vec![line]).or_else(|| {
            let found: Vec<usize> = choice.split(',').filter_map(line).collect();
            let needed = if is_stored { 1 } else { choice.split(',').count() };
            (found.len() >= needed).then_some(found)
        })
    }

    /// Returns the rows to suggest as owners for the author at `index`. These rows have no upload
    /// yet, and their IDs or names are the most similar to the author's label. If only a few rows
    /// have no upload, all of them are suggested, however different their names are.
    fn most_similar_lines(&self, index: usize, matches: &Matches) -> Vec<usize> {
        let author_key = letters_key(&self.authors[index].key());
        let similarity = |line: usize| {
            let cells = self
                .table
                .identifying()
                .chain(self.table.first(Column::Group))
                .map(|column| letters_key(&self.table.rows[line].cells[column]));
            cells.map(|cell| strsim::sorensen_dice(&cell, &author_key)).fold(0.0, f64::max)
        };
        let is_free = |line: &usize| matches.lines[*line].is_none() && !self.has_path[*line];
        let mut free: Vec<(usize, f64)> =
            (0..self.students.len()).filter(is_free).map(|line| (line, similarity(line))).collect();
        if free.len() > MAX_SUGGESTIONS {
            free.retain(|(_, similarity)| *similarity >= MIN_SIMILARITY);
        }
        free.sort_by(|a, b| b.1.total_cmp(&a.1));
        free.into_iter().take(MAX_SUGGESTIONS).map(|(line, _)| line).collect()
    }

    /// Returns `true` if the name or email address that the platform gives for `author` could
    /// belong to the student in the row `line`.
    fn could_be_student(&self, author: &Author<'_>, line: usize) -> bool {
        let (table, row) = (self.table, &self.table.rows[line]);
        let Some(person) = author.person else { return true };
        let name = letters_key(person.name.as_deref().unwrap_or_default());
        let has_same_email = person.email.as_deref().is_some_and(|email| {
            let mut cells = table.identifying().map(|column| key(&row.cells[column]));
            cells.any(|cell| cell == key(email) || cell == mailbox(email))
        });
        // With anonymous marking, a platform may call every student "Participant".
        if name.is_empty() || name == "participant" || has_same_email {
            return true;
        }
        let Some(listed) = table.name(row) else { return !is_group_name(&name) };
        // Also try each word without its non-ASCII letters, because some platforms drop those
        // letters.
        let forms = |word: &str| {
            [letters_key(word), letters_key(&word.replace(|c: char| !c.is_ascii(), ""))]
        };
        let is_part = |form: &String| form.chars().count() > 1 && name.contains(form);
        let words = listed.split(|c: char| c.is_ascii() && !c.is_ascii_alphanumeric());
        let shared_words = words.filter(|word| forms(word).iter().any(is_part)).count();
        let is_whole = name_keys(&listed).iter().any(|whole| name.ends_with(whole));
        // On some platforms, a group's upload has the ID of one member. Require two matching words
        // of the name on these platforms, because a group's name often includes one word from each
        // member's name.
        let needed = if author.has_group_ids(GroupIds::OfMember) { 2 } else { 1 };
        is_whole || (shared_words >= needed && !is_group_name(&name))
    }

    /// If a team has exactly one upload, assigns that upload to the team members who have none.
    ///
    /// The instructor is asked only if the student list spells the team's name in several ways, or
    /// if the team is so large that it may be a tutorial. For each row, returns the question that
    /// the instructor still has to answer, if there is one.
    pub(crate) fn resolve_partners(&self, matches: &mut Matches) -> Vec<Option<Question>> {
        let mut open = vec![None; self.students.len()];
        let exact: BTreeSet<Vec<usize>> = self.table.groups(names::plain).into_values().collect();
        let similar =
            self.table.groups(letters_key).into_values().filter(|lines| !exact.contains(lines));
        for lines in exact.iter().cloned().chain(similar) {
            let is_certain = exact.contains(&lines) && lines.len() <= MAX_TEAM_SIZE;
            let mut authors = lines.iter().filter_map(|line| Some(matches.lines[*line]?.author()));
            let Some(index) = authors.next() else { continue };
            if authors
                .any(|other| self.authors[other].upload_index != self.authors[index].upload_index)
            {
                continue;
            }
            let shown = self.authors[index].label();
            for line in lines {
                if matches.lines[line].is_some() || self.has_path[line] {
                    continue;
                }
                let group =
                    self.table.cell(&self.table.rows[line], Column::Group).unwrap_or_default();
                let text = format!(
                    "This student has no upload, but seems to be in the same group (`{group}`) as \
                     {shown}, who has an upload. Should that upload be graded for both students?"
                );
                let facts = ["partner", &self.students[line], &self.authors[index].key()];
                let prompt = confirmation(
                    Topic::Upload,
                    &facts,
                    &text,
                    "no-submission",
                    "record that this student submitted nothing",
                );
                let mut prompt =
                    self.answers.extend_id(prompt, &[&self.authors[index].upload.content()]);
                prompt.answers.insert(
                    0,
                    named_answer(
                        "partner",
                        "partner-upload",
                        &format!("grade the upload of {shown} for this student too"),
                    ),
                );
                // Earlier versions asked this question even for a team whose name is always spelled
                // the same. The answers that those versions stored still apply.
                let choice = if is_certain {
                    Some(
                        self.answers
                            .choice_for_former_id(&prompt.id)
                            .unwrap_or("partner")
                            .to_owned(),
                    )
                } else {
                    self.answers.choice(&prompt)
                };
                match choice.as_deref() {
                    Some(ACCEPT) => {}
                    Some(_) => matches.set_line(line, Some(LineMatch::Partner(index))),
                    None => open[line] = Some(prompt),
                }
            }
        }
        open
    }
}

/// Returns `true` if the normalized name in `letters` looks like a group name. For example, `team3`
/// is a group name, but `teamanjo` is not.
fn is_group_name(letters: &str) -> bool {
    let rest = GROUP_PREFIXES.iter().find_map(|word| letters.strip_prefix(word));
    rest.is_some_and(|rest| rest.chars().count() < 2 || rest.contains(|c: char| c.is_ascii_digit()))
}

/// Returns the unanswered question about the owner of an upload, for a class that has no student
/// list. The instructor is asked if the upload comes from a platform, and either names no student
/// or looks like the upload of a group.
pub(crate) fn question_without_list(author: &Author<'_>, answers: &Answers) -> Option<Question> {
    author.platform()?;
    let shown = author.label();
    let issue = match author.person {
        None => "does not identify any student",
        Some(person) if author.is_identified_by(Identity::Email) || person.email.is_some() => {
            return None;
        }
        Some(person) if is_group_name(&letters_key(person.name.as_ref().unwrap_or(&person.id))) => {
            "seems to belong to a group"
        }
        Some(_) => return None,
    };
    let text = format!(
        "The upload {shown} {issue}. Should the upload stay a single row in the summary? If not, \
         assign the upload to its students with a student list (--list) that has a column `team`."
    );
    let prompt = confirmation(
        Topic::Student,
        &["unnamed", &author.key()],
        &text,
        "single-row",
        "keep a single row for the upload",
    );
    let prompt = answers.extend_id(prompt, &[&author.upload.content()]);
    answers.choice(&prompt).is_none().then_some(prompt)
}
