//! Tests reading class lists and exception tables in the varied formats that instructors use.

use snapbox::{assert_data_eq, str};

use super::{
    file, package_files, run_for_output, run_for_overview, summary_rows, write_files, zip,
};
use crate::toolkit::{dir_with_toolkit, grader};

/// Returns an Excel workbook with a single sheet that contains `rows`. Numbers in the last column
/// are formatted as dates.
fn excel_workbook(rows: &[[&str; 3]]) -> Vec<u8> {
    let cell = |(column, text): (usize, &&str)| match text.parse::<f64>() {
        Ok(_) => format!("<c s=\"{}\"><v>{text}</v></c>", column / 2),
        Err(_) => format!("<c t=\"inlineStr\"><is><t>{text}</t></is></c>"),
    };
    let row = |row: &[&str; 3]| {
        ["<row>".to_owned(), row.iter().enumerate().map(cell).collect(), "</row>".to_owned()]
            .concat()
    };
    let rows: String = rows.iter().map(row).collect();
    let kinds = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";
    let link = |kind: &str, target: &str| {
        format!(
            "<Relationships><Relationship Id=\"r\" Type=\"{kinds}/{kind}\" Target=\"{target}\"/>\
             </Relationships>"
        )
    };
    let sheets = "<sheets><sheet name=\"Lab\" sheetId=\"1\" r:id=\"r\"/></sheets>";
    let styles = "<cellXfs><xf numFmtId=\"0\"/><xf numFmtId=\"22\"/></cellXfs>";
    zip(&[
        file("_rels/.rels", link("officeDocument", "xl/workbook.xml")),
        file("xl/workbook.xml", format!("<workbook xmlns:r=\"{kinds}\">{sheets}</workbook>")),
        file("xl/_rels/workbook.xml.rels", link("worksheet", "worksheets/1.xml")),
        file("xl/styles.xml", format!("<styleSheet>{styles}</styleSheet>")),
        file(
            "xl/worksheets/1.xml",
            format!("<worksheet><sheetData>{rows}</sheetData></worksheet>"),
        ),
    ])
}

