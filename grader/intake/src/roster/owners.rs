//! Questions about whose work an upload is, where ids and names do not say it for certain.

use reports::class::{Question, Topic};

use super::matching::{self, Author, Match, Matches};
use crate::answers::{ACCEPT, Answers, answer, doubt, question};
use crate::lookup::{key, letters, mailbox, name_keys};
use crate::names;
use crate::platform::{GroupIds, Identity};
use crate::table::Table;
use crate::table::column::Column;
use std::collections::BTreeSet;

/// Students who are offered as the owner of an upload.
const OFFERED: usize = 3;
/// A larger group is a tutorial or a section, whose members hand in alone.
pub(crate) const MAX_TEAM: usize = 6;

/// The answer by which a student keeps an upload, although another was given to them.
const OTHER: &str = "other";

/// Beginnings of names that platforms and students give to groups.
const GROUP_WORDS: [&str; 6] = ["team", "group", "gruppe", "grupo", "equipe", "projectgroup"];

/// A list, and the uploads that are to be found in it.
pub(crate) struct Owners<'a> {
    pub(crate) table: &'a Table,
    /// The id of each line's student.
    pub(crate) students: &'a [String],
    /// Whether each line has its submission already, by its path.
    pub(crate) has_path: &'a [bool],
    pub(crate) authors: &'a [Author<'a>],
    pub(crate) answers: &'a Answers,
}

