//! Tests the questions that `grader class` asks about uncertain grades, and the printed commands
//! that answer these questions.

use std::fmt::Write;

use reports::class::Class;
use snapbox::{assert_data_eq, str};

use super::gradebooks::{read_canvas_export, read_moodle_export};
use super::repositories::{add_commits, run_git};
use super::untested::ids_under_review;
use super::{LATE_SETTINGS, file, package_files, run_for_output, summary_rows, write_files, zip};
use crate::toolkit::{dir_with_toolkit, lib_source};
use crate::{TestDir, read, read_validated_json};

/// Finds the `--answer` command for `choice` in the `grader` output `text`, and runs that command
/// as if it were pasted into a shell. Asserts that the exit code is `code`, and returns the output.
pub(super) fn paste_answer(dir: &TestDir, text: &str, choice: &str, code: i32) -> String {
    let line = text.lines().find(|line| line.ends_with(&format!("={choice}'"))).expect(text);
    let words = shlex::split(line).expect("a command");
    let words: Vec<&str> = words[1..].iter().map(String::as_str).collect();
    run_for_output(dir, &words.join(" ").replace("--progress none ", ""), code)
}

/// Extracts the list of questions from the `grader` output `text`. In each answer command, `…`
/// replaces everything before `--answer`.
pub(super) fn extract_questions(text: &str) -> String {
    let lines = text.lines().skip_while(|line| !line.contains(" for you. Answer each question"));
    let lines = lines.take_while(|line| !line.contains("submission  "));
    let shorten_line = |shorten_line: &str| match shorten_line.split_once(" --answer ") {
        Some((_, answer)) => format!("      … --answer {answer}\n"),
        None => format!("{shorten_line}\n"),
    };
    lines.map(shorten_line).collect()
}

