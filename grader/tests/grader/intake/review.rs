//! Questions about doubtful rows, and the lines that answer them.

use std::fmt::Write;

use reports::class::Class;
use snapbox::{assert_data_eq, str};

use super::gradebooks::{canvas_imports, moodle_imports};
use super::repositories::{commit, git};
use super::untested::held;
use super::{LATE, file, package, put, rows, said, zip};
use crate::toolkit::{dir_with_toolkit, library};
use crate::{TestDir, read, read_valid};

/// Runs the line that `text` has for `choice`, as a shell would split it.
pub(super) fn paste(dir: &TestDir, text: &str, choice: &str, code: i32) -> String {
    let line = text.lines().find(|line| line.ends_with(&format!("={choice}'"))).expect(text);
    let words = shlex::split(line).expect("a command");
    let words: Vec<&str> = words[1..].iter().map(String::as_str).collect();
    said(dir, &words.join(" ").replace("--progress none ", ""), code)
}

/// The list of questions in `text`, with the command's name in place of its path.
pub(super) fn questions(text: &str) -> String {
    let lines = text.lines().skip_while(|line| !line.contains(" for you; "));
    let lines = lines.take_while(|line| !line.contains("submission  "));
    let line = |line: &str| match line.split_once(" --answer ") {
        Some((_, answer)) => format!("      … --answer {answer}\n"),
        None => format!("{line}\n"),
    };
    lines.map(line).collect()
}

