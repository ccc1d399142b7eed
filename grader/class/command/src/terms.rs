//! Tests `grader class` on a sample of the randomly generated semesters from the ledger's tests.
//! The test uses real downloads, git clones and tables. Only building and running the submissions
//! is faked. It thereby checks that the readers put into the ledger what the ledger's tests assume.

#[path = "../../ledger/tests/terms/events.rs"]
mod events;
#[path = "../../ledger/tests/terms/story.rs"]
mod story;

use std::fmt::Write as _;
use std::fs;
use std::io::Write as _;
use std::process::Stdio;

use class_ledger::policy::Counts;
use reports::class::{ListedHandIn, Row};
use testkit::class::{canvas_file_name, moodle_folder_name};

use self::events::{Download, END, Twist, WrongDownload};
use self::story::{BRANCH, LAST_DAY, Platform, STAFF, Settings, Team, Term, Version, time};
use crate::histories::course::MANIFEST;
use crate::histories::fake_examiner::library_source;
use crate::simulation::{self, write};

#[test]
#[ignore = "slow"]
fn class_command_gives_the_expected_grades_in_random_semesters() {
    simulation::check_seeds(
        "terms::class_command_gives_the_expected_grades_in_random_semesters",
        testkit::campaign::sample_or_full(40, 120),
        check_term,
    );
}

fn check_term(seed: u64) {
    let term = Term::draw(seed);
    let rows = grade_term(&term, format!("LAB_CLASS={seed}\n{term:?}\n"));
    assert_eq!(rows.len(), term.truths().len(), "{term:?}");
    for (truth, row) in term.truths().iter().zip(rows) {
        let grace_days = row.grace.map_or(0, |days| days.used);
        truth.check(row.score.points, grace_days, &row.questions, &term);
    }
}

/// Runs `grader class` at each grading time of `term`, which is a randomly generated semester. All
/// files are written to the current directory. Returns the rows of the final summary. If a command
/// fails, panics with `log` and the commands so far.
fn grade_term(term: &Term, mut log: String) -> Vec<Row> {
    write_package("starter", Version::default());
    let mut run_class = |extra_args: &str| {
        let args = format!("--list list.csv --exceptions ex.csv {extra_args}");
        simulation::run_class("grades", &args, &mut log).submissions
    };
    let mut rows = Vec::new();
    for &(hour, settings) in &term.calls {
        write_settings(settings, term.platform);
        let mut ruling = String::new();
        if let Some(slip) = term.wrong_download.filter(|_| hour == END) {
            write_download(term, Download { hour: END - 1, is_wrong: true });
            run_class("");
            if slip == WrongDownload::Ignored {
                ruling = format!("--ignore download-{}", count_downloads());
            }
        }
        write_download(term, Download { hour, is_wrong: false });
        rows = run_class(&ruling);
        let mut first_row = 0;
        for team in &term.teams {
            if let Some((_, version)) = team.repair.filter(|(repair_hour, _)| *repair_hour == hour)
            {
                run_class(&format!("--repair {}", rows[first_row].id));
                write_package(&format!("grades/repairs/{}", rows[first_row].id), version);
            }
            if let Some(twist) = team.twist.filter(|_| hour == END) {
                for option in ruling_options(twist) {
                    let arguments = find_arguments(&rows[first_row], twist, option);
                    rows = run_class(&arguments);
                }
            }
            first_row += team.extensions.len();
        }
    }
    rows
}

fn count_downloads() -> usize {
    let file: serde_json::Value =
        serde_json::from_slice(&fs::read("grades/ledger.json").expect("a ledger")).expect("JSON");
    file["ledger"]["downloads"].as_array().expect("a list").len()
}

/// Returns the command-line options, such as `--use` or `--ignore`, with which the instructor
/// chooses between a team's two uploads in the scenario `twist`. Each option is passed in a
/// separate invocation.
fn ruling_options(twist: Twist) -> impl Iterator<Item = &'static str> {
    twist.option().into_iter().chain(twist.is_withdrawn().then_some("--withdraw"))
}

/// Returns the complete command-line arguments for `option`, such as `--use`. The summary `row`
/// suggests such arguments for each upload, and the scenario `twist` determines which upload is
/// meant.
///
/// Returns an empty string if there is no such suggestion. For example, `--use` is not suggested
/// for the upload that is already graded.
fn find_arguments(row: &Row, twist: Twist, option: &str) -> String {
    let mut uploads = row.hand_ins.iter().filter(|upload| !is_from_wrong_download(upload));
    let upload = uploads.nth(usize::from(twist.option() == Some("--ignore"))).expect("two uploads");
    let offered = upload.options.iter().find(|offered| offered.arguments.starts_with(option));
    offered.map_or_default(|offered| offered.arguments.replace('\'', ""))
}

fn is_from_wrong_download(upload: &ListedHandIn) -> bool {
    upload.options.iter().any(|option| option.arguments.starts_with("--withdraw download"))
}

fn write_package(folder: &str, version: Version) {
    simulation::write_package(folder, version.passes, version.number);
}

