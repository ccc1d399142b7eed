//! Tests exports for student IDs that are not numbers.

use std::fs;

use reports::class::{self, List, Row};
use reports::score::Score;

use super::*;
use crate::files::reports_of;
use crate::platforms;

/// Returns a class in which each of the students `ids` has full points. Both Canvas and Moodle
/// recognize its student list.
fn class_with_ids(ids: &[&str]) -> Class {
    let to_cells = |line: &str| line.split(',').map(str::to_owned).collect();
    let line = |id: &&str| Line {
        id: (*id).to_owned(),
        cells: to_cells(&format!("Name,{id},A,,{id},,10,")),
    };
    let list = List {
        headings: to_cells(
            "Student,ID,Section,Lab (1),Identifier,Grade,Maximum grade,Feedback comments",
        ),
        points_possible: to_cells(",,,10,,,,"),
        lines: ids.iter().map(line).collect(),
    };
    let row = |id: &&str| Row { score: Score { points: 10.0, of: 10.0 }, ..Row::new(id) };
    Class {
        schema: class::SCHEMA.to_owned(),
        tool: reports::Tool { name: String::new(), version: String::new(), commit: None },
        seed: reports::Seed(1),
        clock: protocol::Clock::Sim,
        count: 1,
        flaky: reports::score::Flaky::default(),
        time_zone: None,
        maximum: None,
        assignment: None,
        list: Some(list),
        waiting: 0,
        unmatched: 0,
        submissions: ids.iter().map(row).collect(),
    }
}

#[test]
fn canvas_and_moodle_exports_reject_a_student_id_that_is_not_a_number() {
    for platform in [class::Platform::Canvas, class::Platform::Moodle] {
        let importer = platforms::importer(platform);
        assert_eq!(importer.export(&class_with_ids(&["7", "8"])).expect("an export").grades, 2);
        let error = importer.export(&class_with_ids(&["7", "ann"])).expect_err("an invalid ID");
        let expected = format!("`ann` in the student list is not a valid {platform} ID");
        assert!(error.to_string().contains(&expected), "{error}");
    }
}

#[test]
fn platform_with_text_ids_exports_every_grade_and_names_each_student_without_feedback() {
    let importer = Box::leak(Box::new(Importer {
        parse_id: |text| Some(PlatformId::new(text.to_owned())),
        ..*platforms::importer(class::Platform::Moodle)
    }));
    let class = class_with_ids(&["7", "ann", "bob"]);
    let out = tempfile::tempdir().expect("a folder");
    for id in ["7", "ann"] {
        let folder = out.path().join(reports_of(id));
        fs::create_dir_all(&folder).expect("created");
        fs::write(folder.join("student.txt"), "passed").expect("written");
    }
    let mut export = importer.export(&class).expect("an export");
    let feedback = export.add_feedback(&class, out.path());
    assert_eq!(export.text.matches("Grade: 10 of 10.").count(), 3, "{}", export.text);
    assert_eq!(feedback.readers, 2);
    let left_out = Vec::from_iter(feedback.left_out);
    assert!(
        matches!(&left_out[..], [(reason, ids)] if reason.contains("missing") && ids == &["bob"]),
        "{left_out:?}"
    );
}
