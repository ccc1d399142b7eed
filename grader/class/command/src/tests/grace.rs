//! Grades several labs of a term, and checks the grace days that carry over between them.

use std::fs;
use std::ops::Deref;
use std::path::PathBuf;

use reports::class::Class;
use serde_json::{Value, json};

use super::canvas_course::assert_contains;
use super::test_folder::TestFolder;
use crate::class::LoadedClass;
use crate::exit::Result;
use crate::grace;
use crate::histories::fake_examiner::{FakeExaminer, parse_plan, run_plan};
use crate::plan::ClassPlan;

/// Returns the month in which `lab` is due, such as 2 for the lab `t/2`.
fn month(lab: &str) -> &str {
    &lab[lab.len() - 1..]
}

fn settings(lab: &str) -> String {
    let due = format!("2026-0{}-01 12:00", month(lab));
    format!("[late]\ndue = '{due}'\ntime-zone = 'UTC'\npenalty = 10\ngrace-days = 3\n")
}

/// A temporary folder with a folder for each lab. The only student is `ann`. The grades folder of
/// the lab `t/1` is `t/1/grades`.
struct Course(TestFolder);

impl Deref for Course {
    type Target = TestFolder;

    fn deref(&self) -> &TestFolder {
        &self.0
    }
}

impl Course {
    fn new() -> Self {
        Self(TestFolder::create())
    }

    /// Creates a term in which `ann` has used one day in each of the labs `t/1` and `t/2`, and is
    /// two days late in `t/3`, which is not graded yet.
    fn with_two_labs() -> Self {
        let course = Self::new();
        for (lab, days_late) in [("t/1", 1), ("t/2", 1), ("t/3", 2)] {
            course.hand_in(lab, days_late, "");
        }
        assert_eq!(course.grade("t/1", "--earlier none"), "2: 1 used, 2 left");
        assert_eq!(course.grade("t/2", "--earlier @/t/1/grades"), "2: 1 used, 1 left");
        course
    }

    fn rename(&self, from: &str, to: &str) {
        fs::rename(self.path(from), self.path(to)).expect("renamed");
    }

    fn hand_in(&self, lab: &str, days_late: u8, extra_days: &str) {
        self.write(&format!("{lab}/grader.toml"), &settings(lab));
        self.write_package(&format!("{lab}/class/ann"), 2, 1);
        let line = format!("ann,2026-0{}-0{} 11:00,{extra_days}", month(lab), days_late + 1);
        self.write(&format!("{lab}/ex.csv"), &format!("id,submitted,extra-grace-days\n{line}\n"));
    }

    /// Parses `args`, in which `@` stands for the course's folder.
    fn plan(&self, lab: &str, args: &str) -> Result<ClassPlan> {
        let mut args = format!("@/{lab}/class s --count 1 --seed 1 {args}");
        for (flag, file) in [("--out", "grades"), ("--exceptions", "ex.csv")] {
            if !args.contains(flag) {
                args = format!("{args} {flag} @/{lab}/{file}");
            }
        }
        parse_plan(&args, self.root(), &self.path(&format!("{lab}/grader.toml")))
    }

    /// Grades `lab`, and describes the row of `ann` or the error.
    fn grade(&self, lab: &str, args: &str) -> String {
        let graded = self.plan(lab, args).and_then(|plan| {
            let out = plan.out_folder.clone();
            run_plan(plan, &FakeExaminer).map(|_| Class::read(&out).expect("a summary"))
        });
        let row = match graded {
            Ok(mut summary) => summary.submissions.remove(0),
            Err(stop) => return stop.message,
        };
        let days = row.grace.unwrap_or_default();
        let asks = if row.questions.is_empty() { "" } else { ", asks" };
        format!("{}: {} used, {} left{asks}", row.score.points, days.used, days.left)
    }

