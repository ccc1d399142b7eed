//! The question about which deadline applies if the course and the platform disagree.

use class_ledger::decide::Decision;
use class_ledger::grade::Grade;
use class_ledger::hand_in::Source;
use class_ledger::policy::{Student, SubmissionStatus};
use jiff::{SignedDuration, ZonedDateTime};
use reports::class::{HandedIn, Question};
use testkit::class::Dice;

use crate::class::{Class, at, hand_in, zoned};
use crate::describe;

const HOUR: i64 = 60;
const DAY: i64 = 24 * HOUR;

/// Returns the time `minutes` after the deadline of the course.
fn after(minutes: i64) -> ZonedDateTime {
    zoned(0).saturating_add(SignedDuration::from_mins(minutes))
}

/// Records an upload of `id` at the minute `time`, with the status that Moodle shows if the
/// student's deadline there is the minute `due`.
fn moodle_upload<'a>(class: &'a mut Class, id: &str, time: i64, due: i64) -> &'a mut Student {
    class
        .ledger
        .record(id, hand_in(Source::default(), &format!("{id}{time}"), HandedIn::default()));
    if class.students.iter().all(|student| student.id != id) {
        class.group(id, &[id]);
    }
    let delay = time - due;
    let (least, most) =
        if delay < DAY { (delay, delay) } else { (delay / HOUR * HOUR, delay / HOUR * HOUR + 59) };
    let late_by = (SignedDuration::from_mins(least), SignedDuration::from_mins(most));
    let student = class.students.iter_mut().find(|student| student.id == id).expect("a student");
    student.listing.submitted = Some(after(time));
    student.listing.status = Some(SubmissionStatus {
        platform: "Moodle",
        is_submitted: true,
        is_late: delay > 0,
        late_by: (delay > 0).then_some(late_by),
        ..SubmissionStatus::default()
    });
    student
}

fn is_about_deadline(question: &Question) -> bool {
    question.answers.iter().any(|answer| answer.shown_choice() == "platform-deadline")
}

fn describe_all(class: &mut Class) -> String {
    class.grade().grades.iter().map(describe).collect::<Vec<_>>().join("; ")
}

/// Stores `accept` under `old_id`. Then moves the answer to the doubts that have this former ID, as
/// `grader class` does.
fn store_old_answer(class: &mut Class, old_id: &str) {
    class.ledger.answers.insert(old_id.to_owned(), "accept".to_owned());
    migrate_answers(class);
}

fn migrate_answers(class: &mut Class) {
    for doubt in class.grade().grades.iter().flat_map(|grade| &grade.doubts) {
        let answers = &mut class.ledger.answers;
        if let Some(choice) = doubt.former_ids.iter().find_map(|id| answers.remove(id)) {
            answers.insert(doubt.id.clone(), choice);
        }
    }
}

/// One line of a random worksheet. Times are minutes after the deadline of the course.
#[derive(Debug)]
struct Line {
    uploaded: i64,
    /// The length of an exception such as `+2 days`.
    extra_minutes: Option<i64>,
    /// The end of an extension that was granted on Moodle.
    extended_until: Option<i64>,
    has_partner: bool,
}

#[derive(Debug)]
struct Worksheet {
    platform_due: i64,
    has_due_column: bool,
    grace_days: u64,
    lines: Vec<Line>,
}

impl Worksheet {
    /// Deadlines are multiples of five minutes, and no upload is within a minute of such a time.
    /// Moodle's "1 day late" would not show on which side of the day's end such an upload is.
    fn draw(seed: u64) -> Self {
        let mut dice = Dice::new(seed);
        let step = dice.one_of(&[5, HOUR, DAY]);
        let platform_due = (draw_minute(&mut dice, 4 * DAY) - 2 * DAY) / step * step;
        let lines = (0..=dice.below(5)).map(|_| {
            let extension = dice.below(6);
            Line {
                uploaded: draw_minute(&mut dice, 8 * DAY) - 3 * DAY + dice.one_of(&[2, 3]),
                extra_minutes: (extension == 0).then(|| dice.one_of(&[2 * DAY, 36 * HOUR])),
                extended_until: (extension == 1)
                    .then(|| platform_due + 5 + draw_minute(&mut dice, 3 * DAY)),
                has_partner: extension != 1 && dice.one_in(4),
            }
        });
        let lines = lines.collect();
        Self {
            platform_due,
            has_due_column: dice.one_in(3),
            grace_days: dice.one_of(&[0, 2]),
            lines,
        }
    }