#[test]
#[ignore = "slow"]
fn grader_reads_student_spreadsheets_and_reports_invalid_cells() {
    let dir = dir_with_toolkit();
    let late = "[late]\ndue = '2026-12-01 23:59'\npenalty = 25\n";
    let list = excel_workbook(&[
        ["Lab 3", "", ""],
        ["NetID", "Student ID", "Submission Time"],
        ["Ann", "17", "46357.999305555553"],
        ["bob", "18", "46358.5"],
        ["cy", "19", ""],
    ]);
    let class =
        [package_files("class/lab3-ann/", "half"), package_files("class/lab3-bob/", "half")];
    write_files(&dir, &[class.concat(), file("grader.toml", late), file("list.xlsx", list)]);
    let command = "class class --list list.xlsx";
    grader(&dir, command).env("TZ", "Asia/Tokyo").assert().success();
    assert_data_eq!(
        run_for_overview(&dir, command, 0),
        str![[r#"
list.xlsx: 3 students
the deadline is 2026-12-01 23:59 JST, in the zone Asia/Tokyo (the time zone that was used when the class was first graded)

"#]]
    );
    assert_data_eq!(
        summary_rows(&dir),
        str![[r#"
lab3-ann||3.0|
lab3-bob||2.25|submitted 1 day late, so the late penalty is 25 % (submitted 2026-12-02 12:00 JST, due 2026-12-01 23:59 JST)
cy||0.0|nothing was submitted

"#]]
    );

    let with = |exceptions: &str, code| {
        dir.write("ex.csv", exceptions);
        let output = run_for_output(&dir, &format!("{command} --exceptions ex.csv"), code);
        output
            .lines()
            .filter(|line| line.contains("exception") || line.contains("ex.csv"))
            .collect::<Vec<_>>()
            .join("\n")
            + "\n"
    };
    let refusals = [
        "login,due\nbob,12/2/2026\n",
        "login,due\nbob,12/13/2026\nann,13/12/2026\n",
        "login,points,Extra days\nbob,,2\n",
        "login,points\nbob,85%\n",
        "login,points\nbob,-1\n",
        "login,points\nbo,1\n",
        "id,points\nbob,1\n018,2\n",
    ];
    assert_data_eq!(
        refusals.map(|text| with(text, 2)).concat(),
        str![[r#"
error: cannot read the exceptions file `ex.csv`: line 2, `due`, "12/2/2026": the date could mean 2026-12-02 or 2026-02-12. Write the date as YYYY-MM-DD, or set `date-order` to "month-first" or "day-first" in the `[late]` table of `grader.toml`
error: cannot read the exceptions file `ex.csv`: line 3, `due`: the order of day and month in "13/12/2026" conflicts with an earlier date in the column or with the setting `date-order`. Write dates in the form `2026-03-01`
error: cannot read the exceptions file `ex.csv`: these columns would be ignored: `Extra days`. Use the headings `submitted`, `due`, `points`, `bonus`, `hand-graded`, `extra-grace-days` and `reason`, each only once. For your own notes, use a heading such as `note: room`
error: cannot read the exceptions file `ex.csv`: line 2, `points`: expected a number of points, but found "85%"
error: cannot read the exceptions file `ex.csv`: line 2: the number of points must be 0 or more. To subtract points, put a negative number in the column `bonus`
error: cannot apply the exception for `bo`: no student or submission in the class has this ID or name. Use an ID from the column `id` of summary.csv
error: cannot read the exceptions file `ex.csv`: line 3 is a second exception for `018`. Use only one line for each student

"#]]
    );
    let percentage = excel_workbook(&[["login", "points", "reason"], ["bob", "0.85", ""]]);
    write_files(&dir, &[file("ex.xlsx", percentage)]);
    let refused = run_for_output(&dir, &format!("{command} --exceptions ex.xlsx"), 2);
    assert!(refused.contains("the cell stores 0.85, so it may be a percentage"), "{refused}");
    let accepted =
        "SID;Due Date;Points;Bonus;Note: room\n0017;25/12/2026;;+0,5;\n18;2/12/2026;;;4\n19;;5;;\n";
    assert!(with(accepted, 124).contains("cy: The column `points` of the `--exceptions` file"));
    run_for_output(&dir, &format!("{command} --exceptions ex.csv --answer all=accept"), 0);
    assert_data_eq!(
        summary_rows(&dir),
        str![[r#"
lab3-ann||3.5|the instructor adjusted the grade by +0.5
lab3-bob||3.0|
cy||5.0|nothing was submitted; the instructor set the grade manually

"#]]
    );

    with("login,points\nann,\nbob,\ncy,\n", 0);
    dir.write("bare.csv", "login,submitted\nann,2026-12-01\nbob,\n");
    let mut lifted = run_for_output(&dir, "class class --list bare.csv", 2);
    dir.write("grader.toml", "");
    lifted += &run_for_output(&dir, command, 2);
    let errors: Vec<&str> = lifted.lines().filter(|line| line.starts_with("error")).collect();
    assert_data_eq!(
        errors.join("\n"),
        str![[r#"
error: this command would remove the late penalties of these students: lab3-bob. The submission times of these students are no longer known. Put the column `submitted` back into the student list or the exceptions file
error: this command would remove the late penalties of these students: lab3-bob. grader.toml no longer sets `due` under [late]. Put the deadline back. If late submissions should lose no points, set `penalty = 0` there
"#]]
    );
}

#[test]
#[ignore = "slow"]
fn grader_rejects_a_csv_line_that_matches_several_students() {
    let dir = dir_with_toolkit();
    let class = ["ann", "Ann", "bob"].map(|name| package_files(&format!("class/{name}/"), "half"));
    let list = "login,sid,name\nann,7,Ann Lee\nAnn,007,Lee Ann\nbob,8,Bob Kim\n";
    let points = "[points.suites]\ns = 10\n";
    write_files(&dir, &[class.concat(), file("list.csv", list), file("grader.toml", points)]);
    let with = |exceptions: &str, code| {
        dir.write("ex.csv", exceptions);
        run_for_output(&dir, "class class --list list.csv --exceptions ex.csv --html", code)
    };
    for line in ["ann,,Bob Kim", "ann,007,", "bob,8,Ann Lee"] {
        let output = with(&format!("id,sid,name,points\n{line},1\n"), 2);
        assert!(output.contains("line 2 refers to two different students"), "{output}");
    }
    for line in ["ANN,,", ",07,", ",,ann lee"] {
        let output = with(&format!("id,sid,name,points\n{line},1\n"), 2);
        assert!(output.contains("this ID or name matches several students"), "{output}");
    }
    with("id,sid,name,points\n,007,,1\nANN,,Ann Lee,2\nBOB,08,Bobby,3\n", 0);
    assert_data_eq!(
        summary_rows(&dir),
        str![[r#"
ann|Ann Lee|2.0|the instructor set the grade manually
Ann|Lee Ann|1.0|the instructor set the grade manually
bob|Bob Kim|3.0|the instructor set the grade manually

"#]]
    );
    let page = std::fs::read_to_string(dir.path("class-grades/reports/bob/student.html"));
    assert!(page.expect("a page").contains("2.5 points"), "a test shows its share of the suite");
    let text = std::fs::read_to_string(dir.path("class-grades/reports/bob/student.txt"));
    assert!(text.expect("a text").contains("s/one: fail (0 of 2.5 points)"));

    let with_paths = |lines: &str, code| {
        dir.write("paths.csv", &format!("id,path\n{lines}"));
        run_for_output(&dir, "class class --list paths.csv --out by-paths --no-run", code)
    };
    assert!(
        with_paths("ann,bob\nbob,ann\n", 2).contains(
            "line 2 has the path `bob`, but that upload belongs to the student in line 3"
        )
    );
    assert!(with_paths("bob,bob\ncy,Bob\n", 2).contains("both paths refer to the same submission"));
    with_paths("ann,ann\nbob,./ann/\n", 0);
}