impl Owners<'_> {
    /// Applies the instructor's answers to `matches`. Returns the open question of each author.
    pub(crate) fn settle(&self, matches: &mut Matches) -> Vec<Option<Question>> {
        let groups = self.table.groups(letters);
        let mut open = vec![None; self.authors.len()];
        for line in 0..self.students.len() {
            let Some(Match::Author(at)) = matches.lines[line] else { continue };
            let author = &self.authors[at];
            let name = author.person.and_then(|it| it.name.as_deref()).unwrap_or_default();
            if groups.contains_key(&letters(name)) || self.resembles(author, line) {
                continue;
            }
            // Elsewhere the match is an accident: a mistyped id, or a group's own number.
            if !author.has_group_ids(GroupIds::OfMember) {
                matches.set_line(line, None);
                continue;
            }
            let student = &self.students[line];
            let text = format!(
                "{} has the id of {student} and another name, as a group's upload has: whose is \
                 it? Name all members with commas between them, or add a column `group` to the \
                 list.",
                author.shown()
            );
            open[at] = self.ask(at, &text, Some(line), matches);
        }
        let taken = matches.taken();
        for at in (0..self.authors.len()).filter(|at| !taken.contains(at)) {
            let text = format!(
                "The list has nobody for the upload of {}: whose is it? If the student has \
                 enrolled since, download the list again. Any id on the list is an answer, and so \
                 are several with commas between them.",
                self.authors[at].shown()
            );
            let earlier = self.namesake(at, matches).and_then(|line| matches.lines[line]);
            open[at] = self.ask(at, &text, None, matches);
            if let Some(earlier) = earlier.filter(|it| open[it.author()].is_none()) {
                let asked = open[at].clone();
                open[earlier.author()] = asked;
            }
        }
        open
    }

    /// Asks whose the upload of the author `at` is, which has the line `own` so far.
    fn ask(
        &self,
        at: usize,
        text: &str,
        own: Option<usize>,
        matches: &mut Matches,
    ) -> Option<Question> {
        let namesake = self.namesake(at, matches);
        let rival = namesake.and_then(|line| matches.lines[line]).map(Match::author);
        let contents = [Some(at), rival].into_iter().flatten();
        let contents: String = contents.map(|at| self.authors[at].upload.content()).collect();
        let asked = question(Topic::Student, &["whose", &self.authors[at].shown()], text);
        let mut asked = self.answers.resting_on(asked, &[&contents]);
        if let Some(student) = namesake.map(|line| &self.students[line]) {
            asked.answers.push(answer(student, &format!("it replaces the upload of {student}")));
        }
        for line in self.likeliest(at, matches) {
            let name = self.table.name(&self.table.rows[line]);
            let student = &self.students[line];
            let name = name.filter(|it| it != student).map(|it| format!(" ({it})"));
            let whose = format!("{student}{}", name.unwrap_or_default());
            asked.answers.push(match own.map(|own| &self.students[own]) {
                Some(own) => answer(&format!("{own},{student}"), &format!("{whose} is a member")),
                None => answer(student, &format!("it belongs to {whose}")),
            });
        }
        asked.answers.push(match own {
            Some(own) => answer(ACCEPT, &format!("it belongs to {} alone", self.students[own])),
            None => answer(ACCEPT, "it belongs to nobody on the list"),
        });
        let given = self.answers.given(&asked);
        let lines = |choice: &str| self.lines(choice, given == Some(choice));
        let fits = |choice: &str| choice == ACCEPT || lines(choice).is_some();
        // That an upload is nobody's holds only until somebody enrols.
        let mut listed: Vec<&str> = self.students.iter().map(String::as_str).collect();
        listed.sort_unstable();
        let listed = if own.is_none() { &listed[..] } else { &[] };
        let Some(choice) = self.answers.choice_if(&asked, fits, listed) else { return Some(asked) };
        let lines = lines(&choice).filter(|_| choice != ACCEPT)?;
        if let Some(own) = own.filter(|own| !lines.contains(own)) {
            matches.set_line(own, None);
        }
        let mut open = None;
        for line in lines.into_iter().filter(|line| Some(*line) != own) {
            let rival = matches.lines[line].map(Match::author).filter(|rival| *rival != at);
            if let Some(rival) = rival.filter(|_| Some(line) != namesake) {
                let asked = self.which(line, at, rival);
                match self.answers.choice(&asked).as_deref() {
                    Some(OTHER) => continue,
                    Some(_) => {}
                    None => open = open.or(Some(asked)),
                }
            }
            matches.assign(line, at);
        }
        open
    }

    /// Asks which counts for `line`: the upload of the author `given`, or that of its `rival`.
    fn which(&self, line: usize, given: usize, rival: usize) -> Question {
        let (student, authors) = (&self.students[line], [given, rival].map(|at| self.authors[at]));
        let [given, rival] = authors.map(|author| author.shown());
        let text = format!(
            "The upload of {given} was given to {student}, who also has that of {rival}: which \
             counts?"
        );
        let contents = authors.map(|author| author.upload.content()).concat();
        let facts = [student, &*contents];
        let mut asked = doubt(Topic::Student, &facts, &text, &format!("grade that of {given}"));
        asked.answers.insert(0, answer(OTHER, &format!("grade that of {rival}")));
        asked
    }

    /// The line whose upload's name begins that of the author `at`, as `ann` begins `ann_v2`.
    fn namesake(&self, at: usize, matches: &Matches) -> Option<usize> {
        let name = |at: usize| self.authors[at].upload.name.to_string_lossy();
        // A platform's ids are no names that a student could have varied.
        let own = self.authors[at].person.is_none().then(|| name(at))?;
        let begins = |found: Match| {
            let rest = own.strip_prefix(&*name(found.author()));
            rest.is_some_and(|rest| rest.starts_with(['-', '_', ' ', '.']))
        };
        matches.lines.iter().position(|found| found.is_some_and(begins))
    }

    /// The lines that `choice` names: one student, or several between commas. Of a group that
    /// `was_given` in an earlier call, some may have left since.
    fn lines(&self, choice: &str, was_given: bool) -> Option<Vec<usize>> {
        let line = |name: &str| {
            let line = matching::line_called(self.table, self.students, name);
            line.filter(|line| !self.has_path[*line])
        };
        line(choice).map(|line| vec![line]).or_else(|| {
            let found: Vec<usize> = choice.split(',').filter_map(line).collect();
            let needed = if was_given { 1 } else { choice.split(',').count() };
            (found.len() >= needed).then_some(found)
        })
    }

    /// The students without an upload whose ids or names are most like the author's.
    fn likeliest(&self, at: usize, matches: &Matches) -> Vec<usize> {
        let shown = letters(&self.authors[at].shown());
        let likeness = |line: usize| {
            let cells =
                self.table.identifying().map(|it| letters(&self.table.rows[line].cells[it]));
            cells.map(|cell| strsim::sorensen_dice(&cell, &shown)).fold(0.0, f64::max)
        };
        let is_free = |line: &usize| matches.lines[*line].is_none() && !self.has_path[*line];
        let mut free: Vec<(usize, f64)> =
            (0..self.students.len()).filter(is_free).map(|it| (it, likeness(it))).collect();
        free.sort_by(|a, b| b.1.total_cmp(&a.1));
        free.into_iter().take(OFFERED).map(|(line, _)| line).collect()
    }

    /// Whether the platform's name or address for `author` can be that of the student in `line`.
    fn resembles(&self, author: &Author<'_>, line: usize) -> bool {
        let (table, row) = (self.table, &self.table.rows[line]);
        let Some(person) = author.person else { return true };
        let name = letters(person.name.as_deref().unwrap_or_default());
        let has_address = person.email.as_deref().is_some_and(|email| {
            let mut cells = table.identifying().map(|at| key(&row.cells[at]));
            cells.any(|cell| cell == key(email) || cell == mailbox(email))
        });
        // A platform may call everybody so under anonymous marking.
        if name.is_empty() || name == "participant" || has_address {
            return true;
        }
        let Some(listed) = table.name(row) else { return !is_group_name(&name) };
        // Some platforms drop the letters that are not ASCII.
        let forms =
            |word: &str| [letters(word), letters(&word.replace(|it: char| !it.is_ascii(), ""))];
        let is_part = |form: &String| form.chars().count() > 1 && name.contains(form);
        let words = listed.split(|it: char| it.is_ascii() && !it.is_ascii_alphanumeric());
        let shared = words.filter(|word| forms(word).iter().any(is_part)).count();
        let is_whole = name_keys(&listed).iter().any(|whole| name.ends_with(whole));
        // Groups call themselves after their members, and may have one member's id.
        let needed = if author.has_group_ids(GroupIds::OfMember) { 2 } else { 1 };
        is_whole || (shared >= needed && !is_group_name(&name))
    }

    /// Gives each student without an upload that of their team, if it has exactly one. That is
    /// asked about only if the list spells the team's name in several ways. Returns the open
    /// question of each line.
    pub(crate) fn settle_partners(&self, matches: &mut Matches) -> Vec<Option<Question>> {
        let mut open = vec![None; self.students.len()];
        let exact: BTreeSet<Vec<usize>> = self.table.groups(names::plain).into_values().collect();
        let similar =
            self.table.groups(letters).into_values().filter(|lines| !exact.contains(lines));
        for lines in exact.iter().cloned().chain(similar) {
            let is_exact = exact.contains(&lines);
            if lines.len() > MAX_TEAM {
                continue;
            }
            let mut authors = lines.iter().filter_map(|line| Some(matches.lines[*line]?.author()));
            let Some(at) = authors.next() else { continue };
            if authors.any(|other| self.authors[other].at != self.authors[at].at) {
                continue;
            }
            let shown = self.authors[at].shown();
            for line in lines {
                if matches.lines[line].is_some() || self.has_path[line] {
                    continue;
                }
                let group =
                    self.table.cell(&self.table.rows[line], Column::Group).unwrap_or_default();
                let text = format!(
                    "Nothing was handed in under this name, but {shown} of the same group \
                     `{group}` did: does that count for both?"
                );
                let facts = ["partner", &self.students[line], &shown];
                let asked = doubt(Topic::Upload, &facts, &text, "nothing was handed in");
                let mut asked =
                    self.answers.resting_on(asked, &[&self.authors[at].upload.content()]);
                asked.answers.insert(0, answer("partner", &format!("grade the work of {shown}")));
                // Earlier versions asked in any case, and their answers still count.
                let choice = if is_exact {
                    Some(self.answers.former(&asked.id).unwrap_or("partner").to_owned())
                } else {
                    self.answers.choice(&asked)
                };
                match choice.as_deref() {
                    Some(ACCEPT) => {}
                    Some(_) => matches.set_line(line, Some(Match::Partner(at))),
                    None => open[line] = Some(asked),
                }
            }
        }
        open
    }
}

/// Whether the `letters` of a name are those of a group: `team3`, and not `teamanjo`.
fn is_group_name(letters: &str) -> bool {
    let rest = GROUP_WORDS.iter().find_map(|word| letters.strip_prefix(word));
    rest.is_some_and(|rest| {
        rest.chars().count() < 2 || rest.contains(|it: char| it.is_ascii_digit())
    })
}

/// The open question about an `author` in a class without a list, if the platform names no student.
pub(crate) fn without_list(author: &Author<'_>, answers: &Answers) -> Option<Question> {
    author.platform()?;
    let shown = author.shown();
    let what = match author.person {
        None => "names no student",
        Some(person) if author.is_known_by(Identity::Email) || person.email.is_some() => {
            return None;
        }
        Some(it) if is_group_name(&letters(it.name.as_ref().unwrap_or(&it.id))) => {
            "looks like a group"
        }
        Some(_) => return None,
    };
    let text = format!("{shown} {what}: whose is it? A --list with a column `group` can say that.");
    let asked = doubt(Topic::Student, &["unnamed", &shown], &text, "keep one row for it");
    let asked = answers.resting_on(asked, &[&author.upload.content()]);
    answers.choice(&asked).is_none().then_some(asked)
}