/// Joins all lines of `text` with single spaces. Use this to search for a phrase in a question,
/// because the terminal report wraps long questions.
pub(super) fn unwrap_lines(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
#[ignore = "slow"]
fn grader_remembers_instructor_answers_until_the_submitted_files_change() {
    let dir = dir_with_toolkit();
    let gradebook = "Student,ID,SIS Login ID,Section,Lab (72)\nPoints Possible,,,,200\n\
                     Ann,1,ann,A,\nBob,2,bob,A,\nCy,3,cy,A,EX\nDee,4,dee,A,\nEve,5,eve,A,\n";
    write_files(
        &dir,
        &[
            package_files("class/ann/first/", "bad"),
            package_files("class/ann/new/", "good"),
            package_files("class/$(bobby)/", "half"),
            file("class/eve/report.pdf", "%PDF"),
            file("list.csv", gradebook),
        ],
    );
    let command = "class class --list list.csv --export canvas --html";
    let before = run_for_output(&dir, &format!("{command} --no-run"), 124);
    assert_data_eq!(
        extract_questions(&before),
        str![[r#"
1 question for you. Answer each question by running one of its commands:

  $(bobby): The upload of $(bobby) matches no student on the student list. Which student does the upload belong to?
  Answer with any ID from the list, or with several IDs separated by commas. If the student enrolled recently, download
  the list again.
    grade the upload for bob (Bob):
      … --answer '5e595823=bob'
    grade the upload for cy (Cy):
      … --answer '5e595823=cy'
    grade the upload for dee (Dee):
      … --answer '5e595823=dee'
    do not assign the upload to any student on the student list:
      … --answer '5e595823=nobody'

1 question can wait, because grading may make an answer unnecessary:

  ann/first (Ann), ann/new (Ann): The upload contains 2 packages. Which one should be graded?
    grade `first`:
      … --answer '00c9aa66=first'
    grade `new`:
      … --answer '00c9aa66=new'
    grade each package in its own row of the summary:
      … --answer '00c9aa66=separate-rows'


"#]]
    );
    let first = run_for_output(&dir, command, 124);
    let graded = extract_questions(&first);
    assert!(graded.contains("`first` (0 of 4 points)") && graded.contains("`new` (4 of 4 points)"));
    read_validated_json(&dir.path("class-grades/summary.json"), "class-1");
    assert!(read_canvas_export(&dir).1.is_empty(), "no 0 while an upload has no student");
    assert!(read(&dir.path("class-grades/index.html")).contains("=bob"));

    let second = paste_answer(&dir, &first, "bob", 124);
    let third = paste_answer(&dir, &second, "new", 124);
    assert!(third.contains("3 of 5 students have no submission"), "{third}");
    paste_answer(&dir, &third, "give-zero", 0);
    run_for_output(&dir, &format!("{command} --again ann"), 0);
    assert_data_eq!(
        summary_rows(&dir),
        str![[r#"
ann/new|Ann|4.0|
bob|Bob|3.0|submitted under the name $(bobby)
cy|Cy|0.0|nothing was submitted
dee|Dee|0.0|nothing was submitted
eve|Eve|0.0|no submission in `class/eve`: the folder contains no Rust, Go, Python or Java code

"#]]
    );
    let grades = [("1", 200.0), ("2", 150.0), ("4", 0.0), ("5", 0.0)];
    assert_eq!(read_canvas_export(&dir).1, grades.map(|(id, grade)| (id.to_owned(), grade)).into());

    dir.write("class/ann/first/src/lib.rs", &lib_source("half"));
    assert!(run_for_output(&dir, command, 124).contains("The upload contains 2 packages"));
    assert!(!read_canvas_export(&dir).1.contains_key("1"));
    assert!(read(&dir.path("class-grades/summary.csv")).contains(",review,"));
    let wrong = ["x", "1234=accept"]
        .map(|answer| run_for_output(&dir, &format!("class class --answer {answer}"), 2));
    assert!(
        wrong[0].contains("expected QUESTION=CHOICE")
            && wrong[1].contains("no question with the ID `1234`")
    );
}

#[test]
#[ignore = "slow"]
fn grader_ignores_an_obsolete_answer_and_applies_the_other_answers() {
    let dir = dir_with_toolkit();
    let cut_off = |student: &str| file(&format!("class/{student}.zip"), "PK\x03\x04");
    write_files(&dir, &[cut_off("ann"), cut_off("bob"), package_files("class/cy/", "good")]);
    run_for_output(&dir, "class class", 124);
    let class = Class::read(&dir.path("class-grades")).expect("a summary");
    let [ann, bob] = [0, 1].map(|at| &class.submissions[at].questions[0].id);

    write_files(&dir, &[file("class/ann.zip", zip(&[package_files("", "good")]))]);
    assert!(
        run_for_output(&dir, &format!("class class --answer {ann}=accept"), 2)
            .contains("no question")
    );
    let both = format!("class class --answer {ann}=accept --answer {bob}=accept");
    assert!(
        run_for_output(&dir, &format!("{both} --answer 1234=accept"), 2)
            .contains("no question with the ID `1234`")
    );
    let settled = run_for_output(&dir, &both, 0);
    assert!(settled.contains(&format!("`--answer {ann}=accept` is ignored")), "{settled}");
}

#[test]
fn export_rounds_a_grade_only_after_scaling() {
    let dir = dir_with_toolkit();
    let gradebook = "Student,ID,Section,Lab (72)\nPoints Possible,,,200\nAnn,1,A,\n";
    write_files(&dir, &[package_files("class/1/", "bad"), file("list.csv", gradebook)]);
    dir.write("ex.csv", "id,points\n1,1.3349\n");
    dir.write("grader.toml", "points.maximum = 4\n");
    let command = "class class --list list.csv --exceptions ex.csv --export canvas";
    paste_answer(&dir, &run_for_output(&dir, command, 124), "scale-grades", 0);
    assert_eq!(read_canvas_export(&dir).1, [("1".to_owned(), 66.75)].into());
}

#[test]
#[ignore = "slow"]
fn conflicts_between_the_moodle_worksheet_and_the_uploads_need_review() {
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
            write_files(
                &dir,
                &[package_files(&format!("class/{name}_{number}_assignsubmission_file/"), "good")],
            );
        }
    }
    write_files(&dir, &[file("sheet.csv", &sheet), file("grader.toml", LATE_SETTINGS)]);
    let command = "class class --list sheet.csv --export moodle";
    assert_data_eq!(
        extract_questions(&run_for_output(&dir, command, 124)),
        str![[r#"
4 questions for you. Answer each question by running one of its commands:

  0 (Ann): Moodle lists the upload as a draft that the student did not submit. Should the draft be graded? If not, set
  `points` in the `--exceptions` file.
    yes, grade the draft:
      … --answer 'eaa0f93e=grade-draft'

  1 (Bob), 2 (Cy): Your deadline is 2026-12-01 23:59 EST, but according to Moodle, the deadline is 2026-12-02 10:00 EST
  or later. Which deadline applies? If your files are wrong, you can instead correct `due` or `time-zone` in
  `grader.toml`, or `due` in the `--exceptions` file.
    follow Moodle:
      … --answer 'f979d2ca=platform-deadline'
    use your deadline:
      … --answer 'f979d2ca=course-deadline'

  1 (Bob): The student's status on Moodle contains the remark `Grace period used`, which `grader` does not understand.
  Can the remark be ignored? If the remark grants an extension, set `due` in the `--exceptions` file.
    yes, ignore the remark:
      … --answer '2d7dcf1d=ignore-remark'

  3 (Dee): The course platform reports that the student submitted work, but the download contains no upload from the
  student. Should the tests give 0 points? If not, download the uploads again.
    yes, give 0 points because the student submitted nothing:
      … --answer 'e48f85fd=give-zero'


"#]]
    );
    assert_eq!(read_moodle_export(&dir, 4.0), [(4, 4.0)].into());
    assert!(
        read(&dir.path("class-grades/reports/0/student.txt"))
            .contains("these points may still change")
    );
    dir.write("sheet.csv", &sheet.replace("Participant ", "Participant 7"));
    assert!(
        run_for_output(&dir, command, 2).contains("student list are both from this assignment")
    );
}

#[test]
#[ignore = "slow"]
fn shallow_clone_or_better_unmerged_branch_needs_instructor_review() {
    let dir = dir_with_toolkit();
    add_commits(&dir, "ann", &[("01T10:00", "bad")]);
    run_git(&dir, "ann", "checkout -q -b lab3", "01T11:00");
    add_commits(&dir, "ann", &[("01T11:00", "good")]);
    run_git(&dir, "ann", "checkout -q -", "01T11:00");
    add_commits(&dir, "bob", &[("01T10:00", "good"), ("09T10:00", "half")]);
    run_git(&dir, "bob", "clone -q --no-local --depth 1 . ../cy", "09T10:00");
    dir.write("grader.toml", LATE_SETTINGS);
    let text = run_for_output(&dir, "class class", 124);
    assert_data_eq!(
        extract_questions(&text),
        str![[r#"
2 questions for you. Answer each question by running one of its commands:

  ann: The repository has a branch or tag whose work differs from the checked-out branch. Which version should be
  graded?
    grade the branch `lab3`, as of 2026-12-01 11:00 EST (4 of 4 points):
      … --answer '34828d71=796e6ad600'
    keep grading the branch that is checked out, as of 2026-12-01 10:00 EST (0 of 4 points):
      … --answer '34828d71=keep-version'

  cy: The clone is shallow, so commits from before the deadline may be missing. Should only the available commits be
  graded? If not, run `git fetch --unshallow` in the clone.
    yes, grade only the commits that the clone contains (0 of 4 points after the late penalty):
      … --answer 'fb771940=available-commits'


"#]]
    );
    let branch = text.lines().skip_while(|line| !line.contains("grade the branch `lab3`")).nth(1);
    let commit = branch.and_then(|line| line.rsplit('=').next()).expect("a line");
    run_git(&dir, "cy", "fetch -q --unshallow", "09T10:00");
    paste_answer(&dir, &text, commit.trim_end_matches('\''), 0);
    assert_eq!(summary_rows(&dir).matches("|4.0|").count(), 3, "{}", summary_rows(&dir));
}

#[test]
#[ignore = "slow"]
fn grader_parses_upload_file_names_with_a_custom_pattern() {
    let dir = dir_with_toolkit();
    let work = |way| zip(&[package_files("", way)]);
    write_files(
        &dir,
        &[
            file("class/ann+9+2026-12-01 10:00+a.zip", work("bad")),
            file("class/ann+10+2026-12-02 10:00+a.zip", work("good")),
            file("class/bob+1+2026-12-01 10:00+a.zip", work("half")),
            file("class/bob+2+2026-12-09 10:00+a.zip", work("good")),
        ],
    );
    let settings = |names: &str| format!("class.file-names = '{names}'\n{LATE_SETTINGS}");
    dir.write("grader.toml", &settings("{login}+{attempt}+{time}+{file}"));
    run_for_output(&dir, "class class", 0);
    assert_data_eq!(
        summary_rows(&dir),
        str![[r#"
ann||3.6|submitted 1 day late, so the late penalty is 10 % (submitted 2026-12-02 10:00 EST, due 2026-12-01 23:59 EST); 2 attempts were found, and the latest is graded
bob||3.0|2 attempts were found, and the latest upload that is early enough to get points is graded

"#]]
    );
    dir.write("grader.toml", &settings("autolab"));
    assert!(
        run_for_output(&dir, "class class", 2)
            .contains("no file name in the download matches the pattern Autolab")
    );
}

/// Runs `grader class --no-run` with `args`, and returns the IDs of the rows that its questions are
/// about.
fn ids_with_questions(dir: &TestDir, args: &str) -> String {
    let text =
        extract_questions(&run_for_output(dir, &format!("class class --no-run {args}"), 124));
    // Each question is an indented paragraph. Only its first line starts with the IDs.
    let questions = text.split("\n\n").filter(|paragraph| paragraph.starts_with("  "));
    let first_lines = questions.filter_map(|question| question.lines().next());
    let ids = first_lines
        .filter_map(|line| line.trim().split_once(": "))
        .map(|parts| parts.0.split(' ').next());
    ids.flatten().collect::<Vec<_>>().join(" ")
}

#[test]
fn grader_asks_about_misnamed_uploads_and_unexpired_deadline_extensions() {
    let dir = dir_with_toolkit();
    write_files(
        &dir,
        &[
            package_files("class/ann/", "half"),
            package_files("class/bob/", "half"),
            file("class/Cy Wu lab3", lib_source("good")),
            package_files("class/dee/", "good"),
            package_files("class/eve/", "half"),
            package_files("class/eve_v2/", "good"),
            file("list.csv", "login,name\nann,\nbob,\ncy,Cy Wu\ndee,\neve,\nfay,\n"),
            file("ex.csv", "login,due,submitted\nfay,2099-01-01,\nann,,2026-12-01\n"),
        ],
    );
    assert_eq!(ids_with_questions(&dir, "--list list.csv"), "cy eve,");
    dir.write("grader.toml", LATE_SETTINGS);
    assert_eq!(ids_with_questions(&dir, "--list list.csv --exceptions ex.csv"), "cy eve, fay");
}

#[test]
#[ignore = "slow"]
fn grader_combines_files_from_several_upload_attempts_on_brightspace() {
    let dir = dir_with_toolkit();
    let name = |id: u8, day: u8, file_name: &str| {
        format!("class/{id}-7 - A B - Dec {day}, 2026 900 AM/{file_name}")
    };
    let work = |way| zip(&[package_files("", way)]);
    write_files(
        &dir,
        &[
            file(&name(1, 1, "lab.zip"), work("good")),
            file(&name(1, 2, "lib.rs"), lib_source("half")),
            file(&name(2, 1, "lab.zip"), work("good")),
            file(&name(2, 2, "report.pdf"), "%PDF"),
            file(&name(3, 1, "lab.zip"), work("half")),
            file(&name(3, 8, "lab.zip"), work("good")),
            package_files("starter/", "bad"),
            file("grader.toml", format!("starter = 'starter'\n{LATE_SETTINGS}")),
            file("ex.csv", "id,due\n3,2026-12-09\n"),
        ],
    );
    run_for_output(&dir, "class class", 0);
    assert!(
        summary_rows(&dir).starts_with("1|A B|2.7|submitted 1 day late"),
        "{}",
        summary_rows(&dir)
    );
    assert!(
        summary_rows(&dir).contains(
            "3|A B|3.0|2 attempts were found, and the latest upload that is early enough"
        ),
        "{}",
        summary_rows(&dir)
    );
    run_for_output(&dir, "class class --exceptions ex.csv", 0);
    assert!(
        summary_rows(&dir).contains("3|A B|4.0|2 attempts were found, and the latest is graded"),
        "{}",
        summary_rows(&dir)
    );
}

#[test]
#[ignore = "slow"]
fn correcting_the_owners_of_an_upload_moves_the_grade_to_the_right_student() {
    let dir = dir_with_toolkit();
    let gradebook = "Student,ID,Section,Lab (72)\nPoints Possible,,,4\n\
                     \"Lee, Ann\",501,A,\n\"Kim, Bo\",502,A,\n\"Wu, Cy\",503,A,\n";
    let upload = file("class/leekim_501_9001_a.zip", zip(&[package_files("", "good")]));
    write_files(&dir, &[upload, file("list.csv", gradebook)]);
    let text = run_for_output(&dir, "class class --list list.csv --export canvas", 124);
    for (choice, grades) in [("501,503", [4.0, 0.0, 4.0]), ("501,502", [4.0, 4.0, 0.0])] {
        paste_answer(&dir, &text, choice, 0);
        assert!(
            read_canvas_export(&dir).1.values().eq(&grades),
            "{choice}: {}",
            summary_rows(&dir)
        );
    }
}

#[test]
#[ignore = "slow"]
fn late_rebase_needs_review_but_late_squash_merge_does_not() {
    let dir = dir_with_toolkit();
    for student in ["ann", "bob", "cy"] {
        add_commits(&dir, student, &[("01T08:00", "bad")]);
        run_git(&dir, student, "checkout -q -b work", "01T09:00");
        add_commits(&dir, student, &[("01T09:00", "good")]);
    }
    for (student, day) in [("ann", "02"), ("cy", "01")] {
        run_git(&dir, student, "checkout -q -", "01T09:00");
        add_commits(&dir, student, &[(&format!("{day}T10:00"), "good")]);
    }
    run_git(&dir, "bob", "commit -q --amend --no-edit", "09T10:00");
    dir.write("grader.toml", LATE_SETTINGS);
    let text = run_for_output(&dir, "class class", 124);
    assert_eq!(ids_under_review(&dir), "bob");
    paste_answer(&dir, &text, "author-dates", 0);
    assert_eq!(summary_rows(&dir).matches("|4.0|").count(), 3, "{}", summary_rows(&dir));
}

#[test]
#[ignore = "slow"]
fn upload_needs_review_if_only_the_files_or_only_the_timestamp_changed() {
    let dir = dir_with_toolkit();
    dir.write("grader.toml", LATE_SETTINGS);
    let call = |way, hour: u8, code| {
        write_files(&dir, &[package_files("class/ann/", way)]);
        dir.write("list.csv", &format!("login,submitted\nann,2026-12-01 {hour}:00\n"));
        run_for_output(&dir, "class class --list list.csv", code)
    };
    call("half", 10, 0);
    assert!(
        call("good", 10, 124).contains("The uploaded files have changed, but the submission time")
    );
    let confirmed = paste_answer(&dir, &call("half", 11, 124), "older-download", 124);
    assert!(confirmed.contains("The submission time is now later than before"), "{confirmed}");
    call("good", 11, 0);
}
