//! Tests that each feedback page reaches only the students who submitted the work, even if
//! students, groups and files have misleading names.

use std::collections::BTreeMap;
use std::fmt::Write;

use testkit::class::{Dice, seeds};

use super::super::{file, run_for_output, write_files, zip};
use super::importers::{self, Inboxes, Upload};
use super::read_feedback_zip;
use crate::TestDir;
use crate::toolkit::dir_with_toolkit;

/// The IDs of the generated students. The same numbers also appear as group IDs, as file IDs and
/// inside names.
const STUDENT_IDS: std::ops::Range<u64> = 501..541;

const TRICKY_NAMES: [&str; 6] = ["2pac", "lab_3", "o_501_9", "o_502", "o_503 _504", "42"];
const NAME_FRAGMENTS: [&str; 9] = ["_", "_", " _", " ", "LATE", "link", "Mü", "o", "file"];

struct GeneratedClass {
    dice: Dice,
    dir: TestDir,
}

impl GeneratedClass {
    fn new(seed: u64) -> Self {
        Self { dice: Dice::new(seed), dir: dir_with_toolkit() }
    }

    fn random_student_id(&mut self) -> u64 {
        STUDENT_IDS.start + self.dice.below(STUDENT_IDS.count()) as u64
    }

    /// Returns a random string of up to five fragments. Each fragment is an entry of
    /// `NAME_FRAGMENTS` or a student ID.
    fn random_fragments(&mut self) -> String {
        let piece = |this: &mut Self| match this.dice.below(NAME_FRAGMENTS.len() + 5) {
            index if index < NAME_FRAGMENTS.len() => NAME_FRAGMENTS[index].to_owned(),
            _ => format!("_{}", this.random_student_id()),
        };
        (0..=self.dice.below(5)).map(|_| piece(self)).collect::<String>().trim().to_owned()
    }

    /// Returns a unique name for the student or group with the given `index`.
    fn unique_name(&mut self, index: usize) -> String {
        let letters = [index / 26, index % 26].map(|letter| char::from(b'a' + letter as u8));
        // Avoid the suffix `_late`, because older Canvas versions mark late work that way and
        // `grader` would ask a question.
        let random_name =
            String::from_iter(letters) + &self.random_fragments().replace("LATE", "LATER");
        TRICKY_NAMES.get(index).map_or(random_name, |name| (*name).to_owned())
    }

    /// Splits the students into groups of random size, up to `max_size`. Returns the name and the
    /// member IDs of each group.
    fn random_groups(&mut self, max_size: usize) -> Vec<(String, Vec<u64>)> {
        let (mut students, mut groups) = (STUDENT_IDS.peekable(), Vec::new());
        while students.peek().is_some() {
            let members = students.by_ref().take(1 + self.dice.below(max_size)).collect();
            groups.push((self.unique_name(groups.len()), members));
        }
        groups
    }

    /// Writes a submission to `class/<path>` whose manifest is invalid, so that grading needs no
    /// compiler. The line number of the manifest error equals the first member's ID, which
    /// identifies the submission in the feedback.
    fn write_submission(&self, path: &str, members: &[u64]) {
        let manifest = file("Cargo.toml", "\n".repeat(members[0] as usize - 1) + "oops");
        write_files(
            &self.dir,
            &[file(&format!("class/{path}"), zip(&[manifest, file("src/lib.rs", "")]))],
        );
    }

    /// Grades the class with the student list `list`, exports the grades for `platform`, and
    /// returns the output. Each student gets an exception whose reason contains the student's ID.
    fn grade_and_export(&self, platform: &str, list: &str) -> String {
        self.dir.write("list.csv", list);
        let lines = STUDENT_IDS.map(|id| format!("{id},1,reason-of-{id}\n"));
        self.dir.write(
            "ex.csv",
            &["id,points,reason\n".to_owned()].into_iter().chain(lines).collect::<String>(),
        );
        run_for_output(
            &self.dir,
            &format!("class class --list list.csv --exceptions ex.csv --export {platform}"),
            0,
        )
    }
}