#[test]
#[ignore = "slow"]
fn answers_settle_rows_and_last_until_the_files_change() {
    let dir = dir_with_toolkit();
    let gradebook = "Student,ID,SIS Login ID,Section,Lab (72)\nPoints Possible,,,,200\n\
                     Ann,1,ann,A,\nBob,2,bob,A,\nCy,3,cy,A,EX\nDee,4,dee,A,\nEve,5,eve,A,\n";
    put(
        &dir,
        &[
            package("class/ann/first/", "bad"),
            package("class/ann/new/", "good"),
            package("class/$(bobby)/", "half"),
            file("class/eve/report.pdf", "%PDF"),
            file("list.csv", gradebook),
        ],
    );
    let command = "class class --list list.csv --export canvas --html";
    let before = said(&dir, &format!("{command} --no-run"), 124);
    assert_data_eq!(
        questions(&before),
        str![[r#"
1 question for you; paste one line below each:

  $(bobby): The list has nobody for the upload of $(bobby): whose is it? If the student has enrolled since, download
  the list again. Any id on the list is an answer, and so are several with commas between them.
    it belongs to bob (Bob):
      … --answer '5e595823=bob'
    it belongs to cy (Cy):
      … --answer '5e595823=cy'
    it belongs to dee (Dee):
      … --answer '5e595823=dee'
    it belongs to nobody on the list:
      … --answer '5e595823=accept'

1 question may fall away when the work is graded, and can wait:

  ann/first (Ann), ann/new (Ann): It has 2 packages: which one counts?
    grade `first`:
      … --answer '00c9aa66=first'
    grade `new`:
      … --answer '00c9aa66=new'
    keep a row for each:
      … --answer '00c9aa66=accept'


"#]]
    );
    let first = said(&dir, command, 124);
    let graded = questions(&first);
    assert!(graded.contains("`first` (0 of 4 points)") && graded.contains("`new` (4 of 4 points)"));
    read_valid(&dir.path("class-grades/summary.json"), "class-1");
    assert!(canvas_imports(&dir).1.is_empty(), "no 0 while an upload has no student");
    assert!(read(&dir.path("class-grades/index.html")).contains("=bob"));

    let second = paste(&dir, &first, "bob", 124);
    let third = paste(&dir, &second, "new", 124);
    assert!(third.contains("3 of 5 students have no submission"), "{third}");
    paste(&dir, &third, "accept", 0);
    said(&dir, &format!("{command} --again ann"), 0);
    assert_data_eq!(
        rows(&dir),
        str![[r#"
ann/new|Ann|4.0|
bob|Bob|3.0|handed in as $(bobby)
cy|Cy|0.0|nothing was handed in
dee|Dee|0.0|nothing was handed in
eve|Eve|0.0|no submission in class/eve: it has no code in Rust, Go, Python or Java

"#]]
    );
    let grades = [("1", 200.0), ("2", 150.0), ("4", 0.0), ("5", 0.0)];
    assert_eq!(canvas_imports(&dir).1, grades.map(|(id, it)| (id.to_owned(), it)).into());

    dir.write("class/ann/first/src/lib.rs", &library("half"));
    assert!(said(&dir, command, 124).contains("It has 2 packages"));
    assert!(!canvas_imports(&dir).1.contains_key("1"));
    assert!(read(&dir.path("class-grades/summary.csv")).contains(",review,"));
    let wrong = ["x", "1234=accept"].map(|it| said(&dir, &format!("class class --answer {it}"), 2));
    assert!(
        wrong[0].contains("expected QUESTION=CHOICE") && wrong[1].contains("no question `1234`")
    );
}

#[test]
#[ignore = "slow"]
fn an_answer_whose_question_has_gone_does_not_stop_the_others() {
    let dir = dir_with_toolkit();
    let cut_off = |student: &str| file(&format!("class/{student}.zip"), "PK\x03\x04");
    put(&dir, &[cut_off("ann"), cut_off("bob"), package("class/cy/", "good")]);
    said(&dir, "class class", 124);
    let class = Class::read(&dir.path("class-grades")).expect("a summary");
    let [ann, bob] = [0, 1].map(|at| &class.submissions[at].questions[0].id);

    put(&dir, &[file("class/ann.zip", zip(&[package("", "good")]))]);
    assert!(said(&dir, &format!("class class --answer {ann}=accept"), 2).contains("no question"));
    let both = format!("class class --answer {ann}=accept --answer {bob}=accept");
    assert!(said(&dir, &format!("{both} --answer 1234=accept"), 2).contains("no question `1234`"));
    let settled = said(&dir, &both, 0);
    assert!(settled.contains(&format!("--answer {ann}=accept is not used")), "{settled}");
}

#[test]
fn an_export_rounds_once() {
    let dir = dir_with_toolkit();
    let gradebook = "Student,ID,Section,Lab (72)\nPoints Possible,,,200\nAnn,1,A,\n";
    put(&dir, &[package("class/1/", "bad"), file("list.csv", gradebook)]);
    dir.write("ex.csv", "id,points\n1,1.3349\n");
    said(&dir, "class class --list list.csv --exceptions ex.csv --export canvas", 0);
    assert_eq!(canvas_imports(&dir).1, [("1".to_owned(), 66.75)].into());
}

#[test]
#[ignore = "slow"]
fn the_worksheet_is_a_second_witness() {
    let dir = dir_with_toolkit();
    let mut sheet =
        "Identifier,Full name,Status,Grade,Maximum grade,Last modified (submission)\n".to_owned();
    for (number, (name, status, day)) in [
        ("Ann", "Draft (not submitted)", 1),
        ("Bob", "Submitted for grading - Grace period used", 2),
        ("Cy", "Submitted for grading", 2),
        ("Dee", "Submitted for grading", 1),
        ("Eve", "Submitted for grading - Graded - follow up submission received", 1),
    ]
    .into_iter()
    .enumerate()
    {
        let _ = writeln!(sheet, "Participant {number},{name},{status},,4,2026-12-0{day} 10:00");
        if name != "Dee" {
            put(&dir, &[package(&format!("class/{name}_{number}_assignsubmission_file/"), "good")]);
        }
    }
    put(&dir, &[file("sheet.csv", &sheet), file("grader.toml", LATE)]);
    let command = "class class --list sheet.csv --export moodle";
    assert_data_eq!(
        questions(&said(&dir, command, 124)),
        str![[r#"
4 questions for you; paste one line below each:

  0 (Ann): Moodle has it as a draft that was not submitted: does it count? If not, give `points` in the exceptions.
    it counts:
      … --answer 'eaa0f93e=accept'

  1 (Bob): Moodle's remark `Grace period used` is not understood: does it change anything? An extension can be given as
  `due` in the exceptions.
    it changes nothing:
      … --answer '2d7dcf1d=accept'

  2 (Cy): Moodle does not call it late, but it counts as handed in 1 day late, which takes off 10 % (at 2026-12-02
  10:00 EST, due 2026-12-01 23:59 EST): are `due` and `time-zone` right?
    the penalty stands:
      … --answer 'bf1c8715=accept'

  3 (Dee): The worksheet says that work was submitted, and the download has none: can you download it again?
    nothing was handed in:
      … --answer 'e48f85fd=accept'


"#]]
    );
    assert_eq!(moodle_imports(&dir, 4.0), [(4, 4.0)].into());
    assert!(read(&dir.path("class-grades/reports/0/student.txt")).contains("provisional"));
    dir.write("sheet.csv", &sheet.replace("Participant ", "Participant 7"));
    assert!(said(&dir, command, 2).contains("download the list of this assignment again"));
}

#[test]
#[ignore = "slow"]
fn a_clone_with_work_elsewhere_or_without_history_is_held() {
    let dir = dir_with_toolkit();
    commit(&dir, "ann", &[("01T10:00", "bad")]);
    git(&dir, "ann", "checkout -q -b lab3", "01T11:00");
    commit(&dir, "ann", &[("01T11:00", "good")]);
    git(&dir, "ann", "checkout -q -", "01T11:00");
    commit(&dir, "bob", &[("01T10:00", "good"), ("09T10:00", "half")]);
    let origin = dir.path("class/bob").display().to_string();
    git(&dir, "bob", &format!("clone -q --depth 1 file://{origin} ../cy"), "09T10:00");
    dir.write("grader.toml", LATE);
    let text = said(&dir, "class class", 124);
    assert_data_eq!(
        questions(&text),
        str![[r#"
2 questions for you; paste one line below each:

  ann: Another branch or a tag has other work than is checked out: which counts?
    grade the branch lab3, of 2026-12-01 11:00 EST (4 of 4 points):
      … --answer '34828d71=796e6ad600'
    keep the branch that is checked out, of 2026-12-01 10:00 EST (0 of 4 points):
      … --answer '34828d71=accept'

  cy: The clone lacks the history before the due time: can you run `git fetch --unshallow` in it?
    the commits that it has count (0 of 4 points after the penalty):
      … --answer 'fb771940=accept'


"#]]
    );
    let branch = text.lines().skip_while(|line| !line.contains("grade the branch lab3")).nth(1);
    let commit = branch.and_then(|line| line.rsplit('=').next()).expect("a line");
    git(&dir, "cy", "fetch -q --unshallow", "09T10:00");
    paste(&dir, &text, commit.trim_end_matches('\''), 0);
    assert_eq!(rows(&dir).matches("|4.0|").count(), 3, "{}", rows(&dir));
}

#[test]
#[ignore = "slow"]
fn a_pattern_describes_another_platform() {
    let dir = dir_with_toolkit();
    let work = |way| zip(&[package("", way)]);
    put(
        &dir,
        &[
            file("class/ann+9+2026-12-01 10:00+a.zip", work("bad")),
            file("class/ann+10+2026-12-02 10:00+a.zip", work("good")),
            file("class/bob+1+2026-12-01 10:00+a.zip", work("half")),
            file("class/bob+2+2026-12-09 10:00+a.zip", work("good")),
        ],
    );
    let settings = |names: &str| format!("class.file-names = '{names}'\n{LATE}");
    dir.write("grader.toml", &settings("{login}+{attempt}+{time}+{file}"));
    said(&dir, "class class", 0);
    assert_data_eq!(
        rows(&dir),
        str![[r#"
ann||3.6|handed in 1 day late, which takes off 10 % (at 2026-12-02 10:00 EST, due 2026-12-01 23:59 EST); of 2 attempts, the latest counts
bob||3.0|of 2 attempts, the latest that is not too late for any points counts

"#]]
    );
    dir.write("grader.toml", &settings("autolab"));
    assert!(said(&dir, "class class", 2).contains("no name in the download fits Autolab"));
}

/// The ids of the rows that `--no-run` asks about.
fn asked(dir: &TestDir, words: &str) -> String {
    let text = questions(&said(dir, &format!("class class --no-run {words}"), 124));
    let first = text.lines().filter(|line| line.starts_with("  ") && !line.starts_with("   "));
    let ids =
        first.filter_map(|line| line.trim().split_once(": ")).map(|it| it.0.split(' ').next());
    ids.flatten().collect::<Vec<_>>().join(" ")
}

#[test]
fn an_upload_under_another_name_and_a_running_extension_are_asked_about() {
    let dir = dir_with_toolkit();
    put(
        &dir,
        &[
            package("class/ann/", "half"),
            package("class/bob/", "half"),
            file("class/Cy Wu lab3", library("good")),
            package("class/dee/", "good"),
            package("class/eve/", "half"),
            package("class/eve_v2/", "good"),
            file("list.csv", "login,name\nann,\nbob,\ncy,Cy Wu\ndee,\neve,\nfay,\n"),
            file("ex.csv", "login,due,submitted\nfay,2099-01-01,\nann,,2026-12-01\n"),
        ],
    );
    assert_eq!(asked(&dir, "--list list.csv"), "cy eve,");
    dir.write("grader.toml", LATE);
    assert_eq!(asked(&dir, "--list list.csv --exceptions ex.csv"), "cy eve, fay");
}

#[test]
#[ignore = "slow"]
fn later_attempts_add_to_earlier_ones_on_some_platforms() {
    let dir = dir_with_toolkit();
    let name =
        |id: u8, day: u8, own: &str| format!("class/{id}-7 - A B - Dec {day}, 2026 900 AM/{own}");
    let work = |way| zip(&[package("", way)]);
    put(
        &dir,
        &[
            file(&name(1, 1, "lab.zip"), work("good")),
            file(&name(1, 2, "lib.rs"), library("half")),
            file(&name(2, 1, "lab.zip"), work("good")),
            file(&name(2, 2, "report.pdf"), "%PDF"),
            file(&name(3, 1, "lab.zip"), work("half")),
            file(&name(3, 8, "lab.zip"), work("good")),
            package("starter/", "bad"),
            file("grader.toml", format!("starter = 'starter'\n{LATE}")),
            file("ex.csv", "id,due\n3,2026-12-09\n"),
        ],
    );
    said(&dir, "class class", 0);
    assert!(rows(&dir).starts_with("1|A B|2.7|handed in 1 day late"), "{}", rows(&dir));
    assert!(
        rows(&dir).contains("3|A B|3.0|of 2 attempts, the latest that is not"),
        "{}",
        rows(&dir)
    );
    said(&dir, "class class --exceptions ex.csv", 0);
    assert!(rows(&dir).contains("3|A B|4.0|of 2 attempts, the latest counts"), "{}", rows(&dir));
}

#[test]
#[ignore = "slow"]
fn a_corrected_answer_takes_the_grade_back() {
    let dir = dir_with_toolkit();
    let gradebook = "Student,ID,Section,Lab (72)\nPoints Possible,,,4\n\
                     \"Lee, Ann\",501,A,\n\"Kim, Bo\",502,A,\n\"Wu, Cy\",503,A,\n";
    let upload = file("class/leekim_501_9001_a.zip", zip(&[package("", "good")]));
    put(&dir, &[upload, file("list.csv", gradebook)]);
    let text = said(&dir, "class class --list list.csv --export canvas", 124);
    for (choice, grades) in [("501,503", [4.0, 0.0, 4.0]), ("501,502", [4.0, 4.0, 0.0])] {
        paste(&dir, &text, choice, 0);
        assert!(canvas_imports(&dir).1.values().eq(&grades), "{choice}: {}", rows(&dir));
    }
}

#[test]
#[ignore = "slow"]
fn a_late_squash_counts_as_a_merge_and_a_late_rebase_is_asked_about() {
    let dir = dir_with_toolkit();
    for student in ["ann", "bob", "cy"] {
        commit(&dir, student, &[("01T08:00", "bad")]);
        git(&dir, student, "checkout -q -b work", "01T09:00");
        commit(&dir, student, &[("01T09:00", "good")]);
    }
    for (student, day) in [("ann", "02"), ("cy", "01")] {
        git(&dir, student, "checkout -q -", "01T09:00");
        commit(&dir, student, &[(&format!("{day}T10:00"), "good")]);
    }
    git(&dir, "bob", "commit -q --amend --no-edit", "09T10:00");
    dir.write("grader.toml", LATE);
    let text = said(&dir, "class class", 124);
    assert_eq!(held(&dir), "bob");
    paste(&dir, &text, "written", 0);
    assert_eq!(rows(&dir).matches("|4.0|").count(), 3, "{}", rows(&dir));
}

#[test]
#[ignore = "slow"]
fn a_time_and_the_files_that_it_came_with_change_together() {
    let dir = dir_with_toolkit();
    dir.write("grader.toml", LATE);
    let call = |way, hour: u8, code| {
        put(&dir, &[package("class/ann/", way)]);
        dir.write("list.csv", &format!("login,submitted\nann,2026-12-01 {hour}:00\n"));
        said(&dir, "class class --list list.csv", code)
    };
    call("half", 10, 0);
    assert!(call("good", 10, 124).contains("Its files have changed, but its time"));
    assert!(call("half", 11, 124).contains("The list has a later time for it"));
    call("good", 11, 0);
}