fn write_settings(settings: Settings, platform: Platform) {
    let Settings { penalty, grace_days, counts, names_branch, names_staff } = settings;
    let mut text = format!(
        "starter = 'starter'\n[late]\ndue = '2026-03-01 23:59'\ntime-zone = 'UTC'\n\
         days = {LAST_DAY}\npenalty = {penalty}\ngrace-days = {grace_days}\n[class]\nearlier = []\n"
    );
    let lines = [
        (counts == Some(Counts::Latest), "counts = 'latest'".to_owned()),
        (counts == Some(Counts::Best), "counts = 'best'".to_owned()),
        (names_branch, format!("branch = '{BRANCH}'")),
        (names_staff, format!("staff = ['{STAFF}']")),
        (platform == Platform::Attempts, "file-names = '{login}+{time}+{file}'".to_owned()),
    ];
    text.extend(lines.into_iter().filter(|(is_set, _)| *is_set).map(|(_, line)| line + "\n"));
    write("grader.toml", &text);
}

/// Writes the input files of `grader class`: the students' uploads and git clones, the student
/// list, and the table of exceptions. The files show the state at the time `download.hour`.
fn write_download(term: &Term, download: Download) {
    let hour = download.hour;
    let _ = fs::remove_dir_all("class");
    let platform = term.platform;
    let id_heading = if platform == Platform::Moodle { "Identifier" } else { "id" };
    let mut list = format!("{id_heading},login,name,group,submitted\n");
    let mut exceptions = "login,submitted,due\n".to_owned();
    for (number, team) in term.teams.iter().enumerate() {
        write_clone(team, &format!("class/team{number}"), hour);
        for (member, days) in team.extensions.iter().enumerate() {
            let id = 500 + 10 * number + member;
            let login = format!("u{id}");
            let name = ["Ann", "Bob", "Cyd"][number].to_owned() + ["lee", "ohm"][member];
            let listed_upload = term.listed_uploads(number, member, hour).pop();
            let upload_time = listed_upload.map(|upload| time(upload.hour).to_string());
            let is_late = listed_upload.is_some_and(|upload| upload.hour > 0);
            let is_stated = platform == Platform::Canvas && team.has_stated_times && is_late;
            let stated_time = upload_time.clone().filter(|_| is_stated).unwrap_or_default();
            let listed_time =
                upload_time.filter(|_| platform == Platform::Moodle).unwrap_or_default();
            for upload in term.uploads_in(download, number, member) {
                let folder = match platform {
                    Platform::Canvas => {
                        let serial = (upload.hour + 1000) * 10 + (number as u64).cast_signed();
                        canvas_file_name(&name, upload.hour > 0, id, serial, "raft")
                    }
                    Platform::Moodle => moodle_folder_name(&name, id),
                    _ => format!("{login}+{}+raft", time(upload.hour).as_second()),
                };
                write_package(&format!("class/{folder}"), upload.version);
            }
            let group = term.group_at(number, member, hour);
            let id = if platform == Platform::Moodle {
                format!("Participant {id}")
            } else {
                id.to_string()
            };
            let _ = writeln!(list, "{id},{login},{name},team{group},{listed_time}");
            let due = if *days > 0 { format!("+{days} days") } else { String::new() };
            let _ = writeln!(exceptions, "{login},{stated_time},{due}");
        }
    }
    write("list.csv", &list);
    write("ex.csv", &exceptions);
}

/// Creates a git repository in `folder` with the commits and branches that `team` has at `hour`.
/// Does nothing if the team has no branches at that time.
fn write_clone(team: &Team, folder: &str, hour: i64) {
    let tips = team.branches_at(hour);
    if tips.is_empty() {
        return;
    }
    let data = |text: &str| format!("data {}\n{text}\n", text.len());
    let mut stream = String::new();
    for (index, commit) in team.commits.iter().enumerate() {
        let email = if commit.is_by_staff { STAFF } else { folder };
        let (committer, committer_email) = commit.committer.unwrap_or((email, email));
        let [authored, date] = [commit.authored, commit.date].map(|hour| time(hour).as_second());
        let _ = write!(
            stream,
            "reset refs/heads/draft\ncommit refs/heads/draft\nmark :{}\n\
             author {email} <{email}> {authored} +0000\n\
             committer {committer} <{committer_email}> {date} +0000\n{}",
            index + 1,
            data(&format!("Step {index}{}", if commit.is_squash { " (#2)" } else { "" }))
        );
        for (word, parent) in ["from", "merge"].into_iter().zip(&commit.parents) {
            let _ = writeln!(stream, "{word} :{}", parent + 1);
        }
        let sources = library_source(commit.version.passes, commit.version.number);
        for (file, text) in [
            ("Cargo.toml", MANIFEST),
            ("src/lib.rs", &sources),
            ("NOTES.md", &commit.notes.to_string()),
        ] {
            let _ = write!(stream, "M 644 inline {file}\n{}", data(text));
        }
    }
    for (branch, tip) in tips {
        let _ = writeln!(stream, "reset refs/heads/{branch}\nfrom :{}", tip + 1);
    }
    fs::create_dir_all(folder).expect("a folder");
    for (args, input) in [
        ("init -q -b main", ""),
        ("fast-import --quiet", &stream),
        ("branch -q -D draft", ""),
        ("reset -q --hard", ""),
    ] {
        let mut child = simulation::git(folder, args).stdin(Stdio::piped()).spawn().expect("git");
        child.stdin.take().expect("a pipe").write_all(input.as_bytes()).expect("written");
        assert!(child.wait().expect("ended").success(), "git {args}");
    }
}
