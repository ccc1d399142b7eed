//! Lists and exceptions as people keep them.

use snapbox::{assert_data_eq, str};

use super::{file, overview, package, put, rows, said, zip};
use crate::toolkit::{dir_with_toolkit, grader};

/// A workbook with one sheet; a number is shown as a date in the last column.
fn workbook(rows: &[[&str; 3]]) -> Vec<u8> {
    let cell = |(at, text): (usize, &&str)| match text.parse::<f64>() {
        Ok(_) => format!("<c s=\"{}\"><v>{text}</v></c>", at / 2),
        Err(_) => format!("<c t=\"inlineStr\"><is><t>{text}</t></is></c>"),
    };
    let row = |row: &[&str; 3]| {
        ["<row>".to_owned(), row.iter().enumerate().map(cell).collect(), "</row>".to_owned()]
            .concat()
    };
    let rows: String = rows.iter().map(row).collect();
    let kinds = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";
    let link = |kind: &str, to: &str| {
        format!(
            "<Relationships><Relationship Id=\"r\" Type=\"{kinds}/{kind}\" Target=\"{to}\"/></Relationships>"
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
fn tables_are_read_as_they_are_meant_or_refused_by_name() {
    let dir = dir_with_toolkit();
    let late = "[late]\ndue = '2026-12-01 23:59'\npenalty = 25\n";
    let list = workbook(&[
        ["Lab 3", "", ""],
        ["NetID", "Student ID", "Submission Time"],
        ["Ann", "17", "46357.999305555553"],
        ["bob", "18", "46358.5"],
        ["cy", "19", ""],
    ]);
    let class = [package("class/lab3-ann/", "half"), package("class/lab3-bob/", "half")];
    put(&dir, &[class.concat(), file("grader.toml", late), file("list.xlsx", list)]);
    let command = "class class --list list.xlsx";
    grader(&dir, command).env("TZ", "Asia/Tokyo").assert().success();
    assert_data_eq!(overview(&dir, command), str![[""]]);
    assert_data_eq!(rows(&dir), str![[""]]);

    let with = |exceptions: &str, code| {
        dir.write("ex.csv", exceptions);
        let said = said(&dir, &format!("{command} --exceptions ex.csv"), code);
        said.lines()
            .filter(|it| it.contains("exception") || it.contains("ex.csv"))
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
    assert_data_eq!(refusals.map(|text| with(text, 2)).concat(), str![[""]]);
    let accepted = "SID;Due Date;Points;Room\n0017;25/12/2026;+0,5;\n18;2/12/2026;;4\n19;;5;\n";
    assert_data_eq!(with(accepted, 0), str![[""]]);
    assert_data_eq!(rows(&dir), str![[""]]);

    with("login,points\nann,\nbob,\ncy,\n", 0);
    dir.write("bare.csv", "login,submitted\nann,2026-12-01\nbob,\n");
    let mut lifted = said(&dir, "class class --list bare.csv", 2);
    dir.write("grader.toml", "");
    lifted += &said(&dir, command, 2);
    let errors: Vec<&str> = lifted.lines().filter(|line| line.starts_with("error")).collect();
    assert_data_eq!(errors.join("\n"), str![[""]]);
}
