//! Tests of `grader class`, which grades all submissions of a class. They use a toolkit that is
//! small enough to build in a test.

use std::fs;
use std::io::{BufRead, BufReader};
use std::os::unix::fs::symlink;
use std::process::{Child, Stdio};

use snapbox::str;

use crate::toolkit::{dir_with_toolkit, grader, lib_source, toolkit_env, write_submission};
use crate::{TestDir, fixture_path, grader_path, read_json};

/// Creates a test folder with a class. Each member is a pair of the submission's folder and its
/// behaviour, such as `good` or `flaky`.
fn dir_with_class(members: &[(&str, &str)]) -> TestDir {
    let dir = dir_with_toolkit();
    for (folder, behaviour) in members {
        write_submission(&dir.path("class").join(folder), "raft", &lib_source(behaviour));
    }
    dir
}

/// Returns the entries of the journal in `class-grades`, without the header line.
fn read_journal(dir: &TestDir) -> Vec<serde_json::Value> {
    read_journal_in(dir, "class-grades")
}

/// Returns the entries of the journal in the output folder `folder`, without the header line.
fn read_journal_in(dir: &TestDir, folder: &str) -> Vec<serde_json::Value> {
    let text = fs::read_to_string(dir.path(folder).join("journal.jsonl")).expect("a journal");
    text.lines().skip(1).map(|line| serde_json::from_str(line).expect("JSON")).collect()
}

/// Returns `summary.csv` with `|` between the cells. Values that vary between runs are replaced
/// with `…`, and the path of the test folder is removed.
pub(crate) fn normalized_summary(dir: &TestDir) -> String {
    let text = fs::read_to_string(dir.path("class-grades/summary.csv")).expect("a summary");
    let root = dir.path("");
    let root = root.to_string_lossy();
    let mut reader = csv::ReaderBuilder::new().has_headers(false).from_reader(text.as_bytes());
    let (mut lines, mut wall_column) = (Vec::new(), None);
    for record in reader.records() {
        let cells = record.expect("a record");
        let wall_column = *wall_column.get_or_insert_with(|| {
            cells.iter().position(|heading| heading == "wall_s").expect("a column")
        });
        let runs_column = wall_column - 3;
        // The run counts vary if `grader` gives up on a test, because an unknown number of runs are
        // in progress at that moment.
        let given_up = cells.iter().any(|cell| cell.starts_with("these tests were stopped early"));
        let varies = |column| {
            column == wall_column || (given_up && (runs_column..runs_column + 2).contains(&column))
        };
        let normalize_cell = |(column, cell): (usize, &str)| match cell.parse::<f64>() {
            Ok(_) if varies(column) => "…".into(),
            _ => cell.replace(&*root, ""),
        };
        lines.push(cells.iter().enumerate().map(normalize_cell).collect::<Vec<_>>().join("|"));
    }
    lines.join("\n") + "\n"
}