    /// Returns the class with this worksheet, for a course whose deadline is the minute `due`.
    fn class(&self, due: i64) -> Class {
        let mut class = Class::new();
        class.students.clear();
        class.policy.late.as_mut().expect("a deadline").due = after(due);
        class.policy.grace_days = Some(self.grace_days);
        for (index, line) in self.lines.iter().enumerate() {
            let id = format!("s{index}");
            let own_due = line.extended_until.unwrap_or(self.platform_due);
            let student = moodle_upload(&mut class, &id, line.uploaded, own_due);
            let has_extension = line.extended_until.is_some();
            student.listing.status.as_mut().expect("a status").has_extension = has_extension;
            student.listing.due = (has_extension || self.has_due_column).then(|| after(own_due));
            student.exception.due = line.extra_minutes.map(|minutes| after(due + minutes));
            student.exception.is_due_relative = true;
            if line.has_partner {
                class.group(&id, &[&id, &format!("partner{index}")]);
            }
        }
        class
    }

    /// Returns the outcomes with the deadline `due`, without any sign of Moodle's deadline.
    fn outcomes_with_deadline(&self, due: i64) -> Vec<(Option<f64>, u64)> {
        let mut class = self.class(due);
        class.each_student(|student| {
            let has_extension =
                student.listing.status.take().is_some_and(|status| status.has_extension);
            student.listing.due.take_if(|own| !has_extension || *own < after(due));
        });
        outcomes(&class.grade())
    }
}

/// Returns a multiple of five below `bound`.
fn draw_minute(dice: &mut Dice, bound: i64) -> i64 {
    let steps = dice.below(usize::try_from(bound / 5).expect("positive"));
    i64::try_from(steps).expect("small") * 5
}

/// Returns the points and the grace days of each row.
fn outcomes(decision: &Decision) -> Vec<(Option<f64>, u64)> {
    let outcome = |grade: &Grade| (grade.points, grade.adjustment.cost.grace_days);
    decision.grades.iter().map(outcome).collect()
}

#[test]
fn one_question_holds_exactly_the_rows_that_depend_on_the_deadline_in_random_classes() {
    for seed in testkit::class::seeds(200) {
        let sheet = Worksheet::draw(seed);
        let by_course = sheet.outcomes_with_deadline(0);
        let by_platform = sheet.outcomes_with_deadline(sheet.platform_due);
        let mut ids = Vec::new();
        for (index, grade) in sheet.class(0).grade().grades.iter().enumerate() {
            let question = grade.questions.iter().find(|question| is_about_deadline(question));
            let depends = by_course[index] != by_platform[index];
            assert_eq!(question.is_some(), depends, "seed {seed}, row {index}: {sheet:#?}");
            ids.extend(question.map(|question| question.id.clone()));
        }
        ids.dedup();
        assert!(ids.len() <= 1, "seed {seed}: {ids:?}");
        for (name, expected) in [("course-deadline", by_course), ("platform-deadline", by_platform)]
        {
            let mut class = sheet.class(0);
            class.ledger.answers.extend(ids.iter().map(|id| (id.clone(), name.to_owned())));
            let decision = class.grade();
            assert_eq!(outcomes(&decision), expected, "seed {seed}, {name}: {sheet:#?}");
            let mut questions = decision.grades.iter().flat_map(|grade| &grade.questions);
            assert!(!questions.any(is_about_deadline), "seed {seed}, {name}");
        }
    }
}

#[test]
fn deadlines_that_differ_by_one_minute_raise_no_question() {
    for platform_due in [-1, 1] {
        let mut class = Class::new();
        moodle_upload(&mut class, "ann", 0, platform_due);
        moodle_upload(&mut class, "bob", 1, platform_due);
        assert_eq!(describe_all(&mut class), "ann0 1; bob1 0.9");
    }
}

#[test]
fn deadline_question_names_the_platforms_deadline_as_far_as_it_is_known() {
    for (time, expected) in [
        (DAY, "the deadline is 2026-03-02 12:00 UTC or later."),
        (2 * DAY + 5, "the deadline is 2026-03-03 12:00 UTC."),
        (3 * DAY + 5, "the deadline is between 2026-03-03 11:06 UTC and 2026-03-03 12:05 UTC."),
    ] {
        let mut class = Class::new();
        moodle_upload(&mut class, "ann", time, 2 * DAY);
        let text = &class.grade().grades[0].questions[0].text;
        assert!(text.starts_with("Your deadline is 2026-03-01 12:00 UTC,"), "{text}");
        assert!(text.contains(expected), "{text}");
    }
}

#[test]
fn answer_about_the_deadline_outlasts_new_uploads_but_not_a_moved_deadline() {
    let mut class = Class::new();
    class.students.truncate(1);
    moodle_upload(&mut class, "ann", HOUR, DAY);
    class.answer("platform-deadline");
    for (time, due, expected) in [
        (2 * DAY + 90, DAY, "ann2970 0.8"),
        (2 * DAY + 100, DAY, "ann2980 0.8"),
        (2 * DAY + 110, 2 * DAY, "ann2990 0.7, asks platform-deadline/accept"),
    ] {
        class.next_download();
        moodle_upload(&mut class, "ann", time, due);
        migrate_answers(&mut class);
        assert_eq!(describe_all(&mut class), expected);
    }
}