    fn overview(&self, lab: &str, args: &str) -> String {
        match LoadedClass::load(self.plan(lab, args).expect("a plan"), false) {
            Ok(class) => grace::describe_rules(&class.plan, &class.state.term).expect("grace days"),
            Err(stop) => stop.message,
        }
    }

    /// Rewrites the ledger of `lab` as version 1.3.0 stored it.
    fn downgrade(&self, lab: &str, earlier_labs: &[&str]) {
        let file = format!("{lab}/grades/ledger.json");
        let old: Value = serde_json::from_slice(&fs::read(self.path(&file)).unwrap()).unwrap();
        let paths: Vec<PathBuf> =
            earlier_labs.iter().map(|lab| self.path(lab).join("grades")).collect();
        let new =
            json!({"schema": "lab-class-ledger/1", "earlier_labs": paths, "ledger": old["ledger"]});
        self.write(&file, &new.to_string());
    }
}

const BOTH_LABS: &str = "are counted: `1/grades`, `2/grades`\n";

#[test]
fn passing_the_previous_lab_includes_grace_days_from_all_earlier_labs() {
    let course = Course::with_two_labs();
    for (earlier, expected) in [
        ("@/t/2/grades", BOTH_LABS),
        ("@/t/1/grades,@/t/2/grades", BOTH_LABS),
        ("@/t/2/grades,@/t/1/grades,@/t/1/grades", BOTH_LABS),
        ("@/t/1/grades,@/t/2/grades,@/t/3/grades,@/t/4/grades", BOTH_LABS),
        ("none", "3 grace days for the term. No earlier lab is counted"),
        ("@/t/0/grades", "cannot use a folder that was passed with `--earlier`"),
    ] {
        assert_contains(&course.overview("t/3", &format!("--earlier {earlier}")), expected);
    }
    assert_eq!(course.grade("t/3", "--earlier @/t/2/grades"), "1.8: 1 used, 0 left");
    assert_contains(&course.overview("t/3", ""), BOTH_LABS);
    assert_contains(&course.grade("t/1", "--earlier @/t/3/grades"), "form a cycle");
    assert_contains(&course.overview("t/1", ""), "No earlier lab");

    course.write("t/2/grader.toml", &settings("2").replace("grace-days = 3\n", ""));
    assert_contains(&course.grade("t/2", ""), "need both `due` and `grace-days`");
    fs::remove_file(course.path("t/2/grades/summary.json")).expect("removed");
    assert_contains(&course.grade("t/2", ""), "this lab does not set `grace-days`");
    course.rename("t/1", "first");
    course.rename("t/3", "third");
    assert_eq!(course.grade("t/2", ""), "1.8: 0 used, 0 left");
    course.rename("first", "t/1");
    course.rename("third", "t/3");
    assert_contains(&course.overview("t/3", ""), "are counted: `1/grades`\n");

    course.grade("t/3", "--earlier none");
    assert_contains(&course.overview("t/3", ""), "No earlier lab");
}

#[test]
fn earlier_labs_are_still_found_after_the_semester_folder_is_moved() {
    let course = Course::with_two_labs();
    course.grade("t/3", "--earlier @/t/2/grades");
    course.copy("t", "copy");
    assert_contains(&course.overview("copy/3", ""), BOTH_LABS);
    course.rename("t/3", "alone");
    assert_contains(&course.overview("alone", ""), "`t/1/grades`, `t/2/grades`");
    course.rename("t", "moved");
    assert_eq!(course.grade("copy/3", ""), "1.8: 1 used, 0 left");

    course.rename("copy/1", "copy/one");
    assert_contains(&course.overview("copy/3", ""), "1/grades`, but that folder is missing");
    let args = "--earlier @/copy/one/grades,@/copy/2/grades";
    assert_eq!(course.grade("copy/3", args), "1.8: 1 used, 0 left");
}

