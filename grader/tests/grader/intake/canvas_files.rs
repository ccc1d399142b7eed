//! Grades a lab on Canvas that has pairs, late work and a hand-graded part.

use snapbox::{assert_data_eq, str};

use super::gradebooks::read_canvas_export;
use super::{LATE_SETTINGS, package_files, run_for_output, run_for_overview, write_files};
use crate::TestDir;
use crate::toolkit::dir_with_toolkit;

const COMMAND: &str = "class class --list list.csv --exceptions ex.csv --export canvas";

fn write_groups(dir: &TestDir, bobs_group: &str) {
    let lines = format!("ann,501,Pair 1\nbob,502,{bobs_group}\ncy,503,Pair 2\n");
    dir.write("groups.csv", &format!("name,canvas_user_id,group_name\n{lines}"));
}

#[test]
#[ignore = "slow"]
fn grader_reads_canvas_files_and_catches_likely_mistakes() {
    let dir = dir_with_toolkit();
    let uploads = [("ann_LATE_501_9001_raft", "good"), ("cy_LATE_503_9002_raft", "half")];
    write_files(&dir, &uploads.map(|(name, way)| package_files(&format!("class/{name}/"), way)));
    let students = "ann,501,A,\nbob,502,A,\ncy,503,A,\n";
    dir.write(
        "list.csv",
        &format!("Student,ID,Section,Lab (72)\nPoints Possible,,,10\n{students}"),
    );
    write_groups(&dir, "Pair 1");
    dir.write(
        "late.csv",
        "Student ID,Assignment Name,Due Date,Submitted Date\n501,Lab,2026-12-01,2026-12-03 9:00\n",
    );
    dir.write("ex.csv", "id,hand-graded,submitted\n501,6,\n503,5,2026-11-02 9:00\n");
    let settings = format!("{LATE_SETTINGS}grace-days = 1\n[points]\nmaximum = 10\n");
    let first = format!("{COMMAND} --groups groups.csv --late-report late.csv --earlier none");
    dir.write("grader.toml", &settings.replace("penalty = 10", "penalty = 0.1"));
    assert!(run_for_output(&dir, &first, 2).contains("To deduct 10 %, set `penalty = 10`"));
    dir.write("grader.toml", &settings);
    assert_data_eq!(
        run_for_overview(&dir, &first, 124),
        str![[r#"
class: a download from Canvas, with 2 uploads
list.csv: 3 students, 2 teams from groups.csv
late.csv: late uploads of 1 student for `Lab`
the deadline is 2026-12-01 23:59 EST, in the zone America/New_York (from the setting `time-zone`)
each student has 1 grace day for the term. No earlier lab is counted
the lab's maximum is 10 points. The tests give up to 4, which leaves 6 points to be graded by hand

"#]]
    );

    assert!(run_for_output(&dir, COMMAND, 124).contains("The platform marks the upload as late"));
    run_for_output(&dir, &format!("{COMMAND} --answer all=accept"), 0);
    let points: Vec<f64> = read_canvas_export(&dir).1.into_values().collect();
    assert_eq!(points, [9.0, 9.0, 8.0]);

    write_groups(&dir, "Pair 2");
    let accepted =
        run_for_output(&dir, &format!("{COMMAND} --groups groups.csv --answer all=accept"), 0);
    assert!(
        accepted.contains("`--answer all=accept` chose the answer `earlier-teams`"),
        "{accepted}"
    );
    assert!(accepted.contains("=corrected-list"), "{accepted}");
}
