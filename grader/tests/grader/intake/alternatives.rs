//! Tests students who have several versions of their work, such as branches or repeated uploads.
//! `grader class` asks which version to grade only if the answer can change the grade. The question
//! shows the grade of each version.

use snapbox::{assert_data_eq, str};

use super::repositories::{add_commits, run_git};
use super::review::{extract_questions, paste_answer};
use super::untested::ids_under_review;
use super::{
    LATE_SETTINGS, MANIFEST, file, package_files, run_for_output, summary_rows, tar_gz,
    write_files, zip,
};
use crate::toolkit::{dir_with_toolkit, lib_source};
use crate::{TestDir, read, read_json, read_validated_json};

/// Creates the branch `name` from the current checkout, adds `commits` to it, and switches back.
fn add_branch(dir: &TestDir, student: &str, name: &str, commits: &[(&str, &str)]) {
    run_git(dir, student, &format!("checkout -q -B {name}"), "01T01:00");
    add_commits(dir, student, commits);
    run_git(dir, student, "checkout -q -", "01T01:00");
}

/// Returns the ID and the points of each summary row. A question mark follows the points of a row
/// that is under review.
fn points_summary(dir: &TestDir) -> String {
    let format_row = |row: &str| {
        let cells: Vec<&str> = row.split('|').collect();
        format!("{} {}", cells[0], cells[2])
    };
    summary_rows(dir).lines().map(format_row).collect::<Vec<_>>().join(", ")
}

/// Finds the option in the `grader` output `text` whose description contains `description`. Returns
/// the value that selects this option in `--answer`.
fn find_choice(text: &str, description: &str) -> String {
    let line = text.lines().skip_while(|line| !line.contains(description)).nth(1).expect(text);
    line.rsplit('=').next().expect("a choice").trim_end_matches('\'').to_owned()
}

