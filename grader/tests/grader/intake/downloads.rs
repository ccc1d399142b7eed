//! The shapes in which classes come.

use snapbox::{assert_data_eq, str};

use super::{LATE, MANIFEST, file, overview, package, put, rows, said, tar, zip};
use crate::read;
use crate::toolkit::{dir_with_toolkit, library};

#[test]
fn gradescope_names_partners_times_and_attempts() {
    let dir = dir_with_toolkit();
    let submission = |number: u32, time: &str, people: &[&str]| {
        let person =
            |name: &&str| format!("  - :name: {name} Lee\n    :email: {name}@example.edu\n");
        let people: String = people.iter().map(person).collect();
        format!("submission_{number}:\n  :submitters:\n{people}  :created_at: 2026-12-{time} Z\n")
    };
    let metadata = submission(1, "01 17:34:00.000000000", &["ann", "bob"])
        + &submission(2, "01 10:00:00", &["cy"])
        + &submission(3, "02 05:00:00", &["cy"])
        + &submission(4, "01 10:00:00", &["dee"]);
    let export = zip(&[
        file("assignment_7_export/submission_metadata.yml", metadata),
        package("assignment_7_export/submission_1/", "good"),
        package("assignment_7_export/submission_2/", "good"),
        file("assignment_7_export/submission_3/lab.zip", zip(&[package("raft/", "half")])),
    ]);
    put(&dir, &[file("class.zip", export), file("grader.toml", LATE)]);
    dir.write("roster.csv", "First Name,Last Name,SID,Email,Role\nEve,Oh,5,eve@example.edu,Student\n\
                             Bob,Lee,2,BOB@example.edu,Student\nAnn,Lee,1,ann@example.edu,Student\n");
    assert_data_eq!(overview(&dir, "class class.zip --list roster.csv"), str![[""]]);
    assert_data_eq!(rows(&dir), str![[""]]);
    // Partners have the same runs.
    let started = |id: &str| {
        let summary = crate::read_json(&dir.path("class-grades/summary.json"));
        let row = summary["submissions"].as_array().expect("rows").iter().find(|it| it["id"] == id);
        let reports = row.expect(id)["reports"].as_str().expect("a folder").to_owned();
        crate::read_json(&dir.path(&format!("class-grades/{reports}/report.json")))["started"]
            .clone()
    };
    assert_eq!(started("ann@example.edu"), started("bob@example.edu"));
    dir.write("ex.csv", "Email,Extension\ncy@example.edu,\"Dec 2, 2026\"\n");
    let again = said(&dir, "class class.zip --exceptions ex.csv", 0);
    assert!(
        again.contains("4 of them graded before") && rows(&dir).contains("|cy Lee|3.0|"),
        "{again}"
    );
}

#[test]
fn a_folder_may_mix_all_that_students_hand_in() {
    let dir = dir_with_toolkit();
    let nested = zip(&[file("a/in.tar.gz", tar(&[package("./lab/raft/", "good")], 1))]);
    let module = library("good").replace("\"good\"", "way::NAME") + "mod way;\n";
    let way = "pub const NAME: &str = \"half\";\n";
    put(
        &dir,
        &[
            file(
                "class/ann.ZIP",
                zip(&[file("final.zip", nested), file("__MACOSX/._final.zip", "")]),
            ),
            file("class/bob/lab3a-handin.tar.gz", tar(&[package("", "good")], 2000)),
            file("class/bob/lab3b-handin.tar.gz", tar(&[package("", "bad")], 1000)),
            file("class/cy/way.rs", way),
            file("class/cy/notes.rs", ""),
            package("class/dee/", "bad"),
            file("class/dee.zip", zip(&[package("", "good")])),
            file("class/eve.rar", "Rar!"),
            file("class/fay/handout/Cargo.toml", MANIFEST),
            file("class/fay/handout/src/lib.rs", module.replace('\n', "\r\n")),
            file("class/fay/handout/src/way.rs", way.replace("half", "bad")),
            package("class/fay/mine/", "good"),
            file("class/fay/mine/backup.zip", "never opened"),
            file(
                "class/gus.zip",
                zip(&[file("raft\\Cargo.toml", MANIFEST), file("lib.rs", library("good"))]),
            ),
            file("class/README.txt", ""),
            file("class/__MACOSX/ann/._x", ""),
            file("class/labs/grader/templates/python/node.toml", "command = 'python3 raft.py'"),
            file("starter/Cargo.toml", MANIFEST),
            file("starter/src/lib.rs", &module),
            file("starter/src/way.rs", way.replace("half", "bad")),
        ],
    );
    assert_data_eq!(overview(&dir, "class class --starter starter --html"), str![[""]]);
    assert_data_eq!(rows(&dir), str![[""]]);
    for (submission, code) in [("class/ann.ZIP", 0), ("class/cy --starter starter", 100)] {
        said(&dir, &format!("run -S {submission}"), code);
    }
    let refused = said(&dir, "run -S class/eve.rar", 2);
    assert_eq!(refused, "error: `eve.rar` is no zip or tar.gz file; hand in one of those\n");
}

#[test]
fn students_pages_have_name_and_points_and_no_path_of_this_machine() {
    let dir = dir_with_toolkit();
    let broken = [
        file("Cargo.toml", MANIFEST),
        file("src/lib.rs", "pub fn submission() -> u32 { \"<b>\" }"),
    ];
    let download = zip(&[
        file("leeann_LATE_501_9001_a.zip", zip(&[package("raft/", "half")])),
        file("ohbob_502_9002_a.zip", zip(&broken)),
        file("wucy_503_9003_notes.pdf", "%PDF"),
    ]);
    put(&dir, &[file("class.zip", download), file("grader.toml", LATE)]);
    dir.write("list.csv", "ID,Name\n501,Ann <i>Lée\n502,Bob Oh\n503,Cy Wu\n504,Dee\n");
    said(&dir, "class class.zip --list list.csv --html", 0);
    let page = |id: u32| read(&dir.path(&format!("class-grades/reports/{id}/student.html")));
    assert!(page(501).contains("<h1>Ann &lt;i&gt;Lée (501)</h1>"));
    assert!(page(501).contains("</span> 2.7 of 4 points; 1 of 2 tests passed"));
    assert!(page(502).contains("</span> 0 of 4 points; does not build"));
    assert!(page(502).contains("mismatched types") && page(502).contains("&lt;b&gt;"));
    let here = dir.path("").file_name().expect("a name").to_string_lossy().into_owned();
    for id in 501..=504 {
        let text = read(&dir.path(&format!("class-grades/reports/{id}/student.txt")));
        assert!(!text.contains(&here) && !page(id).contains(&here), "{text}");
    }
}

#[test]
fn a_download_that_would_give_everybody_nothing_is_refused() {
    let dir = dir_with_toolkit();
    put(
        &dir,
        &[
            file("class/ann/report.pdf", ""),
            file("one.zip", zip(&[package("", "good")])),
            file("cut.zip", &zip(&[package("ann/", "good")])[..99]),
            file("export/submission_metadata.yml", "submission_1:\n  :created_at: soon\n"),
            package("other/ann/", "good"),
            file("list.csv", "login\nbob\ncy\n"),
        ],
    );
    let all =
        ["class", "one.zip", "cut.zip", "export", "other --list list.csv", "other --export moodle"];
    let refusals = all.map(|words| said(&dir, &format!("class {words}"), 2)).concat();
    assert_data_eq!(refusals, str![[""]]);
}