#[test]
fn contradictory_statuses_hold_only_the_student_whose_status_disagrees() {
    let mut class = Class::new();
    moodle_upload(&mut class, "ann", -DAY, -DAY - 5);
    moodle_upload(&mut class, "bob", 2 * HOUR, 0);
    assert_eq!(describe_all(&mut class), "ann-1440 1, asks platform-deadline/accept; bob120 0.9");
    class.answer("platform-deadline");
    assert_eq!(describe_all(&mut class), "ann-1440 0.9; bob120 0.9");
}

#[test]
fn exception_that_contradicts_an_extension_on_the_platform_offers_both_deadlines() {
    for (name, expected) in [("course-deadline", "a 0.8"), ("platform-deadline", "a 1")] {
        let mut class = Class::new();
        class.students.truncate(1);
        class.upload("a", at(50));
        class.students[0].exception.due = Some(zoned(24));
        class.students[0].listing.due = Some(zoned(72));
        class.answer(name);
        assert_eq!(describe_all(&mut class), expected);
    }
}

#[test]
fn explanation_uses_the_deadline_that_the_instructor_chose() {
    let mut class = Class::new();
    moodle_upload(&mut class, "ann", 2 * DAY + 5, 2 * DAY);
    class.answer("platform-deadline");
    let decision = class.grade();
    let hand_ins = decision.explain(&class.ledger, &class.policy, &decision.grades[0]);
    assert_eq!(hand_ins[0].days_late, Some(1));
}

/// The IDs are those that releases before 2.0 gave to their three questions about deadlines.
#[test]
fn answers_to_the_former_questions_about_deadlines_keep_their_effect() {
    type SetUp = fn(&mut Class);
    let late_but_unmarked: SetUp = |class| {
        class.listed_upload("a", 30);
        class.set_status(|status| status.is_submitted = true);
    };
    let marked_but_on_time: SetUp = |class| {
        class.listed_upload("a", -1);
        class.set_status(|status| status.is_late = true);
    };
    let exception_and_list: SetUp = |class| {
        class.upload("a", at(-1));
        class.students[0].exception.due = Some(zoned(-5));
        class.students[0].listing.due = Some(zoned(5));
        store_old_answer(class, "88ce2f83");
    };
    let exception_and_due_column: SetUp = |class| {
        class.upload("a", at(-1));
        class.students[0].exception.due = Some(zoned(-5));
        class.set_status(|status| status.is_submitted = true);
        class.each_student(|student| student.listing.due = Some(zoned(5)));
        store_old_answer(class, "88ce2f83");
    };
    let earlier_in_list: SetUp = |class| {
        class.upload("a", at(-1));
        class.students[0].listing.due = Some(zoned(-5));
    };
    let earlier_in_due_column: SetUp = |class| {
        class.upload("a", at(-1));
        class.set_status(|status| status.is_late = true);
        class.each_student(|student| student.listing.due = Some(zoned(-5)));
    };
    for (set_up, old_ids, expected) in [
        (late_but_unmarked, ["8623eec7", "0f187648", "5964dc79"], "a 0.8"),
        (marked_but_on_time, ["5387fa8a", "2f668ff9", "33a6a797"], "a 1"),
        (exception_and_list, ["36c54661", "27496b77", "814e6495"], "a 0.9"),
        (exception_and_due_column, ["36c54661", "27496b77", "814e6495"], "a 0.9"),
        (earlier_in_list, ["88ce2f83", "562f4500", "8384c2db"], "a 0.9"),
        (earlier_in_due_column, ["88ce2f83", "562f4500", "8384c2db"], "a 0.9"),
    ] {
        for old_id in old_ids {
            let mut class = Class::new();
            set_up(&mut class);
            assert_ne!(describe(&class.grade().grades[0]), expected, "{old_id}");
            store_old_answer(&mut class, old_id);
            assert_eq!(describe(&class.grade().grades[0]), expected, "{old_id}");
        }
    }
}

#[test]
fn extension_that_was_granted_in_both_places_raises_no_second_question() {
    let mut class = Class::new();
    let ann = moodle_upload(&mut class, "ann", 2 * DAY + HOUR, 3 * DAY);
    ann.listing.due = Some(after(3 * DAY));
    ann.exception.due = Some(after(2 * DAY));
    ann.exception.is_due_relative = true;
    moodle_upload(&mut class, "bob", DAY + HOUR, DAY);
    class.answer("platform-deadline");
    assert_eq!(describe_all(&mut class), "ann2940 1; bob1500 0.9");
}

#[test]
fn upload_that_the_list_dates_after_the_download_is_held() {
    let mut class = Class::new();
    moodle_upload(&mut class, "ann", -5 * HOUR, 0);
    moodle_upload(&mut class, "bob", -HOUR, 0);
    class.policy.downloaded = Some(after(-2 * HOUR).timestamp());
    assert_eq!(describe_all(&mut class), "ann-300 1; bob-60 1, asks accept");
}