#[test]
#[ignore = "slow"]
fn class_summary_has_a_row_for_every_working_or_broken_submission() {
    let members = [
        ("ann", "good"),
        ("bob smith", "flaky"),
        ("cy", "bad"),
        ("dee", "loops"),
        ("eve", "exits"),
        ("=gus()", "half"),
        ("no\nline", "good"),
    ];
    let dir = dir_with_class(&members);
    write_submission(&dir.path("class/hal"), "raft", "pub fn submission() -> u32 { \"\" }");
    write_submission(&dir.path("class/ida"), "raft", "pub fn submit() {}");
    write_submission(&dir.path("elsewhere"), "raft", &lib_source("good"));
    symlink(dir.path("elsewhere"), dir.path("class/jo")).expect("linked");
    fs::create_dir(dir.path("class/kim")).expect("made");
    fs::write(dir.path("class/ann/build.rs"), "fn main() {}").expect("written");

    // The symlink of `jo` may point to a real submission, so `grader` asks a question and exits
    // with 124.
    grader(&dir, "class class --count 8 --seed 1").assert().code(124);
    grader(&dir, "class class --count 8 --answer all=accept").assert().success();
    snapbox::assert_data_eq!(
        normalized_summary(&dir),
        str![[r#"
id|name|status|score|of|s|pass|flaky|fail|not_implemented|undetermined|runs|failed_runs|flaky_tests|wall_s|reports|reason
'=gus()||graded|3|4|3|1|0|1|0|0|16|8||…|reports/gus-4f3befaaa9f0c60d|
ann||does not build|0|4||0|0|0|0|0|0|0||…|reports/ann|the package `raft` in `class/ann` does not build: build.rs: a submission may not have a build script. Remove `build.rs`
bob smith||graded|3|4|3|1|1|0|0|0|16|6|s/one 75 %|…|reports/bob smith|
cy||graded|0|4|0|0|0|2|0|0|16|16||…|reports/cy|
dee||graded|0|4|0|0|0|2|0|0|…|…||…|reports/dee|these tests were stopped early, because several runs hung and no run passed: s/one, s/two
eve||graded|0|4|0|0|0|2|0|0|16|16||…|reports/eve|
hal||does not build|0|4||0|0|0|0|0|0|0||…|reports/hal|the package `raft` in `class/hal` does not build: mismatched types
ida||does not build|0|4||0|0|0|0|0|0|0||…|reports/ida|the package `raft` in `class/ida` does not build: cannot find value `submission` in crate `submission`. The submission's lib.rs must export `pub fn submission() -> contracts::Submission`
jo||no submission|0|4||0|0|0|0|0|0|0||…|reports/jo|the submission's folder is a symbolic link that points outside the searched folder. Replace the link with the real files
kim||no submission|0|4||0|0|0|0|0|0|0||…|reports/kim|no submission in `class/kim`: the folder contains no Rust, Go, Python or Java code
no/nline||graded|4|4|4|2|0|0|0|0|16|0||…|reports/no-nline-21e7c92ba6cd6e65|

"#]]
    );
    let reports = dir.path("class-grades/reports");
    let text = |file: &str| fs::read_to_string(reports.join(file)).expect(file);
    assert!(text("hal/student.txt").contains("--> src/lib.rs:1:"), "{}", text("hal/student.txt"));
    assert!(text("cy/report.txt").starts_with("cy: 0 of 4 points, graded\n"));
    // A student's report must not reveal the path of the class on the instructor's machine.
    let here = dir.path("").display().to_string();
    for id in ["ann", "hal", "kim"] {
        let student = text(&format!("{id}/student.txt"));
        assert!(student.contains(&format!(" in `{id}`")) && !student.contains(&here), "{student}");
    }
    let lines = read_journal(&dir).len();

    // A second invocation does not grade any submission again.
    let done = grader(&dir, "class class --count 8").assert().success();
    let stdout = String::from_utf8_lossy(&done.get_output().stdout).into_owned();
    assert!(
        stdout.starts_with("the class has 11 submissions, 11 already graded; grading uses 8 runs"),
        "{stdout}"
    );
    assert_eq!(read_journal(&dir).len(), lines);
    let shown = grader(&dir, "report class-grades").assert().success();
    let shown = String::from_utf8_lossy(&shown.get_output().stdout).into_owned();
    assert!(shown.lines().count() > 11 && stdout.contains(&shown), "{shown}");
    let refused = grader(&dir, "report class-grades --html page.html").assert().code(2);
    let stderr = String::from_utf8_lossy(&refused.get_output().stderr).into_owned();
    assert!(stderr.contains("pass `class-grades/reports/NAME/report.json`"), "{stderr}");
    assert!(!dir.path("page.html").exists());

    // After one student resubmits, only that student is graded again.
    write_submission(&dir.path("class/cy"), "raft", &lib_source("good"));
    grader(&dir, "class class --count 8").assert().success();
    assert_eq!(read_journal(&dir).len(), lines + 1);
    assert!(
        normalized_summary(&dir).contains("\ncy||graded|4|4|4|"),
        "{}",
        normalized_summary(&dir)
    );
}

#[test]
#[ignore = "slow"]
fn class_grading_awards_points_for_random_fault_scenarios() {
    let dir = dir_with_class(&[("ann", "good"), ("bob", "bad")]);
    let settings = "[class]\nexplore = \"6runs\"\n[points.tests]\n\"explore/any-scenario\" = 5\n";
    dir.write("grader.toml", settings);
    grader(&dir, "class class --seed 1").assert().success();
    snapbox::assert_data_eq!(
        normalized_summary(&dir),
        str![[r#"
id|name|status|score|of|s|explore|pass|flaky|fail|not_implemented|undetermined|runs|failed_runs|flaky_tests|wall_s|reports|reason
ann||graded|9|9|4|5|3|0|0|0|0|8|0||…|reports/ann|
bob||graded|0|9|0|0|0|0|3|0|0|3|3||…|reports/bob|

"#]]
    );
}

#[test]
#[ignore = "slow"]
fn student_reports_omit_hidden_tests_from_results_and_scores() {
    let dir = dir_with_class(&[("ann", "good"), ("bob", "flaky"), ("cy", "half")]);
    let settings = "hidden = ['two']\n[points]\nflaky = 'proportional'\nsuites = { s = 20 }\n";
    dir.write("grader.toml", settings);
    grader(&dir, "class class --count 4 --seed 1").assert().success();
    let rows = read_journal(&dir);
    let score = |id: &str| {
        let row = rows.iter().find(|row| row["row"]["id"] == id).expect("a row");
        row["row"]["score"]["points"].as_f64().expect("points")
    };
    assert!((score("ann") - 20.0).abs() < 1e-9 && (score("cy") - 15.0).abs() < 1e-9);
    assert!(score("bob") > 15.0 && score("bob") < 20.0, "{}", score("bob"));
    let text = |file: &str| {
        fs::read_to_string(dir.path("class-grades/reports/ann").join(file)).expect(file)
    };
    assert!(text("report.txt").contains("two") && text("report.json").contains("s/two"));
    let student = text("student.txt");
    assert!(!student.contains("two") && student.contains("one"));
    let of_bob = fs::read_to_string(dir.path("class-grades/reports/bob/student.txt"));
    let of_bob = of_bob.expect("a report");
    assert!(of_bob.contains("replay  grader replay --test s/one"), "{of_bob}");
    let here = dir.path("").display().to_string();
    assert!(!of_bob.contains(&here), "{of_bob}");
    // The student's report must not reveal hidden tests through the total score or its breakdown.
    assert!(text("report.txt").starts_with("ann: 20 of 20 points, graded\n"));
    assert!(
        student.starts_with("ann: 5 of 5 points for the tests shown in this report, graded\n"),
        "{student}"
    );
    assert!(!student.contains("of 20"), "{student}");
    assert!(!dir.path("class-grades/reports/ann/report.html").exists());

    grader(&dir, "class class --out pages --html --count 4 --seed 1").assert().success();
    let page = |file: &str| {
        let page = fs::read_to_string(dir.path("pages").join(file)).expect(file);
        page.replace("&#x2f;", "/")
    };
    let has = |page: &str, test: &str| page.contains(&format!(" id=\"s/{test}\""));
    let (report, student) = (page("reports/cy/report.html"), page("reports/cy/student.html"));
    assert!(has(&report, "one") && has(&report, "two"));
    assert!(has(&student, "one") && !has(&student, "two"));
    let class = page("index.html");
    assert!(class.contains("s/one") && class.contains("href=\"reports/bob/report.html"), "{class}");
}

#[test]
fn class_command_grades_only_the_students_in_the_csv_list() {
    let dir = dir_with_class(&[("ann", "good"), ("bob", "bad"), ("cy", "good")]);
    dir.write("list.csv", "path,name,email\ncy,\"Cy, C.\",cy@x\nann,Ann,ann@x\n");
    grader(&dir, "class class --list list.csv --seed 1").assert().success();
    snapbox::assert_data_eq!(
        normalized_summary(&dir),
        str![[r#"
id|name|email|status|score|of|s|pass|flaky|fail|not_implemented|undetermined|runs|failed_runs|flaky_tests|wall_s|reports|reason
cy|Cy, C.|cy@x|graded|4|4|4|2|0|0|0|0|2|0||…|reports/cy|
ann|Ann|ann@x|graded|4|4|4|2|0|0|0|0|2|0||…|reports/ann|

"#]]
    );
}

#[test]
#[ignore = "slow"]
fn student_list_matches_nested_folders_and_unicode_names() {
    let dir =
        dir_with_class(&[("ann", "good"), ("eve/lab3", "good"), ("Jose\u{301}/lab3", "half")]);
    dir.write("list.csv", "Path,ID\nann,s1\neve,\nJos\u{e9},s3\n");
    grader(&dir, "class class --list list.csv --seed 1").assert().success();
    let summary = normalized_summary(&dir);
    for row in ["s1||graded|4|4", "eve||graded|4|4", "s3||graded|3|4"] {
        assert!(summary.contains(&format!("\n{row}|")), "{summary}");
    }
    for id in ["s1", "eve", "s3"] {
        assert!(dir.path("class-grades/reports").join(id).join("report.txt").is_file(), "{id}");
    }
}

#[test]
#[ignore = "slow"]
fn resubmission_in_a_renamed_folder_replaces_the_students_summary_row() {
    let dir = dir_with_class(&[("ann/lab", "good"), ("bob", "good")]);
    let ids = || {
        let summary = normalized_summary(&dir);
        let rows = summary.lines().skip(1).filter(|line| !line.is_empty());
        rows.map(|row| row.split('|').take(4).collect::<Vec<_>>().join("|")).collect::<Vec<_>>()
    };
    grade_class(&dir, "--seed 1");
    assert_eq!(ids(), ["ann||graded|4", "bob||graded|4"]);
    fs::remove_dir_all(dir.path("class/ann/lab")).expect("removed");
    write_submission(&dir.path("class/ann/lab-v2"), "raft", &lib_source("half"));
    grade_class(&dir, "");
    assert_eq!(ids(), ["ann||graded|3", "bob||graded|4"]);
    // Two submissions of the same student each get a row. These rows replace the student's earlier
    // row.
    write_submission(&dir.path("class/ann/lab"), "raft", &lib_source("good"));
    grade_class(&dir, "--only bob");
    assert_eq!(ids(), ["bob||graded|4", "ann||graded|3"]);
    assert!(normalized_summary(&dir).contains(
        "|this grade is outdated, because the student's newer submission is not graded yet\n"
    ));
    grader(&dir, "class class --count 4 --only ann").assert().code(124);
    assert_eq!(ids(), ["ann/lab||review|4", "ann/lab-v2||review|3", "bob||graded|4"]);
    grade_class(&dir, "--answer all=accept");
    assert_eq!(ids(), ["ann/lab||graded|4", "ann/lab-v2||graded|3", "bob||graded|4"]);
}

#[test]
#[ignore = "slow"]
fn class_command_rejects_a_folder_that_lacks_most_listed_submissions() {
    let dir = dir_with_class(&[("ann", "good"), ("bob", "good"), ("cy", "good"), ("dee", "good")]);
    dir.write("list.csv", "path;name\nann;Ann\nbob;Bob\ncy;Cy\ndee;Dee\neve;Eve\n");
    fs::create_dir(dir.path("wrong")).expect("made");
    let error = |words: &str| {
        let done = grader(&dir, words).assert().code(2);
        String::from_utf8_lossy(&done.get_output().stderr).into_owned()
    };
    grader(&dir, "class class --list list.csv --out out --seed 1").assert().success();
    let read = || fs::read_to_string(dir.path("out/summary.csv")).expect("a summary");
    let before = read();
    assert_eq!(before.matches(",graded,4,4,").count(), 4, "{before}");
    let rest = "submissions that are listed in `list.csv`. Pass the folder that contains these \
                submissions. If the missing students really submitted nothing, add \
                `--accept-missing`\n";
    let wrong = "class wrong --list list.csv --out out";
    assert_eq!(error(wrong), format!("error: the download `wrong` contains none of the {rest}"));
    write_submission(&dir.path("wrong/ann"), "raft", &lib_source("good"));
    assert_eq!(
        error(wrong),
        format!("error: the download `wrong` contains only 1 of the 5 {rest}")
    );
    write_submission(&dir.path("other/zed"), "raft", &lib_source("good"));
    fs::rename(dir.path("list.csv"), dir.path("moved.csv")).expect("a list");
    let gone = error("class other --out out");
    fs::rename(dir.path("moved.csv"), dir.path("list.csv")).expect("a list");
    assert!(
        gone.starts_with(
            "error: the download `other` contains none of the submissions that were already graded \
             into `"
        ),
        "{gone}"
    );
    assert_eq!(read(), before);

    // A folder with two of the five listed submissions is plausible, so it is accepted. The missing
    // submissions keep their earlier grades if the instructor confirms that.
    write_submission(&dir.path("wrong/bob"), "raft", &lib_source("bad"));
    grader(&dir, wrong).assert().code(124);
    assert_eq!(read().matches(",review,4,4,").count(), 2, "{}", read());
    grader(&dir, &format!("{wrong} --answer all=accept")).assert().success();
    let after = read();
    assert_eq!(after.matches(",graded,4,4,").count(), 3, "{after}");
    assert!(after.contains("bob,Bob,graded,0,4,"), "{after}");
    assert_eq!(after.matches(", so the earlier grade is shown").count(), 2, "{after}");
    fs::rename(dir.path("list.csv"), dir.path("moved.csv")).expect("a list");
    grader(&dir, "class wrong --out out").assert().success();
    fs::rename(dir.path("moved.csv"), dir.path("list.csv")).expect("a list");
    assert_eq!(
        read()
            .matches(
                "(the student's folder is missing from the download), so the earlier grade is shown"
            )
            .count(),
        2
    );
    grader(&dir, &format!("{wrong} --accept-missing")).assert().success();
    assert_eq!(read().matches(",no submission,0,4,").count(), 3, "{}", read());
}

/// The arguments that grade `SLOW_SUBMISSIONS`. The sandbox is off, so that the last submission can
/// see the file `keep-waiting`.
const SLOW_CLASS_ARGS: &str = "class class --count 2 --sandbox off";

/// Starts grading `SLOW_SUBMISSIONS`, and waits until the first submission is graded. The runs of
/// the last submission do not finish before `resume_grading` is called.
fn start_grading(dir: &TestDir) -> Child {
    dir.write("keep-waiting", "");
    let mut child = dir
        .process(crate::grader_path())
        .envs(toolkit_env(dir))
        .args(SLOW_CLASS_ARGS.split_whitespace())
        .args(["--seed", "1"])
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .expect("started");
    let lines = BufReader::new(child.stderr.take().expect("a pipe")).lines();
    let _ = lines.map_while(Result::ok).find(|line| line.contains(" points; "));
    child
}

/// Lets the last submission finish, and grades the submissions that have no grade yet.
fn resume_grading(dir: &TestDir) {
    fs::remove_file(dir.path("keep-waiting")).expect("removed");
    grader(dir, SLOW_CLASS_ARGS).assert().success();
}

const SLOW_SUBMISSIONS: &[(&str, &str)] =
    &[("a", "slow"), ("b", "slow"), ("c", "slow"), ("d", "slow"), ("e", "slow"), ("f", "waits")];

fn sorted_ids(rows: &[serde_json::Value]) -> Vec<String> {
    let id = |row: &serde_json::Value| row["row"]["id"].as_str().expect("an id").to_owned();
    let mut ids: Vec<String> = rows.iter().map(id).collect();
    ids.sort();
    ids
}

#[test]
#[ignore = "slow"]
fn class_grading_resumes_after_sigkill() {
    let dir = dir_with_class(SLOW_SUBMISSIONS);
    let mut child = start_grading(&dir);
    child.kill().expect("killed");
    child.wait().expect("ended");
    let before = read_journal(&dir);
    assert!(!before.is_empty() && before.len() < SLOW_SUBMISSIONS.len(), "{}", before.len());
    resume_grading(&dir);
    let after = read_journal(&dir);
    assert_eq!(&after[..before.len()], &before[..]);
    assert_eq!(sorted_ids(&after), ["a", "b", "c", "d", "e", "f"]);
}

#[test]
#[ignore = "slow"]
fn class_grading_resumes_after_ctrl_c() {
    let dir = dir_with_class(SLOW_SUBMISSIONS);
    let mut child = start_grading(&dir);
    let pid = rustix::process::Pid::from_child(&child);
    rustix::process::kill_process(pid, rustix::process::Signal::INT).expect("signalled");
    assert_eq!(child.wait().expect("ended").code(), Some(130));
    let done = read_journal(&dir).len();
    assert!(done < SLOW_SUBMISSIONS.len());
    let summary = fs::read_to_string(dir.path("class-grades/summary.json")).expect("a summary");
    assert!(
        summary.contains(&format!("\"waiting\": {}", SLOW_SUBMISSIONS.len() - done)),
        "{summary}"
    );
    resume_grading(&dir);
    assert_eq!(sorted_ids(&read_journal(&dir)), ["a", "b", "c", "d", "e", "f"]);
}

#[test]
#[ignore = "slow"]
fn class_grading_continues_when_one_report_cannot_be_written() {
    let dir = dir_with_class(&[("ann", "good"), ("bob", "good")]);
    fs::create_dir_all(dir.path("class-grades/reports")).expect("made");
    dir.write("class-grades/reports/ann", "in the way");
    let done = grader(&dir, "class class").assert().code(110);
    let stderr = String::from_utf8_lossy(&done.get_output().stderr).into_owned();
    assert!(
        stderr.contains(
            "submission `ann` was not graded: cannot delete the old reports in the folder"
        ),
        "{stderr}"
    );
    assert_eq!(sorted_ids(&read_journal(&dir)), ["bob"]);
    fs::remove_file(dir.path("class-grades/reports/ann")).expect("removed");
    grader(&dir, "class class").assert().success();
    assert_eq!(sorted_ids(&read_journal(&dir)), ["ann", "bob"]);
}

#[test]
fn class_command_starts_no_grading_after_the_deadline_expires() {
    let dir = dir_with_class(&[("ann", "good")]);
    grader(&dir, "class class --deadline 0.001").assert().code(124);
    assert_eq!(read_journal(&dir), [] as [serde_json::Value; 0]);
    grader(&dir, "class class").assert().success();
    assert_eq!(read_journal(&dir).len(), 1);
}

#[test]
#[ignore = "slow"]
fn class_grading_stops_a_submission_that_exceeds_the_time_limit() {
    let dir = dir_with_class(&[("ann", "slow")]);
    grader(&dir, "class class --count 1000 --submission-time 15s").assert().code(124);
    let rows = read_journal(&dir);
    assert_eq!(rows[0]["row"]["status"], "out-of-time");
    let reason = rows[0]["row"]["reason"].as_str().expect("a reason");
    let why = "the tests did not finish within the time limit of 15s (`--submission-time`); 2 \
               tests passed but did not earn full points, because some planned runs were not \
               completed (`s/one` completed ";
    assert!(reason.starts_with(why) && reason.ends_with(" of 1 000 runs)"), "{reason}");
}

/// Runs `grader class class --count 4 ARGS`, and asserts that it succeeds. Returns the first two
/// lines of its standard output.
fn grade_class(dir: &TestDir, args: &str) -> String {
    let result = grader(dir, &format!("class class --count 4 {args}")).assert().success();
    let stdout = String::from_utf8_lossy(&result.get_output().stdout).into_owned();
    stdout.lines().take(2).collect::<Vec<_>>().join("\n")
}

/// Reads a file in `class-grades`, the output folder of the class.
fn read_output_file(dir: &TestDir, file: &str) -> String {
    fs::read_to_string(dir.path("class-grades").join(file)).expect(file)
}

#[test]
#[ignore = "slow"]
fn changed_settings_recompute_points_without_rerunning_tests() {
    let dir = dir_with_class(&[("ann", "good"), ("cy", "half")]);
    write_submission(&dir.path("class/hal"), "raft", "pub fn submission() -> u32 { \"\" }");
    grade_class(&dir, "--seed 1");
    let logs = fs::metadata(dir.path("class-grades/reports/cy/logs")).expect("logs");
    let settings = "hidden = ['two']\n[points]\nsuites = { s = 20 }\n";
    dir.write("grader.toml", settings);
    let heading = grade_class(&dir, "--html");
    assert!(heading.starts_with("the class has 3 submissions, 3 already graded; "), "{heading}");
    let summary = normalized_summary(&dir);
    assert!(summary.contains("\nann||graded|20|20|20|"), "{summary}");
    assert!(summary.contains("\ncy||graded|15|20|15|"), "{summary}");
    assert!(summary.contains("\nhal||does not build|0|20||"), "{summary}");
    let student = read_output_file(&dir, "reports/cy/student.txt");
    assert!(
        student.starts_with("cy: 0 of 5 points for the tests shown in this report, graded\n"),
        "{student}"
    );
    let shows = || {
        read_output_file(&dir, "reports/cy/student.html")
            .contains("<span class=\"name\">two</span>")
    };
    assert!(!student.contains("two") && !shows());
    let failure = read_output_file(&dir, "reports/hal/report.txt");
    assert!(failure.starts_with("hal: 0 of 20 points, does not build\n"), "{failure}");
    assert_eq!(failure.matches("mismatched types").count(), 2, "{failure}");
    let after = fs::metadata(dir.path("class-grades/reports/cy/logs")).expect("logs");
    assert_eq!(logs.modified().expect("a time"), after.modified().expect("a time"));
    // Without a change, nothing is scored again. After a change, existing HTML pages are updated
    // even without `--html`.
    assert!(grade_class(&dir, "").ends_with('\n') && read_journal(&dir).len() == 6);
    dir.write("grader.toml", "");
    grade_class(&dir, "");
    assert!(shows());
}

#[test]
#[ignore = "slow"]
fn late_penalty_applies_unless_the_student_has_an_extension() {
    let dir = dir_with_class(&[("ann", "good"), ("bob", "good"), ("cy", "half"), ("dee", "good")]);
    let late = "[late]\ndue = '2026-03-01T23:59-05:00'\ndays = 3\npenalty = 10\n";
    dir.write("grader.toml", late);
    let refused = |words: &str, expected_error: &str| {
        let done = grader(&dir, &format!("class class --count 4 {words}")).assert().code(2);
        let stderr = String::from_utf8_lossy(&done.get_output().stderr).into_owned();
        assert!(stderr.contains(expected_error), "{stderr}");
    };
    for words in ["--no-run", ""] {
        refused(words, "but no submission time is known. Add a column `submitted`");
    }
    let times = "id;submitted;due;points;reason\n\
                 ann;2026-03-03 12:00:00 -0500;;;\n\
                 bob;2026-03-03 12:00:00 -0500;2026-03-04T12:00Z;;ill\n\
                 cy;2026-03-09T12:00Z;;;\n";
    dir.write("exceptions.csv", &format!("{times}dee;;;2,5;oral exam\n"));
    grade_class(&dir, "--seed 1 --exceptions exceptions.csv");
    snapbox::assert_data_eq!(
        normalized_summary(&dir),
        str![[r#"
id|name|status|score|of|earned|days_late|s|pass|flaky|fail|not_implemented|undetermined|runs|failed_runs|flaky_tests|wall_s|reports|reason
ann||graded|3.2|4|4|2|4|2|0|0|0|0|8|0||…|reports/ann|submitted 2 days late, so the late penalty is 20 % (submitted 2026-03-03 12:00 -05, due 2026-03-01 23:59 -05)
bob||graded|4|4|4|0|4|2|0|0|0|0|8|0||…|reports/bob|the instructor made an exception: ill
cy||graded|0|4|3|8|3|1|0|1|0|0|8|4||…|reports/cy|submitted 8 days late, and work that is more than 3 days late gets 0 points (submitted 2026-03-09 07:00 -05, due 2026-03-01 23:59 -05)
dee||graded|2.5|4|4||4|2|0|0|0|0|8|0||…|reports/dee|the instructor set the grade manually: oral exam

"#]]
    );
    let report = read_output_file(&dir, "reports/ann/report.txt");
    assert!(
        report.starts_with("ann: 3.2 of 4 points, graded\nsubmitted 2 days late, "),
        "{report}"
    );
    assert!(report.contains("\n4 of 4 points\nadjusted to 3.2 points: submitted 2 days late, "));

    dir.write("exceptions.csv", &format!("{times}eve;;;1;\n"));
    refused(
        "--exceptions exceptions.csv",
        "cannot apply the exception for `eve`: no student or submission in the class has",
    );
    dir.write("exceptions.csv", "id,submitted\nann,yesterday\n");
    refused("--exceptions exceptions.csv", "line 2, `submitted`: expected a date and time");
    // Omitting `--exceptions` by mistake is an error, so that no student's points change silently.
    refused("", "exceptions.csv` would be ignored");
    fs::remove_file(dir.path("exceptions.csv")).expect("a file");
    refused("", "so their points would change: ann, bob, cy, dee. Pass the exceptions file with");
    dir.write("exceptions.csv", "id,submitted\nann,\nbob,\ncy,\ndee,\n");
    // The submission time can also come from the `--list` file.
    dir.write("list.csv", "path,Submitted\nann,2026-03-01T12:00Z\n");
    grade_class(&dir, "--list list.csv --exceptions exceptions.csv");
    assert!(normalized_summary(&dir).contains("|graded|4|4|0|4|"), "{}", normalized_summary(&dir));
}

#[test]
#[ignore = "slow"]
fn ungraded_late_resubmission_does_not_lower_the_earlier_grade() {
    let dir = dir_with_class(&[("ann", "good")]);
    dir.write("grader.toml", "[late]\ndue = '2026-03-01T23:59-05:00'\npenalty = 10\n");
    dir.write("list.csv", "path,submitted\nann,2026-03-01T12:00Z\n");
    grade_class(&dir, "--seed 1 --list list.csv");
    write_submission(&dir.path("class/ann"), "raft", &lib_source("half"));
    dir.write("list.csv", "path,submitted\nann,2026-03-05T12:00Z\n");
    let words = "class class --count 4 --list list.csv";
    grader(&dir, &format!("{words} --deadline 0.001")).assert().code(124);
    let before = normalized_summary(&dir);
    assert!(
        before.contains("|graded|4|4|0|")
            && before.contains("the student's newer submission is not graded yet"),
        "{before}"
    );
    grade_class(&dir, "--list list.csv");
    assert!(
        normalized_summary(&dir).contains("|graded|1.8|4|3|4|"),
        "{}",
        normalized_summary(&dir)
    );
    // Without `--list`, `grader` still uses the submission time from the earlier list.
    grade_class(&dir, "");
    assert!(
        normalized_summary(&dir).contains("|graded|1.8|4|3|4|"),
        "{}",
        normalized_summary(&dir)
    );
}

#[test]
#[ignore = "slow"]
fn grade_overrides_match_students_by_id_or_folder_name() {
    let dir =
        dir_with_class(&[("@bob", "bad"), ("cy/a", "bad"), ("cy/b", "bad"), ("dee/lab", "bad")]);
    dir.write("exceptions.csv", "id,points\n'@bob,1\ncy,2\ndee,3\n");
    grade_class(&dir, "--seed 1 --exceptions exceptions.csv");
    let summary = normalized_summary(&dir);
    for row in ["'@bob||graded|1", "cy/a||graded|2", "cy/b||graded|2", "dee||graded|3"] {
        assert!(summary.contains(&format!("\n{row}|")), "{summary}");
    }
}

#[test]
#[ignore = "slow"]
fn class_command_can_grade_or_regrade_selected_students() {
    let dir = dir_with_class(&[("ann", "good"), ("bob", "good"), ("cy", "good")]);
    let stdout = grade_class(&dir, "--seed 1 --only ann,cy --jobs 1");
    let expected_heading = "the class has 3 submissions, 1 to be graded by a later command; \
                            grading uses 4 runs of each test, 1 submission at a time, ";
    assert!(stdout.starts_with(expected_heading), "{stdout}");
    assert_eq!(sorted_ids(&read_journal(&dir)), ["ann", "cy"]);
    // A request to grade a student again is remembered, even if the deadline stops this invocation.
    grader(&dir, "class class --count 4 --again ann --deadline 0.001").assert().code(124);
    assert!(
        normalized_summary(&dir)
            .contains("|this grade is outdated, and the submission must be graded again\n"),
        "{}",
        normalized_summary(&dir)
    );
    grade_class(&dir, "--only ann");
    assert_eq!(sorted_ids(&read_journal(&dir)), ["ann", "ann", "ann", "cy"]);
    let done = grader(&dir, "class class --count 4 --again an").assert().code(2);
    let stderr = String::from_utf8_lossy(&done.get_output().stderr).into_owned();
    assert!(
        stderr.contains(
            "`--again` refers to `an`, but the class has no student or submission with that name"
        ),
        "{stderr}"
    );
}

#[test]
#[ignore = "slow"]
fn merged_class_shards_give_the_same_grades_as_one_machine() {
    let members = [("ann", "good"), ("bob", "flaky"), ("cy", "bad"), ("dee", "half")];
    let dir = dir_with_class(&members);
    let words = "--html --seed 1";
    grade_class(&dir, words);
    let whole = normalized_summary(&dir);
    fs::remove_dir_all(dir.path("class-grades")).expect("removed");
    for shard in ["1/2", "2/2"] {
        grade_class(&dir, &format!("{words} --shard {shard}"));
    }
    let (first_shard, second_shard) = ("class-grades-1-of-2", "class-grades-2-of-2");
    assert_eq!(read_journal_in(&dir, first_shard).len(), 2);

    let heading = grade_class(&dir, &format!("--merge {first_shard} {second_shard}"));
    assert!(heading.contains("4 submissions, 4 already graded"), "{heading}");
    assert_eq!(normalized_summary(&dir), whole);
    let report = read_output_file(&dir, "reports/cy/report.json");
    assert!(report.contains("class-grades/reports/cy/logs/"), "{report}");
    assert!(!report.contains("-of-2"), "{report}");

    // If the output of a shard is missing, the merge grades the submissions of that shard itself.
    fs::remove_dir_all(dir.path("class-grades")).expect("removed");
    let heading = grade_class(&dir, &format!("--merge {first_shard}"));
    assert!(heading.contains("2 already graded"), "{heading}");
    assert_eq!(normalized_summary(&dir), whole);
    grader(&dir, &format!("class class --count 5 --out other --merge {first_shard}"))
        .assert()
        .code(2);

    // With `--costs`, a submission that took longer than all others together is alone in its shard.
    let mut costs = read_json(&dir.path("class-grades/summary.json"));
    costs["submissions"][3]["wall_s"] = 1000.into();
    fs::create_dir(dir.path("costs")).expect("a folder");
    dir.write("costs/summary.json", &costs.to_string());
    grade_class(&dir, "--seed 1 --shard 1/2 --costs costs --out alone");
    assert_eq!(sorted_ids(&read_journal_in(&dir, "alone")), ["dee"]);

    // If a shard lacks a report file, the merge grades that submission again. A student whose
    // folder was removed keeps the grade.
    let graded = sorted_ids(&read_journal_in(&dir, first_shard));
    fs::remove_dir_all(dir.path("class-grades")).expect("removed");
    fs::remove_file(dir.path(first_shard).join(format!("reports/{}/report.json", graded[0])))
        .expect("removed");
    fs::rename(dir.path("class").join(&graded[1]), dir.path("gone")).expect("moved");
    let heading = grade_class(&dir, &format!("--merge {first_shard} {second_shard}"));
    assert!(heading.contains("3 submissions, 2 already graded"), "{heading}");
    assert!(
        normalized_summary(&dir).contains(&format!("\n{}||graded|", graded[1])),
        "{}",
        normalized_summary(&dir)
    );
    fs::rename(dir.path("gone"), dir.path("class").join(&graded[1])).expect("moved");

    // Merging the grades of a different class is an error.
    write_submission(&dir.path("others/zoe"), "raft", &lib_source("good"));
    let words = format!("class others --count 4 --merge {first_shard}");
    let refused = grader(&dir, &words).assert().code(2);
    let stderr = String::from_utf8_lossy(&refused.get_output().stderr).into_owned();
    assert!(
        stderr.contains(
            "none of the submissions that were already graded into `class-grades-1-of-2`"
        ),
        "{stderr}"
    );
}

#[test]
fn class_grading_warns_on_a_file_system_without_locks() {
    let dir = dir_with_class(&[("ann", "good")]);
    let mut grade = dir.process("python3".as_ref());
    grade.arg(fixture_path("without-locks"));
    grade.arg(grader_path()).args(["class", "class", "--count", "4"]).envs(toolkit_env(&dir));
    let done = grade.output().expect("python3");
    assert!(done.status.success(), "{done:?}");
    let stderr = String::from_utf8_lossy(&done.stderr);
    assert!(stderr.contains("class-grades`: Function not implemented"), "{stderr}");
    assert_eq!(sorted_ids(&read_journal(&dir)), ["ann"]);
}

#[test]
#[ignore = "slow"]
fn compare_shows_changed_grades_after_a_toolkit_fix() {
    let dir = dir_with_class(&[("ann", "good"), ("cy", "half")]);
    grade_class(&dir, "--seed 1");
    let node = dir.path("toolkit/node/src/lib.rs");
    let mended = fs::read_to_string(&node).expect("read").replace("\"half\" if one", "\"x\"");
    fs::write(&node, mended).expect("written");
    let done = grader(&dir, "class class --count 4").assert().success();
    let stderr = String::from_utf8_lossy(&done.get_output().stderr).into_owned();
    assert!(
        stderr.contains(
            "another version of `grader` graded this class (the hash of the toolkit's files was "
        ),
        "{stderr}"
    );
    grade_class(&dir, "--seed 1 --out later");
    let done = grader(&dir, "compare class-grades later").assert().success();
    let stdout = String::from_utf8_lossy(&done.get_output().stdout).into_owned();
    assert!(stdout.contains("cy          3 of 4  4 of 4      +1\n"), "{stdout}");
    assert!(stdout.contains("1 with more points, 0 with fewer points, 1 unchanged"), "{stdout}");
}

/// Returns the ID and the points of each journal entry, sorted by ID.
fn points_by_id(dir: &TestDir) -> Vec<(String, f64)> {
    let row = |line: &serde_json::Value| {
        let row = &line["row"];
        let points = row["score"]["points"].as_f64().expect("points");
        (row["id"].as_str().expect("an id").to_owned(), points)
    };
    let mut points: Vec<_> = read_journal(dir).iter().map(row).collect();
    points.sort_by(|left, right| left.0.cmp(&right.0));
    points
}

#[test]
#[ignore = "slow"]
fn hanging_submissions_do_not_affect_other_students_points() {
    let behaviours = ["good", "half"];
    let dir = dir_with_class(&behaviours.map(|behaviour| (behaviour, behaviour)));
    // First grade the two well-behaved submissions alone. This also caches their programs, so that
    // only the hanging submission remains to be built.
    grader(&dir, "class class --count 4 --seed 1").assert().success();
    let alone: Vec<f64> = points_by_id(&dir).into_iter().map(|(_, points)| points).collect();
    assert_eq!(alone, [4.0, 3.0]);

    fs::remove_dir_all(dir.path("class-grades")).expect("removed");
    fs::remove_dir_all(dir.path("class")).expect("removed");
    let mut expected = Vec::new();
    for n in 0..5 {
        for (id, behaviour, points) in [
            (format!("{n}-hangs"), "hangs", 0.0),
            (format!("{n}-honest"), behaviours[n % 2], alone[n % 2]),
        ] {
            write_submission(&dir.path("class").join(&id), "raft", &lib_source(behaviour));
            expected.push((id, points));
        }
    }
    grader(&dir, "class class --count 4 --seed 1 --submission-time 15s").assert().code(124);
    assert_eq!(points_by_id(&dir), expected);
}

#[test]
#[ignore = "slow"]
fn class_command_rejects_invalid_arguments_and_settings() {
    let dir = dir_with_class(&[("ann", "good")]);
    let refused = |words: &str, code: i32| {
        let done = grader(&dir, words).assert().code(code);
        let stderr = String::from_utf8_lossy(&done.get_output().stderr).into_owned();
        let last = stderr.lines().last().unwrap_or_default().to_owned();
        last.replace(&*dir.path("").to_string_lossy(), "")
    };
    assert_eq!(
        refused("class nowhere", 2),
        "error: cannot read the class's uploads in `nowhere`: No such file or directory (os error \
         2)"
    );
    assert!(
        refused("class class/ann", 2)
            .contains("class/ann` is a single submission, not a whole class")
    );
    assert!(
        refused("class class --list none.csv", 2)
            .contains("cannot use the student list `none.csv`")
    );
    assert!(refused("class class --suite s,x", 2).starts_with("error: there is no suite `x`"));
    assert!(
        refused("class class --failfast", 2)
            .contains("awarding points needs the results of all tests")
    );
    dir.write("file", "");
    assert!(refused("class class --out file", 110).contains("cannot write reports to the folder"));
    dir.write("grader.toml", "[points]\nsuites = { z = 1 }\n");
    assert!(refused("class class", 2).contains("gives points to `z`, but there is no such suite"));
    dir.write("grader.toml", "hidden = ['^s/', '^z/']\n");
    let no_test = "`hidden` in `grader.toml` contains the pattern \"^z/\", which matches no test. \
                   Run `grader list` to see all tests";
    for words in ["class class", "run -S class/ann", "list -S class/ann"] {
        assert_eq!(refused(words, 2), format!("error: {no_test}"), "{words}");
    }
    dir.write("grader.toml", "[points]\nflaky = 'at-least 5'\n");
    assert!(
        refused("class class", 2)
            .contains("requires 5 passing runs, but each test gets only 1 run. Raise `count`")
    );
    dir.write("grader.toml", "[points]\nflaky = 'half'\n");
    assert!(refused("class class", 2).contains("grader.toml:2: expected `all-or-nothing`"));
}
