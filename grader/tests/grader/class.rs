//! A whole class through the real command, with a toolkit that is small enough to build in a test.

use std::fs;
use std::io::{BufRead, BufReader};
use std::os::unix::fs::symlink;
use std::process::{Child, Stdio};

use snapbox::str;

use crate::toolkit::{dir_with_toolkit, grader, library, variables, write_submission};
use crate::{TestDir, fixture, program, read_json};

/// A folder with a class of these submissions: folder, and the way in which its runs end.
fn class(members: &[(&str, &str)]) -> TestDir {
    let dir = dir_with_toolkit();
    for (folder, way) in members {
        write_submission(&dir.path("class").join(folder), "raft", &library(way));
    }
    dir
}

/// Lines of the journal, without the first.
fn journal(dir: &TestDir) -> Vec<serde_json::Value> {
    journal_of(dir, "class-grades")
}

/// The same of the class whose reports are in `folder`.
fn journal_of(dir: &TestDir, folder: &str) -> Vec<serde_json::Value> {
    let text = fs::read_to_string(dir.path(folder).join("journal.jsonl")).expect("a journal");
    text.lines().skip(1).map(|line| serde_json::from_str(line).expect("JSON")).collect()
}

/// The summary, without what differs from day to day.
pub(crate) fn summary(dir: &TestDir) -> String {
    let text = fs::read_to_string(dir.path("class-grades/summary.csv")).expect("a summary");
    let root = dir.path("");
    let root = root.to_string_lossy();
    let mut reader = csv::ReaderBuilder::new().has_headers(false).from_reader(text.as_bytes());
    let (mut lines, mut wall) = (Vec::new(), None);
    for record in reader.records() {
        let cells = record.expect("a record");
        let wall = *wall.get_or_insert_with(|| {
            cells.iter().position(|heading| heading == "wall_s").expect("a column")
        });
        let runs = wall - 3;
        // How many runs are under way when a test is given up, nobody knows.
        let given_up = cells.iter().any(|cell| cell.starts_with("given up"));
        let varies = |at| at == wall || (given_up && (runs..runs + 2).contains(&at));
        let cell = |(at, cell): (usize, &str)| match cell.parse::<f64>() {
            Ok(_) if varies(at) => "…".into(),
            _ => cell.replace(&*root, ""),
        };
        lines.push(cells.iter().enumerate().map(cell).collect::<Vec<_>>().join("|"));
    }
    lines.join("\n") + "\n"
}

