//! Whatever students, groups and files are called, each page reaches only those whose work it is.

use std::collections::BTreeMap;
use std::fmt::Write;

use proptest::prelude::*;
use proptest::test_runner::{RngAlgorithm, TestRng};

use super::super::{file, put, said, zip};
use super::feedback;
use super::importers::{self, Inboxes, Upload};
use crate::TestDir;
use crate::toolkit::dir_with_toolkit;

/// The numbers of the students. Groups, files and names use them, too.
const STUDENTS: std::ops::Range<u64> = 501..541;

const KNOWN_NAMES: [&str; 6] = ["2pac", "lab_3", "o_501_9", "o_502", "o_503 _504", "42"];
const PIECES: [&str; 9] = ["_", "_", " _", " ", "LATE", "link", "Mü", "o", "file"];

struct Class {
    random: TestRng,
    dir: TestDir,
}

impl Class {
    fn new(seed: u8) -> Self {
        let random = TestRng::from_seed(RngAlgorithm::ChaCha, &[seed; 32]);
        Self { random, dir: dir_with_toolkit() }
    }

    fn below(&mut self, end: usize) -> usize {
        self.random.next_u32() as usize % end
    }

    fn number(&mut self) -> u64 {
        STUDENTS.start + self.below(STUDENTS.count()) as u64
    }

    /// Up to five pieces, among them other students' numbers.
    fn pieces(&mut self) -> String {
        let piece = |this: &mut Self| match this.below(PIECES.len() + 5) {
            at if at < PIECES.len() => PIECES[at].to_owned(),
            _ => format!("_{}", this.number()),
        };
        (0..=self.below(5)).map(|_| piece(self)).collect::<String>().trim().to_owned()
    }

    /// The name of the student or group at the place `at`, which no other has.
    fn name(&mut self, at: usize) -> String {
        let letters = [at / 26, at % 26].map(|letter| char::from(b'a' + letter as u8));
        // A name that ends in `_late` reads as an older Canvas's mark, and raises a question.
        let drawn = String::from_iter(letters) + &self.pieces().replace("LATE", "LATER");
        KNOWN_NAMES.get(at).map_or(drawn, |name| (*name).to_owned())
    }

    /// The students, in groups of up to `most`, each group with its name.
    fn groups(&mut self, most: usize) -> Vec<(String, Vec<u64>)> {
        let (mut students, mut groups) = (STUDENTS.peekable(), Vec::new());
        while students.peek().is_some() {
            let members = students.by_ref().take(1 + self.below(most)).collect();
            groups.push((self.name(groups.len()), members));
        }
        groups
    }

    /// Hands in a package at `path` that needs no compiler, with an error in the line of the first
    /// member's number.
    fn hand_in(&self, path: &str, members: &[u64]) {
        let manifest = file("Cargo.toml", "\n".repeat(members[0] as usize - 1) + "oops");
        put(&self.dir, &[file(&format!("class/{path}"), zip(&[manifest, file("src/lib.rs", "")]))]);
    }

    /// Exports with `list`, in which each student has points and a reason of their own.
    fn export(&self, platform: &str, list: &str) -> String {
        self.dir.write("list.csv", list);
        let lines = STUDENTS.map(|id| format!("{id},1,reason-of-{id}\n"));
        self.dir.write(
            "ex.csv",
            &["id,points,reason\n".to_owned()].into_iter().chain(lines).collect::<String>(),
        );
        said(
            &self.dir,
            &format!("class class --list list.csv --exceptions ex.csv --export {platform}"),
            0,
        )
    }
}

/// Checks that whoever gets a page gets that on their own work, and nobody else's reason.
fn check(inboxes: &Inboxes, groups: &[(String, Vec<u64>)]) {
    for (student, text) in inboxes {
        let (name, members) = groups.iter().find(|(_, all)| all.contains(student)).expect("known");
        for other in STUDENTS {
            let has = |mark: &str| text.contains(&format!("{mark}{other}"));
            assert_eq!(
                has("not valid: line "),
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

fn seeds() -> std::ops::Range<u8> {
    0..std::env::var("LAB_CLASSES").map_or(2, |count| count.parse().expect("a number"))
}

#[test]
#[ignore = "slow"]
fn no_name_misleads_canvas() {
    for seed in seeds() {
        let mut class = Class::new(seed);
        let (groups, mut uploads) = (class.groups(1 + usize::from(seed % 2) * 2), Vec::new());
        let mut list = "Student,ID,Section,group,Lab (72)\nPoints Possible,,,,4\n".to_owned();
        for ((name, members), id) in groups.iter().zip(520..) {
            for member in members {
                let _ = match members.len() {
                    1 => writeln!(list, "{name},{member},A,,"),
                    _ => writeln!(list, "Member,{member},A,{name},"),
                };
            }
            let late = ["", "", "LATE_"][class.below(3)];
            let own = format!("{}.zip", class.pieces().trim_start_matches('_'));
            let owner = importers::on_canvas(name);
            class.hand_in(&format!("{owner}_{late}{}_{id}_{own}", members[0]), members);
            uploads.push(Upload { members: members.clone(), id, name: own });
        }
        class.export("canvas", &list);
        let inboxes = importers::canvas(&feedback(&class.dir, "canvas"), &uploads, &[]);
        check(&inboxes, &groups);
        assert!(inboxes.into_keys().eq(STUDENTS), "seed {seed}");
    }
}

#[test]
#[ignore = "slow"]
fn no_name_or_number_misleads_moodle() {
    for seed in seeds() {
        let mut class = Class::new(seed);
        let (has_groups, is_blind) = (seed % 2 == 1, seed % 4 == 2);
        let groups = class.groups(if has_groups { 3 } else { 1 });
        let column = if has_groups { "Group" } else { "Full name" };
        let mut list = format!("Identifier,{column},Grade,Maximum grade\n");
        let mut by_group = BTreeMap::new();
        // The first groups have the numbers of participants.
        for ((name, members), group) in groups.iter().zip(STUDENTS.end - 5..) {
            let name = if is_blind { "Participant" } else { name };
            for member in members {
                let _ = writeln!(list, "Participant {member},{name},,4");
            }
            let number = if has_groups { group } else { members[0] };
            let (owner, own) = (name.replace('_', " "), class.pieces());
            class.hand_in(&format!("{owner}_{number}_assignsubmission_file/a{own}.zip"), members);
            by_group.insert(number, members.clone());
        }
        let said = class.export("moodle", &list);
        let zip = feedback(&class.dir, "moodle");
        check(&importers::moodle(&zip, &STUDENTS.map(|id| (id, vec![id])).collect()), &groups);
        let inboxes = importers::moodle(&zip, &by_group);
        check(&inboxes, &groups);
        let left_out = said.lines().find(|line| line.starts_with("no feedback file for"));
        for (number, members) in by_group {
            let is_taken = STUDENTS.contains(&number) && !members.contains(&number);
            for member in members {
                assert_eq!(inboxes.contains_key(&member), !is_taken, "{seed}: {said}");
                assert_eq!(
                    left_out.is_some_and(|line| line.contains(&member.to_string())),
                    is_taken
                );
            }
        }
    }
}