#[test]
fn earlier_labs_are_found_through_absolute_paths_saved_by_version_1_3() {
    let all_labs = &["t/1", "t/2", "t/3"][..];
    for lists in [[&[], &all_labs[..1]], [all_labs; 2]] {
        let course = Course::with_two_labs();
        course.downgrade("t/1", lists[0]);
        course.downgrade("t/2", lists[1]);
        assert_contains(&course.overview("t/3", "--earlier @/t/2/grades"), BOTH_LABS);
        course.rename("t", "u");
        assert_contains(&course.overview("u/3", "--earlier @/u/2/grades"), "folder is missing");
        assert_contains(&course.overview("u/3", "--earlier @/u/1/grades,@/u/2/grades"), BOTH_LABS);
        course.copy("u/1/grades", "u/1/new");
        course.grade("u/1", "--out @/u/1/new --earlier none --regrade --vlevel 1");
        let overview = course.overview("u/3", "--earlier @/u/1/grades,@/u/1/new");
        assert_contains(&overview, "are counted: `1/new`\n");
    }
}

#[test]
fn grace_days_of_a_copied_or_regraded_lab_are_not_counted_twice() {
    let course = Course::with_two_labs();
    course.copy("t/1/grades", "t/1/copy");
    course.grade("t/1", "--out @/t/1/fresh --earlier none");
    for name in ["copy", "fresh"] {
        let overview = course.overview("t/3", &format!("--earlier @/t/1/{name},@/t/2/grades"));
        assert_contains(&overview, &format!("`1/{name}`, `2/grades`\n`1/grades` is not counted"));
    }
    for (name, earlier) in [
        ("a", ""),
        ("b", "--earlier @/t/2/grades"),
        ("c", "--earlier @/t/1/grades,@/t/2/grades,@/t/3/grades"),
    ] {
        course.copy("t/2/grades", &format!("t/2/{name}"));
        let args = format!("--out @/t/2/{name} --regrade --vlevel 1 {earlier}");
        assert_eq!(course.grade("t/2", &args), "2: 1 used, 1 left", "{earlier}");
    }
}

#[test]
fn lab_setting_limits_how_many_grace_days_a_student_can_use() {
    let course = Course::new();
    course.hand_in("1", 2, "");
    for (limit, expected) in
        [(0, "1.6: 0 used, 3 left"), (1, "1.8: 1 used, 2 left"), (5, "2: 2 used, 1 left")]
    {
        course
            .write("1/grader.toml", &(settings("1") + &format!("grace-days-per-lab = {limit}\n")));
        assert_eq!(course.grade("1", "--earlier none"), expected);
        assert_contains(&course.overview("1", ""), &format!("at most {limit} in this lab"));
    }
    course.write("1/grader.toml", &settings("1").replace("grace-days", "grace-days-per-lab"));
    assert_contains(&course.grade("1", ""), "need both `due` and `grace-days`");
}

#[test]
fn latest_grant_of_extra_grace_days_replaces_earlier_grants() {
    let course = Course::new();
    let mut earlier = "none".to_owned();
    for (lab, days_late, extra_days, expected) in [
        ("1", 1, "2", "2: 1 used, 4 left"),
        ("2", 0, "2", "2: 0 used, 4 left"),
        ("3", 1, "", "2: 1 used, 3 left"),
        ("4", 0, "0", "2: 0 used, 1 left"),
        ("5", 2, "", "1.8: 1 used, 0 left"),
    ] {
        course.hand_in(lab, days_late, extra_days);
        assert_eq!(course.grade(lab, &format!("--earlier {earlier}")), expected, "lab {lab}");
        earlier = format!("@/{lab}/grades");
    }
    course.write("2/list.csv", "id,submitted\nann,Feb 1 at 11am\n");
    course.write("2/ex.csv", "id,extra-grace-days\nann,2\n");
    assert_eq!(course.grade("2", "--list @/2/list.csv"), "2: 0 used, 4 left");
    course.write("2/ex.csv", "id,due\n");
    assert_contains(&course.grade("2", "--list @/2/list.csv"), "had an exception earlier");
}