#[test]
#[ignore = "slow"]
fn each_has_its_row_whatever_it_does_and_the_class_goes_on() {
    let members = [
        ("ann", "good"),
        ("bob smith", "flaky"),
        ("cy", "bad"),
        ("dee", "loops"),
        ("eve", "exits"),
        ("=gus()", "half"),
        ("no\nline", "good"),
    ];
    let dir = class(&members);
    write_submission(&dir.path("class/hal"), "raft", "pub fn submission() -> u32 { \"\" }");
    write_submission(&dir.path("class/ida"), "raft", "pub fn submit() {}");
    write_submission(&dir.path("elsewhere"), "raft", &library("good"));
    symlink(dir.path("elsewhere"), dir.path("class/jo")).expect("linked");
    fs::create_dir(dir.path("class/kim")).expect("made");
    fs::write(dir.path("class/ann/build.rs"), "fn main() {}").expect("written");

    // The link may lead to work.
    grader(&dir, "class class --count 8 --seed 1").assert().code(124);
    grader(&dir, "class class --count 8 --answer all=accept").assert().success();
    snapbox::assert_data_eq!(
        summary(&dir),
        str![[r#"
id|name|status|score|of|s|pass|flaky|fail|not_implemented|undetermined|runs|failed_runs|flaky_tests|wall_s|reports|reason
'=gus()||graded|3|4|3|1|0|1|0|0|16|8||…|reports/gus-4f3befaaa9f0c60d|
ann||does not build|0|4||0|0|0|0|0|0|0||…|reports/ann|`raft` in class/ann does not build: build.rs: build scripts are refused; remove it
bob smith||graded|3|4|3|1|1|0|0|0|16|6|s/one 75 %|…|reports/bob smith|
cy||graded|0|4|0|0|0|2|0|0|16|16||…|reports/cy|
dee||graded|0|4|0|0|0|2|0|0|…|…||…|reports/dee|given up, because several runs hung and none passed, so fewer runs were made: s/one, s/two
eve||graded|0|4|0|0|0|2|0|0|16|16||…|reports/eve|
hal||does not build|0|4||0|0|0|0|0|0|0||…|reports/hal|`raft` in class/hal does not build: mismatched types
ida||does not build|0|4||0|0|0|0|0|0|0||…|reports/ida|`raft` in class/ida does not build: cannot find value `submission` in crate `submission`; its lib.rs needs `pub fn submission() -> contracts::Submission`
jo||no submission|0|4||0|0|0|0|0|0|0||…|reports/jo|is a symbolic link out of the folder of the submissions
kim||no submission|0|4||0|0|0|0|0|0|0||…|reports/kim|no submission in class/kim: it has no code in Rust, Go, Python or Java
no/nline||graded|4|4|4|2|0|0|0|0|16|0||…|reports/no-nline-21e7c92ba6cd6e65|

"#]]
    );
    let reports = dir.path("class-grades/reports");
    let text = |file: &str| fs::read_to_string(reports.join(file)).expect(file);
    assert!(text("hal/student.txt").contains("--> src/lib.rs:1:"), "{}", text("hal/student.txt"));
    assert!(text("cy/report.txt").starts_with("cy: 0 of 4 points, graded\n"));
    // Where the class lies is the instructor's business.
    let here = dir.path("").display().to_string();
    for of in ["ann", "hal", "kim"] {
        let student = text(&format!("{of}/student.txt"));
        assert!(student.contains(&format!(" in {of}")) && !student.contains(&here), "{student}");
    }
    let lines = journal(&dir).len();

    // Once more: nothing is graded twice.
    let done = grader(&dir, "class class --count 8").assert().success();
    let said = String::from_utf8_lossy(&done.get_output().stdout).into_owned();
    assert!(said.starts_with("11 submissions, 11 of them graded before; 8 runs"), "{said}");
    assert_eq!(journal(&dir).len(), lines);
    let shown = grader(&dir, "report class-grades").assert().success();
    let shown = String::from_utf8_lossy(&shown.get_output().stdout).into_owned();
    assert!(shown.lines().count() > 11 && said.contains(&shown), "{shown}");
    let refused = grader(&dir, "report class-grades --html page.html").assert().code(2);
    let why = String::from_utf8_lossy(&refused.get_output().stderr).into_owned();
    assert!(why.contains("name class-grades/reports/NAME/report.json"), "{why}");
    assert!(!dir.path("page.html").exists());

    // Who hands in again is graded again, and nobody else.
    write_submission(&dir.path("class/cy"), "raft", &library("good"));
    grader(&dir, "class class --count 8").assert().success();
    assert_eq!(journal(&dir).len(), lines + 1);
    assert!(summary(&dir).contains("\ncy||graded|4|4|4|"), "{}", summary(&dir));
}

#[test]
#[ignore = "slow"]
fn an_exploration_has_its_points() {
    let dir = class(&[("ann", "good"), ("bob", "bad")]);
    let settings = "[class]\nexplore = \"6runs\"\n[points.tests]\n\"explore/any-scenario\" = 5\n";
    dir.write("grader.toml", settings);
    grader(&dir, "class class --seed 1").assert().success();
    snapbox::assert_data_eq!(
        summary(&dir),
        str![[r#"
id|name|status|score|of|s|explore|pass|flaky|fail|not_implemented|undetermined|runs|failed_runs|flaky_tests|wall_s|reports|reason
ann||graded|9|9|4|5|3|0|0|0|0|8|0||…|reports/ann|
bob||graded|0|9|0|0|0|0|3|0|0|3|3||…|reports/bob|

"#]]
    );
}

#[test]
#[ignore = "slow"]
fn points_are_given_as_the_settings_say_and_hidden_tests_stay_hidden() {
    let dir = class(&[("ann", "good"), ("bob", "flaky"), ("cy", "half")]);
    let settings = "hidden = ['two']\n[points]\nflaky = 'proportional'\nsuites = { s = 20 }\n";
    dir.write("grader.toml", settings);
    grader(&dir, "class class --count 4 --seed 1").assert().success();
    let rows = journal(&dir);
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
    // Neither the sum nor why it is what it is tells of what is hidden.
    assert!(text("report.txt").starts_with("ann: 20 of 20 points, graded\n"));
    assert!(student.starts_with("ann: 5 of 5 points for the tests shown, graded\n"), "{student}");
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
fn a_list_names_the_class() {
    let dir = class(&[("ann", "good"), ("bob", "bad"), ("cy", "good")]);
    dir.write("list.csv", "path,name,email\ncy,\"Cy, C.\",cy@x\nann,Ann,ann@x\n");
    grader(&dir, "class class --list list.csv --seed 1").assert().success();
    snapbox::assert_data_eq!(
        summary(&dir),
        str![[r#"
id|name|email|status|score|of|s|pass|flaky|fail|not_implemented|undetermined|runs|failed_runs|flaky_tests|wall_s|reports|reason
cy|Cy, C.|cy@x|graded|4|4|4|2|0|0|0|0|2|0||…|reports/cy|
ann|Ann|ann@x|graded|4|4|4|2|0|0|0|0|2|0||…|reports/ann|

"#]]
    );
}

#[test]
#[ignore = "slow"]
fn a_list_finds_each_submission_that_the_folder_has() {
    let dir = class(&[("ann", "good"), ("eve/lab3", "good"), ("Jose\u{301}/lab3", "half")]);
    dir.write("list.csv", "Path,ID\nann,s1\neve,\nJos\u{e9},s3\n");
    grader(&dir, "class class --list list.csv --seed 1").assert().success();
    let summary = summary(&dir);
    for row in ["s1||graded|4|4", "eve||graded|4|4", "s3||graded|3|4"] {
        assert!(summary.contains(&format!("\n{row}|")), "{summary}");
    }
    for id in ["s1", "eve", "s3"] {
        assert!(dir.path("class-grades/reports").join(id).join("report.txt").is_file(), "{id}");
    }
}

#[test]
#[ignore = "slow"]
fn whoever_hands_in_under_another_name_has_one_row() {
    let dir = class(&[("ann/lab", "good"), ("bob", "good")]);
    let ids = || {
        let summary = summary(&dir);
        let rows = summary.lines().skip(1).filter(|line| !line.is_empty());
        rows.map(|row| row.split('|').take(4).collect::<Vec<_>>().join("|")).collect::<Vec<_>>()
    };
    grade(&dir, "--seed 1");
    assert_eq!(ids(), ["ann||graded|4", "bob||graded|4"]);
    fs::remove_dir_all(dir.path("class/ann/lab")).expect("removed");
    write_submission(&dir.path("class/ann/lab-v2"), "raft", &library("half"));
    grade(&dir, "");
    assert_eq!(ids(), ["ann||graded|3", "bob||graded|4"]);
    // Two of one student have a row each, which take the place of the one before.
    write_submission(&dir.path("class/ann/lab"), "raft", &library("good"));
    grade(&dir, "--only bob");
    assert_eq!(ids(), ["bob||graded|4", "ann||graded|3"]);
    assert!(summary(&dir).contains("|handed in again since, and not graded again yet\n"));
    grader(&dir, "class class --count 4 --only ann").assert().code(124);
    assert_eq!(ids(), ["ann/lab||review|4", "ann/lab-v2||review|3", "bob||graded|4"]);
    grade(&dir, "--answer all=accept");
    assert_eq!(ids(), ["ann/lab||graded|4", "ann/lab-v2||graded|3", "bob||graded|4"]);
}

#[test]
#[ignore = "slow"]
fn a_folder_with_hardly_any_of_the_list_is_refused_and_no_grade_is_lost() {
    let dir = class(&[("ann", "good"), ("bob", "good"), ("cy", "good"), ("dee", "good")]);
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
    let rest = "of the submissions that list.csv names is in wrong; name the folder that holds \
                them, or add --accept-missing if the others handed in nothing\n";
    let wrong = "class wrong --list list.csv --out out";
    assert_eq!(error(wrong), format!("error: none {rest}"));
    write_submission(&dir.path("wrong/ann"), "raft", &library("good"));
    assert_eq!(error(wrong), format!("error: only 1 of 5 {rest}"));
    write_submission(&dir.path("other/zed"), "raft", &library("good"));
    let gone = error("class other --out out");
    assert!(gone.starts_with("error: none of the submissions graded into "), "{gone}");
    assert_eq!(read(), before);

    // Two are there: that may be. Grades of those that are gone stay if a person says so.
    write_submission(&dir.path("wrong/bob"), "raft", &library("bad"));
    grader(&dir, wrong).assert().code(124);
    assert_eq!(read().matches(",review,4,4,").count(), 2, "{}", read());
    grader(&dir, &format!("{wrong} --answer all=accept")).assert().success();
    let after = read();
    assert_eq!(after.matches(",graded,4,4,").count(), 3, "{after}");
    assert!(after.contains("bob,Bob,graded,0,4,"), "{after}");
    assert_eq!(after.matches("; this is the earlier grade").count(), 2, "{after}");
    grader(&dir, "class wrong --out out").assert().success();
    assert_eq!(read().matches("(its folder is gone); this is the earlier grade").count(), 2);
    grader(&dir, &format!("{wrong} --accept-missing")).assert().success();
    assert_eq!(read().matches(",no submission,0,4,").count(), 3, "{}", read());
}

/// Starts grading and waits until the first submission is done.
fn begin(dir: &TestDir, words: &str) -> Child {
    let mut child = dir
        .process(crate::program())
        .envs(variables(dir))
        .args(words.split_whitespace())
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .expect("started");
    let lines = BufReader::new(child.stderr.take().expect("a pipe")).lines();
    let _ = lines.map_while(Result::ok).find(|line| line.contains(" points; "));
    child
}

const SLOW: &[(&str, &str)] =
    &[("a", "slow"), ("b", "slow"), ("c", "slow"), ("d", "slow"), ("e", "slow"), ("f", "slow")];

fn ids(rows: &[serde_json::Value]) -> Vec<String> {
    let id = |row: &serde_json::Value| row["row"]["id"].as_str().expect("an id").to_owned();
    let mut ids: Vec<String> = rows.iter().map(id).collect();
    ids.sort();
    ids
}

#[test]
#[ignore = "slow"]
fn a_killed_run_resumes_where_it_stopped() {
    let dir = class(SLOW);
    let mut child = begin(&dir, "class class --count 2 --seed 1");
    child.kill().expect("killed");
    child.wait().expect("ended");
    let before = journal(&dir);
    assert!(!before.is_empty() && before.len() < SLOW.len(), "{}", before.len());
    grader(&dir, "class class --count 2").assert().success();
    let after = journal(&dir);
    assert_eq!(&after[..before.len()], &before[..]);
    assert_eq!(ids(&after), ["a", "b", "c", "d", "e", "f"]);
}

#[test]
#[ignore = "slow"]
fn ctrl_c_ends_it_cleanly_and_it_resumes() {
    let dir = class(SLOW);
    let mut child = begin(&dir, "class class --count 2 --seed 1");
    let pid = rustix::process::Pid::from_child(&child);
    rustix::process::kill_process(pid, rustix::process::Signal::INT).expect("signalled");
    assert_eq!(child.wait().expect("ended").code(), Some(130));
    let done = journal(&dir).len();
    assert!(done < SLOW.len());
    let summary = fs::read_to_string(dir.path("class-grades/summary.json")).expect("a summary");
    assert!(summary.contains(&format!("\"waiting\": {}", SLOW.len() - done)), "{summary}");
    grader(&dir, "class class --count 2").assert().success();
    assert_eq!(ids(&journal(&dir)), ["a", "b", "c", "d", "e", "f"]);
}

#[test]
#[ignore = "slow"]
fn what_cannot_be_written_is_named_and_the_class_goes_on() {
    let dir = class(&[("ann", "good"), ("bob", "good")]);
    fs::create_dir_all(dir.path("class-grades/reports")).expect("made");
    dir.write("class-grades/reports/ann", "in the way");
    let done = grader(&dir, "class class").assert().code(110);
    let said = String::from_utf8_lossy(&done.get_output().stderr).into_owned();
    assert!(said.contains("not graded: ann: cannot empty the folder"), "{said}");
    assert_eq!(ids(&journal(&dir)), ["bob"]);
    fs::remove_file(dir.path("class-grades/reports/ann")).expect("removed");
    grader(&dir, "class class").assert().success();
    assert_eq!(ids(&journal(&dir)), ["ann", "bob"]);
}

#[test]
fn after_the_deadline_nothing_is_begun() {
    let dir = class(&[("ann", "good")]);
    grader(&dir, "class class --deadline 0.001").assert().code(124);
    assert!(journal(&dir).is_empty());
    grader(&dir, "class class").assert().success();
    assert_eq!(journal(&dir).len(), 1);
}

#[test]
#[ignore = "slow"]
fn a_submission_has_its_time() {
    let dir = class(&[("ann", "slow")]);
    grader(&dir, "class class --count 1000 --submission-time 15s").assert().success();
    let rows = journal(&dir);
    assert_eq!(rows[0]["row"]["status"], "out-of-time");
    let reason = rows[0]["row"]["reason"].as_str().expect("a reason");
    let why = "its tests had not finished after 15s; 2 tests passed and give fewer points or none, \
               because not all runs were made (s/one: ";
    assert!(reason.starts_with(why) && reason.ends_with(" of 1 000 runs)"), "{reason}");
}

/// Runs `grader class class --count 4 WORDS`, which must succeed; its first two lines.
fn grade(dir: &TestDir, words: &str) -> String {
    let done = grader(dir, &format!("class class --count 4 {words}")).assert().success();
    let said = String::from_utf8_lossy(&done.get_output().stdout).into_owned();
    said.lines().take(2).collect::<Vec<_>>().join("\n")
}

/// A file in the folder of the class's reports.
fn read(dir: &TestDir, file: &str) -> String {
    fs::read_to_string(dir.path("class-grades").join(file)).expect(file)
}

#[test]
#[ignore = "slow"]
fn other_points_and_hidden_tests_need_no_run() {
    let dir = class(&[("ann", "good"), ("cy", "half")]);
    write_submission(&dir.path("class/hal"), "raft", "pub fn submission() -> u32 { \"\" }");
    grade(&dir, "--seed 1");
    let logs = fs::metadata(dir.path("class-grades/reports/cy/logs")).expect("logs");
    let settings = "hidden = ['two']\n[points]\nsuites = { s = 20 }\n";
    dir.write("grader.toml", settings);
    let said = grade(&dir, "--html");
    assert!(said.starts_with("3 submissions, 3 of them graded before; "), "{said}");
    assert!(
        said.ends_with(
            "\n3 submissions scored again with the new settings, without running anything"
        )
    );
    let summary = summary(&dir);
    assert!(summary.contains("\nann||graded|20|20|20|"), "{summary}");
    assert!(summary.contains("\ncy||graded|15|20|15|"), "{summary}");
    assert!(summary.contains("\nhal||does not build|0|20||"), "{summary}");
    let student = read(&dir, "reports/cy/student.txt");
    assert!(student.starts_with("cy: 0 of 5 points for the tests shown, graded\n"), "{student}");
    let shows =
        || read(&dir, "reports/cy/student.html").contains("<span class=\"name\">two</span>");
    assert!(!student.contains("two") && !shows());
    let failure = read(&dir, "reports/hal/report.txt");
    assert!(failure.starts_with("hal: 0 of 20 points, does not build\n"), "{failure}");
    assert_eq!(failure.matches("mismatched types").count(), 2, "{failure}");
    let after = fs::metadata(dir.path("class-grades/reports/cy/logs")).expect("logs");
    assert_eq!(logs.modified().expect("a time"), after.modified().expect("a time"));
    // Nothing has changed, so nothing is made anew; pages that are there stay true.
    assert!(grade(&dir, "").ends_with('\n') && journal(&dir).len() == 6);
    dir.write("grader.toml", "");
    grade(&dir, "");
    assert!(shows());
}

#[test]
#[ignore = "slow"]
fn who_is_late_loses_points_unless_the_course_says_otherwise() {
    let dir = class(&[("ann", "good"), ("bob", "good"), ("cy", "half"), ("dee", "good")]);
    let late = "[late]\ndue = '2026-03-01T23:59-05:00'\ndays = 3\npenalty = 10\n";
    dir.write("grader.toml", late);
    let refused = |words: &str, why: &str| {
        let done = grader(&dir, &format!("class class --count 4 {words}")).assert().code(2);
        let said = String::from_utf8_lossy(&done.get_output().stderr).into_owned();
        assert!(said.contains(why), "{said}");
    };
    for words in ["--no-run", ""] {
        refused(words, "needs to know when work was handed in: add the column `submitted`");
    }
    let times = "id;submitted;due;points;reason\n\
                 ann;2026-03-03 12:00:00 -0500;;;\n\
                 bob;2026-03-03 12:00:00 -0500;2026-03-04T12:00Z;;ill\n\
                 cy;2026-03-09T12:00Z;;;\n";
    dir.write("exceptions.csv", &format!("{times}dee;;;2,5;oral exam\n"));
    grade(&dir, "--seed 1 --exceptions exceptions.csv");
    snapbox::assert_data_eq!(
        summary(&dir),
        str![[r#"
id|name|status|score|of|earned|days_late|s|pass|flaky|fail|not_implemented|undetermined|runs|failed_runs|flaky_tests|wall_s|reports|reason
ann||graded|3.2|4|4|2|4|2|0|0|0|0|8|0||…|reports/ann|handed in 2 days late, which takes off 20 % (at 2026-03-03 12:00 -05, due 2026-03-01 23:59 -05)
bob||graded|4|4|4|0|4|2|0|0|0|0|8|0||…|reports/bob|an exception: ill
cy||graded|0|4|3|8|3|1|0|1|0|0|8|4||…|reports/cy|handed in 8 days late, and nothing is accepted after 3 days (at 2026-03-09 07:00 -05, due 2026-03-01 23:59 -05)
dee||graded|2.5|4|4||4|2|0|0|0|0|8|0||…|reports/dee|decided by hand: oral exam

"#]]
    );
    let report = read(&dir, "reports/ann/report.txt");
    assert!(
        report.starts_with("ann: 3.2 of 4 points, graded\nhanded in 2 days late, "),
        "{report}"
    );
    assert!(report.contains("\n4 of 4 points\n3.2 points count: handed in 2 days late, "));

    dir.write("exceptions.csv", &format!("{times}eve;;;1;\n"));
    refused("--exceptions exceptions.csv", "an exception is for `eve`: the class has no such");
    dir.write("exceptions.csv", "id,submitted\nann,yesterday\n");
    refused("--exceptions exceptions.csv", "line 2, `submitted`: expected a date and a time");
    // Nobody's points change because the file was forgotten.
    refused("", "without them points would change: ann, bob, cy, dee; name their file with");
    dir.write("exceptions.csv", "id,submitted\nann,\nbob,\ncy,\ndee,\n");
    // The list may say it, too.
    dir.write("list.csv", "path,Submitted\nann,2026-03-01T12:00Z\n");
    grade(&dir, "--list list.csv --exceptions exceptions.csv");
    assert!(summary(&dir).contains("|graded|4|4|0|4|"), "{}", summary(&dir));
}

#[test]
#[ignore = "slow"]
fn a_grade_is_not_late_because_a_later_submission_is() {
    let dir = class(&[("ann", "good")]);
    dir.write("grader.toml", "[late]\ndue = '2026-03-01T23:59-05:00'\npenalty = 10\n");
    dir.write("list.csv", "path,submitted\nann,2026-03-01T12:00Z\n");
    grade(&dir, "--seed 1 --list list.csv");
    write_submission(&dir.path("class/ann"), "raft", &library("half"));
    dir.write("list.csv", "path,submitted\nann,2026-03-05T12:00Z\n");
    let words = "class class --count 4 --list list.csv";
    grader(&dir, &format!("{words} --deadline 0.001")).assert().code(124);
    let before = summary(&dir);
    assert!(before.contains("|graded|4|4|0|") && before.contains("handed in again"), "{before}");
    grade(&dir, "--list list.csv");
    assert!(summary(&dir).contains("|graded|1.8|4|3|4|"), "{}", summary(&dir));
    // What the list said is not forgotten.
    grade(&dir, "");
    assert!(summary(&dir).contains("|graded|1.8|4|3|4|"), "{}", summary(&dir));
}

#[test]
#[ignore = "slow"]
fn an_exception_goes_by_the_name_in_the_summary_or_by_the_folder() {
    let dir = class(&[("@bob", "bad"), ("cy/a", "bad"), ("cy/b", "bad"), ("dee/lab", "bad")]);
    dir.write("exceptions.csv", "id,points\n'@bob,1\ncy,2\ndee,3\n");
    grade(&dir, "--seed 1 --exceptions exceptions.csv");
    let summary = summary(&dir);
    for row in ["'@bob||graded|1", "cy/a||graded|2", "cy/b||graded|2", "dee||graded|3"] {
        assert!(summary.contains(&format!("\n{row}|")), "{summary}");
    }
}

#[test]
#[ignore = "slow"]
fn some_can_be_graded_alone_and_some_again() {
    let dir = class(&[("ann", "good"), ("bob", "good"), ("cy", "good")]);
    let said = grade(&dir, "--seed 1 --only ann,cy --jobs 1");
    let heading = "3 submissions, 1 left for later; 4 runs of each test, 1 submission at a time, ";
    assert!(said.starts_with(heading), "{said}");
    assert_eq!(ids(&journal(&dir)), ["ann", "cy"]);
    // Whatever comes between, who is to be graded again will be.
    grader(&dir, "class class --count 4 --again ann --deadline 0.001").assert().code(124);
    assert!(summary(&dir).contains("|to be graded again\n"), "{}", summary(&dir));
    grade(&dir, "--only ann");
    assert_eq!(ids(&journal(&dir)), ["ann", "ann", "ann", "cy"]);
    let done = grader(&dir, "class class --count 4 --again an").assert().code(2);
    let said = String::from_utf8_lossy(&done.get_output().stderr).into_owned();
    assert!(said.contains("--again: there is no submission `an` in the class"), "{said}");
}

#[test]
#[ignore = "slow"]
fn several_machines_grade_a_class_as_one_does() {
    let members = [("ann", "good"), ("bob", "flaky"), ("cy", "bad"), ("dee", "half")];
    let dir = class(&members);
    let words = "--html --seed 1";
    grade(&dir, words);
    let whole = summary(&dir);
    fs::remove_dir_all(dir.path("class-grades")).expect("removed");
    for shard in ["1/2", "2/2"] {
        grade(&dir, &format!("{words} --shard {shard}"));
    }
    let (one, two) = ("class-grades-1-of-2", "class-grades-2-of-2");
    assert_eq!(journal_of(&dir, one).len(), 2);

    let said = grade(&dir, &format!("--merge {one} {two}"));
    assert!(said.contains("4 submissions, 4 of them graded before"), "{said}");
    assert_eq!(summary(&dir), whole);
    let report = read(&dir, "reports/cy/report.json");
    assert!(report.contains("class-grades/reports/cy/logs/"), "{report}");
    assert!(!report.contains("-of-2"), "{report}");

    // A shard that is lost is made up for.
    fs::remove_dir_all(dir.path("class-grades")).expect("removed");
    let said = grade(&dir, &format!("--merge {one}"));
    assert!(said.contains("2 of them graded before"), "{said}");
    assert_eq!(summary(&dir), whole);
    grader(&dir, &format!("class class --count 5 --out other --merge {one}")).assert().code(2);

    // Who took as long as all others together has a machine to herself.
    let mut costs = read_json(&dir.path("class-grades/summary.json"));
    costs["submissions"][3]["wall_s"] = 1000.into();
    fs::create_dir(dir.path("costs")).expect("a folder");
    dir.write("costs/summary.json", &costs.to_string());
    grade(&dir, "--seed 1 --shard 1/2 --costs costs --out alone");
    assert_eq!(ids(&journal_of(&dir, "alone")), ["dee"]);

    // A report that has not arrived yet is made anew, and who has gone keeps the grade.
    let graded = ids(&journal_of(&dir, one));
    fs::remove_dir_all(dir.path("class-grades")).expect("removed");
    fs::remove_file(dir.path(one).join(format!("reports/{}/report.json", graded[0])))
        .expect("removed");
    fs::rename(dir.path("class").join(&graded[1]), dir.path("gone")).expect("moved");
    let said = grade(&dir, &format!("--merge {one} {two}"));
    assert!(said.contains("3 submissions, 2 of them graded before"), "{said}");
    assert!(summary(&dir).contains(&format!("\n{}||graded|", graded[1])), "{}", summary(&dir));
    fs::rename(dir.path("gone"), dir.path("class").join(&graded[1])).expect("moved");

    // Grades of another class are a mistake.
    write_submission(&dir.path("others/zoe"), "raft", &library("good"));
    let words = format!("class others --count 4 --merge {one}");
    let refused = grader(&dir, &words).assert().code(2);
    let why = String::from_utf8_lossy(&refused.get_output().stderr).into_owned();
    assert!(why.contains("none of the submissions graded into class-grades-1-of-2"), "{why}");
}

#[test]
fn a_file_system_without_locks_is_one_to_take_care_of() {
    let dir = class(&[("ann", "good")]);
    let mut grade = dir.process(&fixture("without-locks"));
    grade.arg(program()).args(["class", "class", "--count", "4"]).envs(variables(&dir));
    let done = grade.output().expect("python3");
    assert!(done.status.success(), "{done:?}");
    let said = String::from_utf8_lossy(&done.stderr);
    assert!(said.contains("class-grades: Function not implemented"), "{said}");
    assert_eq!(ids(&journal(&dir)), ["ann"]);
}

#[test]
#[ignore = "slow"]
fn a_mended_toolkit_is_another_one_and_two_gradings_are_compared() {
    let dir = class(&[("ann", "good"), ("cy", "half")]);
    grade(&dir, "--seed 1");
    let node = dir.path("toolkit/node/src/lib.rs");
    let mended = fs::read_to_string(&node).expect("read").replace("\"half\" if one", "\"x\"");
    fs::write(&node, mended).expect("written");
    let done = grader(&dir, "class class --count 4").assert().success();
    let said = String::from_utf8_lossy(&done.get_output().stderr).into_owned();
    assert!(said.contains("another version of the grader (the toolkit's content was "), "{said}");
    grade(&dir, "--seed 1 --out later");
    let done = grader(&dir, "compare class-grades later").assert().success();
    let said = String::from_utf8_lossy(&done.get_output().stdout).into_owned();
    assert!(said.contains("cy          3 of 4  4 of 4      +1\n"), "{said}");
    assert!(said.contains("more points for 1, fewer for 0, the same for 1"), "{said}");
}

/// Points by id.
fn points(dir: &TestDir) -> Vec<(String, f64)> {
    let row = |line: &serde_json::Value| {
        let row = &line["row"];
        let points = row["score"]["points"].as_f64().expect("points");
        (row["id"].as_str().expect("an id").to_owned(), points)
    };
    let mut points: Vec<_> = journal(dir).iter().map(row).collect();
    points.sort_by(|one, other| one.0.cmp(&other.0));
    points
}

#[test]
#[ignore = "slow"]
fn who_hangs_takes_nothing_from_its_neighbours() {
    let ways = ["good", "half"];
    let dir = class(&ways.map(|way| (way, way)));
    // Alone; afterwards all programs are there but for that of those who hang.
    grader(&dir, "class class --count 4 --seed 1").assert().success();
    let alone: Vec<f64> = points(&dir).into_iter().map(|(_, points)| points).collect();
    assert_eq!(alone, [4.0, 3.0]);

    fs::remove_dir_all(dir.path("class-grades")).expect("removed");
    fs::remove_dir_all(dir.path("class")).expect("removed");
    let mut expected = Vec::new();
    for n in 0..5 {
        for (id, way, points) in [
            (format!("{n}-hangs"), "hangs", 0.0),
            (format!("{n}-honest"), ways[n % 2], alone[n % 2]),
        ] {
            write_submission(&dir.path("class").join(&id), "raft", &library(way));
            expected.push((id, points));
        }
    }
    grader(&dir, "class class --count 4 --seed 1 --submission-time 15s").assert().success();
    assert_eq!(points(&dir), expected);
}

#[test]
#[ignore = "slow"]
fn what_cannot_be_graded_is_one_line() {
    let dir = class(&[("ann", "good")]);
    let refused = |words: &str, code: i32| {
        let done = grader(&dir, words).assert().code(code);
        let said = String::from_utf8_lossy(&done.get_output().stderr).into_owned();
        let last = said.lines().last().unwrap_or_default().to_owned();
        last.replace(&*dir.path("").to_string_lossy(), "")
    };
    assert_eq!(
        refused("class nowhere", 2),
        "error: cannot read the class in nowhere: No such file or directory (os error 2)"
    );
    assert!(refused("class class/ann", 2).contains("class/ann is a submission itself"));
    assert!(refused("class class --list none.csv", 2).contains("cannot read the list none.csv"));
    assert!(refused("class class --suite s,x", 2).starts_with("error: there is no suite `x`"));
    assert!(refused("class class --failfast", 2).contains("points are given for all tests"));
    dir.write("file", "");
    assert!(
        refused("class class --out file", 110).contains("cannot write reports into the folder")
    );
    dir.write("grader.toml", "[points]\nsuites = { z = 1 }\n");
    assert!(refused("class class", 2).contains("there is no suite `z`"));
    dir.write("grader.toml", "hidden = ['^s/', '^z/']\n");
    let no_test = "`hidden` in grader.toml: no test matches \"^z/\"; `grader list` names them";
    for words in ["class class", "run -S class/ann", "list -S class/ann"] {
        assert_eq!(refused(words, 2), format!("error: {no_test}"), "{words}");
    }
    dir.write("grader.toml", "[points]\nflaky = 'at-least 5'\n");
    assert!(refused("class class", 2).contains("can never be reached with 1 run; raise --count"));
    dir.write("grader.toml", "[points]\nflaky = 'half'\n");
    assert!(refused("class class", 2).contains("grader.toml:2: expected `all-or-nothing`"));
}
