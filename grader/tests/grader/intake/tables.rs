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
fn tables_are_read_as_they_are_meant_or_refused_by_name() {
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
warning: list.xlsx: not used, since it names no student: line 1
list.xlsx: 3 students, matched by `NetID`; times from `Submission Time`
due 2026-12-01 23:59 JST; times without a zone are in Asia/Tokyo, as when the class was first graded

"#]]
    );
    assert_data_eq!(
        summary_rows(&dir),
        str![[r#"
lab3-ann||3.0|
lab3-bob||2.25|handed in 1 day late, which takes off 25 % (at 2026-12-02 12:00 JST, due 2026-12-01 23:59 JST)
cy||0.0|nothing was handed in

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
error: cannot read the exceptions in ex.csv: line 2, `due`, "12/2/2026": it may be 2026-12-02 or 2026-02-12; write it that way, or set `date-order` below [late] in grader.toml to "month-first" or "day-first"
error: cannot read the exceptions in ex.csv: line 3, `due`: "13/12/2026" has day and month in another order than an earlier date or `date-order`; write dates as `2026-03-01`
error: cannot read the exceptions in ex.csv: the column `Extra days` would not be used; call it one of `submitted`, `due`, `points`, `bonus`, or remove it
error: cannot read the exceptions in ex.csv: line 2, `points`: expected a number of points, 0 or more, not "85%"
error: cannot read the exceptions in ex.csv: line 2: expected a number of points, 0 or more; a column `bonus` takes some off
error: an exception is for `bo`: the class has no such submission; use an id from the summary
error: cannot read the exceptions in ex.csv: line 3 names `018` again

"#]]
    );
    let accepted = "SID;Due Date;Points;Room\n0017;25/12/2026;+0,5;\n18;2/12/2026;;4\n19;;5;\n";
    assert_data_eq!(
        with(accepted, 0),
        str![[r#"
warning: ex.csv: columns that are not used: `Room`
warning: an exception gives cy 5 points, more than the 4 that there are

"#]]
    );
    assert_data_eq!(
        summary_rows(&dir),
        str![[r#"
lab3-ann||3.5|+0.5 by hand
lab3-bob||3.0|
cy||5.0|nothing was handed in; decided by hand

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
error: penalties would be lifted for lab3-bob: nothing says when they handed in; give the column `submitted` again
error: penalties would be lifted for lab3-bob: there is no [late] in grader.toml; put it back, with `penalty = 0` if late work is free
"#]]
    );
}

#[test]
#[ignore = "slow"]
fn a_line_names_one_student_or_is_refused() {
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
        assert!(output.contains("line 2 names two students"), "{output}");
    }
    for line in ["ANN,,", ",07,", ",,ann lee"] {
        let output = with(&format!("id,sid,name,points\n{line},1\n"), 2);
        assert!(output.contains("that fits several"), "{output}");
    }
    with("id,sid,name,points\n,007,,1\nANN,,Ann Lee,2\nBOB,08,Bobby,3\n", 0);
    assert_data_eq!(
        summary_rows(&dir),
        str![[r"
ann|Ann Lee|2.0|decided by hand
Ann|Lee Ann|1.0|decided by hand
bob|Bob Kim|3.0|decided by hand

"]]
    );
    let page = std::fs::read_to_string(dir.path("class-grades/reports/bob/student.html"));
    assert!(page.expect("a page").contains("2.5 points"), "a test shows its share of the suite");
    let text = std::fs::read_to_string(dir.path("class-grades/reports/bob/student.txt"));
    assert!(text.expect("a text").contains("s/one: fail (0 of 2.5 points)"));

    let with_paths = |lines: &str, code| {
        dir.write("paths.csv", &format!("id,path\n{lines}"));
        run_for_output(&dir, "class class --list paths.csv --out by-paths --no-run", code)
    };
    assert!(with_paths("ann,bob\nbob,ann\n", 2).contains("line 2 names two students"));
    assert!(with_paths("bob,bob\ncy,Bob\n", 2).contains("there is only one such submission"));
    with_paths("ann,ann\nbob,./ann/\n", 0);
}