#[test]
fn grader_warns_when_grace_days_used_in_an_earlier_lab_change() {
    let course = Course::with_two_labs();
    let summary = || Class::read(&course.path("t/1/grades")).expect("a summary");
    let old_summary = summary();
    course.hand_in("t/1", 3, "1");
    course.grade("t/1", "");
    let mut plan = course.plan("t/1", "").expect("a plan");
    assert_eq!(grace::describe_changes(&plan, &summary()), None);
    plan.summary = Some(old_summary);
    let warning = grace::describe_changes(&plan, &summary()).expect("a warning");
    assert_contains(&warning, "ann (3 used instead of 1), ann (now 1 extra). If you have");

    assert_eq!(course.grade("t/3", "--earlier @/t/2/grades"), "1.6: 0 used, 0 left, asks");
    assert_eq!(course.grade("t/2", ""), "2: 1 used, 0 left");
    assert_eq!(course.grade("t/3", ""), "1.6: 0 used, 0 left");
}

#[test]
fn students_with_the_same_name_do_not_share_grace_days() {
    let course = Course::new();
    course.hand_in("1", 3, "");
    course.write("1/list.csv", "login,name\nann,Ann Lee\n");
    course.grade("1", "--list @/1/list.csv --earlier none");
    for (lab, others, expected) in
        [("2", "ann,Ann Lee\n", "2: 2 used, 1 left"), ("3", "", "2: 2 used, 1 left, asks")]
    {
        course.hand_in(lab, 0, "");
        course.rename(&format!("{lab}/class/ann"), &format!("{lab}/class/alee"));
        course
            .write(&format!("{lab}/ex.csv"), &format!("id,submitted\nalee,2026-0{lab}-03 11:00\n"));
        course.write(&format!("{lab}/list.csv"), &format!("login,name\nalee,Ann Lee\n{others}"));
        let args = format!("--list @/{lab}/list.csv --earlier @/1/grades");
        assert_eq!(course.grade(lab, &args), expected);
        fs::remove_dir_all(course.path(lab)).expect("removed");
    }
}

#[test]
fn lab_with_grace_days_is_refused_until_the_earlier_labs_are_named() {
    let course = Course::new();
    course.hand_in("1", 1, "");
    assert_contains(&course.grade("1", ""), "pass `--earlier none`");
    for (out, setting) in [("a", "[]"), ("b", "['none']")] {
        course
            .write("1/grader.toml", &(settings("1") + &format!("[class]\nearlier = {setting}\n")));
        assert_eq!(course.grade("1", &format!("--out @/1/{out}")), "2: 1 used, 2 left");
    }
}

#[test]
fn earlier_option_copied_from_the_previous_lab_holds_the_late_student() {
    let course = Course::with_two_labs();
    for earlier in ["none", "@/t/1/grades"] {
        assert_contains(&course.grade("t/3", &format!("--earlier {earlier}")), ", asks");
    }
    assert_eq!(course.grade("t/3", "--earlier @/t/2/grades"), "1.8: 1 used, 0 left");
    assert_eq!(course.grade("t/1", ""), "2: 1 used, 2 left", "later labs do not count");
    course.hand_in("t/3", 0, "");
    assert_eq!(course.grade("t/3", "--earlier none"), "2: 0 used, 3 left");
}

#[test]
fn edited_exceptions_of_an_earlier_lab_hold_the_late_student_until_that_lab_is_graded() {
    let course = Course::with_two_labs();
    course.write("t/2/ex.csv", "id,submitted,due\nann,2026-02-02 11:00,+1 day\n");
    assert_eq!(course.grade("t/3", "--earlier @/t/2/grades"), "1.8: 1 used, 0 left, asks");
    assert_eq!(course.grade("t/2", ""), "2: 0 used, 2 left");
    assert_eq!(course.grade("t/3", ""), "2: 2 used, 0 left");
}
