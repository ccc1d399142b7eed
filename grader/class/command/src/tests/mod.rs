//! Quick tests of `grader class` with real files. Only the test runs are faked.

mod canvas_course;
mod canvas_files;
mod copies;
mod deadlines;
mod grace;
mod hand_graded;
mod moodle_course;
mod moodle_export;
mod other_folders;
mod rows;
mod rulings;
mod slips;
mod teams;
mod test_class;
pub(crate) mod test_folder;
mod uploads;