#[test]
#[ignore = "slow"]
fn grader_shows_the_points_of_each_branch_when_asking_which_to_grade() {
    let dir = dir_with_toolkit();
    dir.write("grader.toml", LATE_SETTINGS);
    for (student, way) in [("full", "good"), ("many", "bad"), ("worse", "half")] {
        add_commits(&dir, student, &[("01T08:00", way)]);
    }
    add_branch(&dir, "full", "next", &[("01T09:00", "half")]);
    add_branch(&dir, "worse", "try", &[("01T09:00", "bad")]);
    add_branch(&dir, "worse", "lab4", &[("09T09:00", "good")]);
    add_branch(&dir, "many", "first", &[("01T09:00", "half")]);
    add_branch(&dir, "many", "second", &[("02T09:00", "good")]);
    add_branch(&dir, "many", "lab4", &[("09T09:00", "good")]);
    dir.write("class/many/src/lib.rs", "not committed");

    let before = run_for_output(&dir, "class class --no-run", 124);
    assert!(before.contains("3 questions can wait") && !before.contains("for you"), "{before}");
    let text = run_for_output(&dir, "class class", 124);
    assert_data_eq!(
        extract_questions(&text),
        str![[r#"
1 question for you. Answer each question by running one of its commands:

  many: The repository has a branch or tag whose work differs from the checked-out branch. Which version should be
  graded?
    grade the uncommitted files, treated as on time (0 of 4 points: does not build):
      … --answer '9cd6ae43=files'
    grade the branch `second`, as of 2026-12-02 09:00 EST (3.6 of 4 points after the late penalty):
      … --answer '9cd6ae43=adfed60ebc'
    grade the branch `first`, as of 2026-12-01 09:00 EST (3 of 4 points):
      … --answer '9cd6ae43=532fcfa4f9'
    keep grading the branch that is checked out, as of 2026-12-01 08:00 EST (0 of 4 points):
      … --answer '9cd6ae43=keep-version'


"#]]
    );
    let summary = read_validated_json(&dir.path("class-grades/summary.json"), "class-1");
    for answer in summary["submissions"][1]["questions"][0]["answers"].as_array().expect("some") {
        let report = dir.path("class-grades").join(answer["report"].as_str().expect("a report"));
        assert!(read(&report).starts_with("many: "), "{answer}");
    }
    assert!(!dir.path("class-grades/reports/full/logs").exists(), "nothing beats all points");
    assert!(
        !run_for_output(&dir, "class class", 124).contains("other version"),
        "each is graded once"
    );
    paste_answer(&dir, &text, &find_choice(&text, "the branch `second`"), 0);
    assert_eq!(points_summary(&dir), "full 4.0, many 3.6, worse 3.0");
}

#[test]
#[ignore = "slow"]
fn grader_asks_again_which_branch_to_grade_when_better_work_is_committed() {
    let dir = dir_with_toolkit();
    dir.write("grader.toml", LATE_SETTINGS);
    add_commits(&dir, "ann", &[("01T08:00", "bad")]);
    add_branch(&dir, "ann", "lab3", &[("01T09:00", "half")]);
    let first = run_for_output(&dir, "class class", 124);
    let chosen = find_choice(&first, "the branch `lab3`");
    paste_answer(&dir, &first, &chosen, 0);
    paste_answer(&dir, &first, "keep-version", 0);
    assert_eq!(points_summary(&dir), "ann 0.0", "the first lines still change the answer");
    paste_answer(&dir, &first, &chosen, 0);

    run_git(&dir, "ann", "checkout -q lab3", "01T01:00");
    add_commits(&dir, "ann", &[("02T09:00", "bad"), ("09T09:00", "good")]);
    run_git(&dir, "ann", "checkout -q -", "01T01:00");
    add_branch(&dir, "ann", "notes", &[("03T09:00", "half")]);
    paste_answer(&dir, &first, &chosen, 0);
    assert_eq!(points_summary(&dir), "ann 3.0");

    add_commits(&dir, "ann", &[("02T10:00", "good")]);
    assert!(
        run_for_output(&dir, "class class", 124)
            .contains("new work that was added after you chose")
    );
    run_for_output(&dir, "class class --answer all=accept", 0);
    assert_eq!(points_summary(&dir), "ann 3.0");

    run_git(&dir, "ann", "branch -q -D lab3", "01T01:00");
    run_for_output(&dir, "class class", 0);
    assert_eq!(points_summary(&dir), "ann 3.0", "git still has the commit");
    for words in ["reflog expire --expire=now --all", "prune"] {
        run_git(&dir, "ann", words, "01T01:00");
    }
    assert!(
        run_for_output(&dir, "class class", 124)
            .contains("the branch `lab3`, but that branch no longer exists")
    );
    run_for_output(&dir, "class class --answer all=accept", 0);
    assert_eq!(points_summary(&dir), "ann 3.6");
}

#[test]
fn grader_does_not_ask_about_merged_squashed_or_cherry_picked_branches() {
    let dir = dir_with_toolkit();
    let ways = ["cherry-pick work", "merge -q --no-edit work", "merge -q --squash work"];
    for (student, words) in ["picked", "merged", "squashed"].into_iter().zip(ways) {
        add_commits(&dir, student, &[("01T08:00", "bad")]);
        add_branch(&dir, student, "work", &[("01T09:00", "good")]);
        dir.write(&format!("class/{student}/src/log.rs"), "");
        add_commits(&dir, student, &[("01T10:00", "bad")]);
        run_git(&dir, student, words, "01T11:00");
        add_commits(&dir, student, &[("01T11:00", "good"), ("01T12:00", "half")]);
    }
    run_for_output(&dir, "class class --no-run", 0);
}

#[test]
#[ignore = "slow"]
fn grader_tests_all_uploaded_versions_before_asking_which_to_grade() {
    let dir = dir_with_toolkit();
    let plot = "fn main() {\n    let log = std::io::stdin();\n    draw(log);\n}\n";
    write_files(
        &dir,
        &[
            file("class/again.tar.gz", tar_gz(&[package_files("", "bad")], 1_700_000_000)),
            file("class/again (1).tar.gz", tar_gz(&[package_files("", "half")], 1_700_100_000)),
            file("class/broke.tar.gz", tar_gz(&[package_files("", "good")], 1_700_000_000)),
            file("class/broke (1).tar.gz", tar_gz(&[package_files("", "half")], 1_700_100_000)),
            package_files("class/backup/lab/", "half"),
            package_files("class/backup/lab (copy)/", "bad"),
            package_files("class/equal/a/", "half"),
            package_files("class/equal/b/", "half"),
            file("class/equal/b/src/lib.rs", lib_source("half") + "// b\n"),
            package_files("class/final/", "half"),
            file("class/final/src/lib_final.rs", lib_source("good")),
            package_files("class/old/", "half"),
            file("class/old/src/lib_old.rs", lib_source("bad")),
            package_files("class/plot/", "half"),
            file("class/plot/plot_lib.rs", plot),
        ],
    );
    let before = run_for_output(&dir, "class class --no-run", 124);
    let is_note = |paragraph: &str| {
        paragraph.replace('\n', " ").ends_with("only if they could earn more points: final, old")
    };
    assert!(before.split("\n\n").any(is_note), "{before}");
    let text = run_for_output(&dir, "class class", 124);
    assert_eq!(ids_under_review(&dir), "broke final");
    assert_data_eq!(
        extract_questions(&text),
        str![[r#"
2 questions for you. Answer each question by running one of its commands:

  broke: The upload contains several different versions of the submission. Which one should be graded?
    grade `broke (1).tar.gz`, last modified 2023-11-16 02:00 (3 of 4 points):
      … --answer '2e780ef2=broke (1).tar.gz'
    grade `broke.tar.gz`, last modified 2023-11-14 22:13 (4 of 4 points):
      … --answer '2e780ef2=broke.tar.gz'
    grade the first choice in this list, which is the default (3 of 4 points):
      … --answer '2e780ef2=first-choice'

  final: The upload contains files that may be part of the solution but were not tested: `src/lib_final.rs`. Should the
  upload keep its current score? If not, choose the files to test, or fix the upload with `--repair ID`.
    test `src/lib_final.rs` instead of the package's `lib.rs` (4 of 4 points):
      … --answer '7904f556=src/lib_final.rs'
    keep the current score (3 of 4 points):
      … --answer '7904f556=keep-score'


"#]]
    );
    let text = paste_answer(&dir, &text, "src/lib_final.rs", 124);
    paste_answer(&dir, &text, "broke.tar.gz", 0);
    assert_eq!(
        points_summary(&dir),
        "again 3.0, backup/lab 3.0, broke 4.0, equal/a 3.0, equal/b 3.0, final 4.0, old 3.0, \
         plot 3.0"
    );
    assert_eq!(read(&dir.path("class/final/src/lib.rs")), lib_source("half"));
}

#[test]
#[ignore = "slow"]
fn grader_tests_at_most_ten_alternative_versions_of_a_submission() {
    let dir = dir_with_toolkit();
    write_files(&dir, &[package_files("class/ann/", "half")]);
    for copy in 0..11 {
        dir.write(
            &format!("class/ann/src/lib{copy}.rs"),
            &format!("{}//{copy}\n", lib_source("bad")),
        );
    }
    let text = run_for_output(&dir, "class class --count 1", 124);
    assert_eq!(text.matches("(0 of 4 points)").count(), 10, "{text}");
    assert!(run_for_output(&dir, "class class --count 1", 124).contains("(not graded)"));
    let summary = read_json(&dir.path("class-grades/summary.json"));
    assert_eq!(summary["submissions"][0]["questions"][0]["is_tentative"], serde_json::Value::Null);
}

#[test]
#[ignore = "slow"]
fn grader_accepts_answers_to_several_questions_in_one_command() {
    let dir = dir_with_toolkit();
    let copy = file("src/lib_final.rs", lib_source("good"));
    write_files(
        &dir,
        &[
            file("class/a_LATE_1_11_lab.zip", zip(&[package_files("", "half"), copy.clone()])),
            file("class/b_LATE_2_21_lab.zip", zip(&[package_files("", "half")])),
            file("class/b_LATE_2_22_new.zip", zip(&[package_files("", "bad"), copy])),
            file("class/c_LATE_3_31_lab.zip", zip(&[package_files("", "half")])),
            file(
                "class/d_LATE_4_41_lab.zip",
                zip(&[package_files("a/", "bad"), package_files("b/", "half")]),
            ),
            file("grader.toml", LATE_SETTINGS),
        ],
    );
    let text = run_for_output(&dir, "class class", 124);
    let is_chosen = |line: &&str| {
        ["=src/lib_final.rs'", "_21_lab.zip'", "=b'"].iter().any(|end| line.ends_with(end))
    };
    let late =
        text.lines().skip_while(|line| !line.contains("count each upload as one day late")).nth(1);
    let answer = |line: &str| format!(" --answer {}", line.rsplit('\'').nth(1).expect("an answer"));
    let words: String = text.lines().filter(is_chosen).chain(late).map(answer).collect();
    assert_eq!(words.matches("--answer").count(), 5, "{text}");
    assert!(
        run_for_output(&dir, &format!("class class{words}"), 0)
            .contains("lib_final.rs` is ignored, because its question no longer applies")
    );
    assert_eq!(points_summary(&dir), "1 3.6, 2 2.7, 3 2.7, 4/b 2.7");
}

#[test]
#[ignore = "slow"]
fn manual_grade_stays_valid_after_a_commit_that_is_too_late() {
    let dir = dir_with_toolkit();
    add_commits(&dir, "ann", &[("01T08:00", "bad")]);
    write_files(&dir, &[file("grader.toml", LATE_SETTINGS), file("ex.csv", "id,points\nann,2\n")]);
    for time in ["09T08:00", "10T08:00"] {
        run_for_output(&dir, "class class --exceptions ex.csv", 0);
        add_commits(&dir, "ann", &[(time, "half")]);
    }
    run_git(&dir, "ann", "reset -q --hard HEAD~2", "02T08:00");
    add_commits(&dir, "ann", &[("02T08:00", "half")]);
    assert!(
        run_for_output(&dir, "class class --exceptions ex.csv", 124)
            .contains("grade to 2 points, but the submission has changed")
    );
}

#[test]
fn deleting_a_branch_after_a_late_squash_merge_adds_no_late_penalty() {
    let dir = dir_with_toolkit();
    dir.write("grader.toml", LATE_SETTINGS);
    add_commits(&dir, "ann", &[("01T08:00", "bad")]);
    add_branch(&dir, "ann", "work", &[("01T09:00", "good")]);
    add_commits(&dir, "ann", &[("09T09:00", "good")]);
    run_for_output(&dir, "class class", 0);
    run_git(&dir, "ann", "branch -q -D work", "09T09:00");
    run_for_output(&dir, "class class", 0);
    assert_eq!(points_summary(&dir), "ann 4.0");
}

#[test]
#[ignore = "slow"]
fn upload_that_is_too_late_does_not_replace_the_earlier_grade() {
    let dir = dir_with_toolkit();
    dir.write("grader.toml", LATE_SETTINGS);
    let call = |way, day: u8, more: &str, code| {
        write_files(&dir, &[package_files("class/ann/", way)]);
        dir.write("list.csv", &format!("login,submitted\nann,2026-12-0{day} 10:00\n"));
        run_for_output(&dir, &format!("class class --list list.csv {more}"), code)
    };
    call("half", 1, "", 0);
    for more in ["", "--again ann"] {
        call("good", 9, more, 0);
        assert!(summary_rows(&dir).starts_with(
            "ann||3.0|2 attempts were found, and the latest upload that is early enough"
        ));
    }
    dir.write("ex.csv", "id,due,reason\nann,2026-12-09,was ill\n");
    call("good", 9, "--exceptions ex.csv", 0);
    assert_eq!(summary_rows(&dir), "ann||4.0|the instructor made an exception: was ill\n");
    let refused = call("good", 9, "--regrade --vlevel 1", 2);
    assert!(refused.contains("had an exception earlier but have none now"), "{refused}");
}

#[test]
#[ignore = "slow"]
fn grader_applies_a_branch_choice_saved_by_version_1_1() {
    let dir = dir_with_toolkit();
    dir.write("grader.toml", LATE_SETTINGS);
    add_commits(&dir, "ann", &[("01T10:00", "bad")]);
    add_branch(&dir, "ann", "lab3", &[("01T11:00", "good")]);
    let answer = r#""8bdea14d": {"question": "", "choice": "796e6ad600"}"#;
    let stored = format!(r#"{{"schema": "lab-class-answers/1", "answers": {{{answer}}}}}"#);
    dir.write("class-grades/answers.json", &stored);
    for (words, expected) in [("", "ann 4.0"), ("--answer 8bdea14d=accept", "ann 0.0")] {
        run_for_output(&dir, &format!("class class {words}"), 0);
        assert_eq!(points_summary(&dir), expected);
    }
    add_commits(&dir, "ann", &[("09T10:00", "half")]);
    run_for_output(&dir, "class class", 0);
}

#[test]
#[ignore = "slow"]
fn grader_offers_to_grade_a_tag_on_an_earlier_commit() {
    let dir = dir_with_toolkit();
    for (student, tagged, last) in [("ann", "good", "bad"), ("bob", "bad", "half")] {
        add_commits(&dir, student, &[("01T08:00", tagged)]);
        run_git(&dir, student, "tag final", "01T08:00");
        add_commits(&dir, student, &[("01T09:00", last)]);
    }
    let text = run_for_output(&dir, "class class", 124);
    paste_answer(&dir, &text, &find_choice(&text, "grade the tag `final`"), 0);
    run_for_output(&dir, "class class", 0);
    assert_eq!(points_summary(&dir), "ann 4.0, bob 3.0");
}

#[test]
#[ignore = "slow"]
fn separately_uploaded_source_file_can_replace_a_file_in_the_package() {
    let dir = dir_with_toolkit();
    let way = |way: &str| format!("pub const WAY: &str = \"{way}\";\n");
    let modular_lib = lib_source("good").replace("\"good\"", "way::WAY") + "mod way;\n";
    let whole = |folder: &str, library: &str, result| {
        let sources = [("lib", library.to_owned()), ("way", way(result))];
        let sources = sources.map(|(name, text)| file(&format!("{folder}src/{name}.rs"), text));
        [file(&format!("{folder}Cargo.toml"), MANIFEST), sources.concat()].concat()
    };
    let (first, fixed) = (zip(&[whole("", &modular_lib, "half")]), way("good"));
    write_files(
        &dir,
        &[
            whole("starter/", &(lib_source("bad") + "mod way;\n"), "bad"),
            file("grader.toml", "starter = 'starter'"),
            file("class/L_ann_attempt_2026-03-01-10-00-00_lab.zip", &first),
            file("class/L_ann_attempt_2026-03-01-10-00-00_way.rs", &fixed),
            file("class/L_bob_attempt_2026-03-01-10-00-00_lab.zip", &first),
            file("class/L_bob_attempt_2026-03-01-11-00-00_way.rs", &fixed),
        ],
    );
    let text = run_for_output(&dir, "class class", 124);
    assert!(text.contains("2 questions for you"), "{text}");
    let text = paste_answer(&dir, &text, "way.rs", 124);
    let id = text.lines().skip_while(|line| !line.contains("(4 of 4 points)")).nth(1).expect(&text);
    let answer = id.rsplit('\'').nth(1).expect("an answer");
    run_for_output(&dir, &format!("class class --answer {answer}"), 0);
    assert_eq!(points_summary(&dir), "ann 4.0, bob 4.0");
}

#[test]
#[ignore = "slow"]
fn grade_for_uncommitted_files_stays_when_the_files_are_committed_late() {
    let dir = dir_with_toolkit();
    dir.write("grader.toml", LATE_SETTINGS);
    add_commits(&dir, "ann", &[("01T08:00", "bad")]);
    dir.write("class/ann/src/lib.rs", &lib_source("good"));
    paste_answer(&dir, &run_for_output(&dir, "class class", 124), "files", 0);
    add_commits(&dir, "ann", &[("09T08:00", "good")]);
    run_for_output(&dir, "class class", 0);
    assert_eq!(points_summary(&dir), "ann 4.0");
    add_commits(&dir, "ann", &[("10T08:00", "half")]);
    assert!(
        run_for_output(&dir, "class class", 124)
            .contains("uncommitted files, but those files have changed")
    );
    run_for_output(&dir, "class class --answer all=accept", 0);
    run_for_output(&dir, "class class", 0);
}

#[test]
#[ignore = "slow"]
fn grader_finds_newer_on_time_commits_when_git_head_is_detached() {
    let dir = dir_with_toolkit();
    dir.write("grader.toml", LATE_SETTINGS);
    for (student, time) in [("ann", "01T09:00"), ("bob", "02T09:00")] {
        add_commits(&dir, student, &[("01T08:00", "half"), (time, "good")]);
        run_git(&dir, student, "checkout -q HEAD~", time);
    }
    run_for_output(&dir, "class class", 124);
    assert_eq!(points_summary(&dir), "ann 3.0?, bob 3.0");
}

#[test]
fn late_squash_merge_of_worse_code_does_not_lower_the_grade() {
    let dir = dir_with_toolkit();
    dir.write("grader.toml", LATE_SETTINGS);
    add_commits(&dir, "ann", &[("01T08:00", "good")]);
    add_branch(&dir, "ann", "lab4", &[("01T09:00", "bad")]);
    add_commits(&dir, "ann", &[("09T09:00", "bad")]);
    run_for_output(&dir, "class class", 0);
    assert_eq!(points_summary(&dir), "ann 4.0");
}