/// Asserts that each feedback page describes the recipient's own submission, and does not contain
/// the reason of another student's exception.
fn assert_feedback_is_private(inboxes: &Inboxes, groups: &[(String, Vec<u64>)]) {
    for (student, text) in inboxes {
        let (name, members) = groups.iter().find(|(_, ids)| ids.contains(student)).expect("known");
        for other in STUDENT_IDS {
            let has = |mark: &str| text.contains(&format!("{mark}{other}"));
            assert_eq!(
                has("has an error on line "),
                other == members[0],
                "{student} ({name}) reads {text}"
            );
            assert!(
                !has("reason-of-") || members[..] == [other],
                "{student} ({name}) reads {text}"
            );
        }
    }
}

#[test]
#[ignore = "slow"]
fn canvas_feedback_reaches_the_right_students_despite_confusing_names() {
    for seed in seeds(2) {
        let mut class = GeneratedClass::new(seed);
        let groups = class.random_groups(1 + (seed % 2) as usize * 2);
        let mut uploads = Vec::new();
        let mut list = "Student,ID,Section,group,Lab (72)\nPoints Possible,,,,4\n".to_owned();
        for ((name, members), id) in groups.iter().zip(520..) {
            for member in members {
                let _ = match members.len() {
                    1 => writeln!(list, "{name},{member},A,,"),
                    _ => writeln!(list, "Member,{member},A,{name},"),
                };
            }
            let late = ["", "", "LATE_"][class.dice.below(3)];
            let file_name = format!("{}.zip", class.random_fragments().trim_start_matches('_'));
            let owner = importers::canvas_name_prefix(name);
            class.write_submission(
                &format!("{owner}_{late}{}_{id}_{file_name}", members[0]),
                members,
            );
            uploads.push(Upload { members: members.clone(), id, name: file_name });
        }
        class.grade_and_export("canvas", &list);
        let inboxes =
            importers::deliver_on_canvas(&read_feedback_zip(&class.dir, "canvas"), &uploads, &[]);
        assert_feedback_is_private(&inboxes, &groups);
        assert!(inboxes.into_keys().eq(STUDENT_IDS), "seed {seed}");
    }
}

#[test]
#[ignore = "slow"]
fn moodle_feedback_reaches_only_the_right_students_despite_confusing_names() {
    for seed in seeds(2) {
        let mut class = GeneratedClass::new(seed);
        let (has_groups, is_blind) = (seed % 2 == 1, seed % 4 == 2);
        let groups = class.random_groups(if has_groups { 3 } else { 1 });
        let column = if has_groups { "Group" } else { "Full name" };
        let mut list = format!("Identifier,{column},Grade,Maximum grade\n");
        let mut by_group = BTreeMap::new();
        // The IDs of the first five groups deliberately collide with participant IDs.
        for ((name, members), group) in groups.iter().zip(STUDENT_IDS.end - 5..) {
            let name = if is_blind { "Participant" } else { name };
            for member in members {
                let _ = writeln!(list, "Participant {member},{name},,4");
            }
            let number = if has_groups { group } else { members[0] };
            let (owner, name_suffix) = (name.replace('_', " "), class.random_fragments());
            class.write_submission(
                &format!("{owner}_{number}_assignsubmission_file/a{name_suffix}.zip"),
                members,
            );
            by_group.insert(number, members.clone());
        }
        let output = class.grade_and_export("moodle", &list);
        let zip = read_feedback_zip(&class.dir, "moodle");
        assert_feedback_is_private(
            &importers::deliver_on_moodle(&zip, &STUDENT_IDS.map(|id| (id, vec![id])).collect()),
            &groups,
        );
        let inboxes = importers::deliver_on_moodle(&zip, &by_group);
        assert_feedback_is_private(&inboxes, &groups);
        let left_out =
            output.lines().find(|line| line.starts_with("no feedback file was written for"));
        for (number, members) in by_group {
            let is_taken = STUDENT_IDS.contains(&number) && !members.contains(&number);
            for member in members {
                assert_eq!(inboxes.contains_key(&member), !is_taken, "{seed}: {output}");
                assert_eq!(
                    left_out.is_some_and(|line| line.contains(&member.to_string())),
                    is_taken
                );
            }
        }
    }
}
