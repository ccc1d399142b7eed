//! Tests the HTML reports with an HTML parser. The tests that need a real browser are in
//! `browser/`.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;

use insta::assert_snapshot;
use proptest::prelude::*;
use reports::audit::Audit;
use reports::class::{Class, GraceDays, ListedHandIn, Status, Topic};
use reports::html::student::{self, Heading};
use reports::html::timelines::Timelines;
use reports::html::{self, Run};
use reports::model::{ComparedRun, Seed, TestReport};
use reports::{Report, Timeline};
use scraper::node::Element;
use scraper::{Html, Selector};

use crate::fixtures::{
    flaky_report, part2_suite, passed_run, style_report, unsafe_and_slow_report,
};
use crate::{audits, classes, fixtures, traces};

fn render(report: &Report) -> String {
    html::render(report, &Timelines::default())
}

/// Returns the text in the body of an HTML page, with one line for each text node. The content of
/// `<script>` elements is omitted.
fn visible_text(html: &str) -> String {
    let page = Html::parse_document(html);
    let body = page.select(&selector("body")).next().expect("a body");
    let mut lines = Vec::new();
    for node in body.descendants() {
        let parent =
            node.parent().and_then(|parent| parent.value().as_element().map(Element::name));
        if let (Some(text), false) = (node.value().as_text(), parent == Some("script")) {
            let line = text.split_whitespace().collect::<Vec<_>>().join(" ");
            lines.extend(Some(line).filter(|line| !line.is_empty()));
        }
    }
    lines.join("\n")
}

fn selector(css: &str) -> Selector {
    Selector::parse(css).expect("a selector")
}

/// Returns the name and the attribute names of each HTML element, in document order.
fn element_structure(html: &str) -> Vec<String> {
    let page = Html::parse_document(html);
    let everything = selector("*");
    // Backticks in any text create a `code` element without attributes, which is harmless.
    let elements = page.select(&everything).filter(|element| {
        element.value().name() != "code" || element.value().attrs().next().is_some()
    });
    let names = elements.map(|element| {
        let attributes: Vec<&str> = element.value().attrs().map(|(name, _)| name).collect();
        format!("{} {}", element.value().name(), attributes.join(" "))
    });
    names.collect()
}

#[test]
fn html_report_text_matches_the_snapshot() {
    assert_snapshot!(visible_text(&render(&unsafe_and_slow_report())));
}

#[test]
fn html_report_shows_the_failure_before_the_seed_and_the_notes() {
    let mut report = flaky_report();
    report.notes.push(crate::fixtures::raw_note("a note on the sandbox"));
    let text = visible_text(&render(&report));
    let (before, after) = text.split_once("index out of bounds").unwrap();
    for fact in [&*report.started.to_string(), "a note on the sandbox"] {
        assert!(!before.contains(fact) && after.contains(fact), "{fact} in {text}");
    }
}

#[test]
fn html_report_shows_text_between_backticks_as_escaped_code() {
    let mut report = flaky_report();
    let tests = report.suites.iter_mut().flat_map(|suite| &mut suite.tests);
    let failure = tests.flat_map(|test| &mut test.failures).next().unwrap();
    failure.message = "`Vec<u8>` is empty".to_owned();
    failure.details = vec!["`<b>` waits".to_owned(), "one ` stays".to_owned()];
    let page = render(&report);
    assert!(page.contains("<code>Vec&lt;u8&gt;</code> is empty"));
    assert!(page.contains("<code>&lt;b&gt;</code> waits\none ` stays"));
}

#[test]
fn html_report_shows_style_check_results() {
    assert_snapshot!(visible_text(&render(&style_report())));
}

/// Returns the values of the attribute `name` on all elements that match the selector `css`.
fn attribute_values(page: &str, css: &str, name: &str) -> Vec<String> {
    let page = Html::parse_document(page);
    page.select(&selector(css))
        .filter_map(|element| element.attr(name).map(str::to_owned))
        .collect()
}

#[test]
fn html_report_shows_failed_tests_first_and_starts_with_a_panic() {
    let page = render(&flaky_report());
    let failed = ["part2/reconcile-long-logs", "part2/consensus-without-quorum"];
    let tests = attribute_values(&page, "details.test", "data-test");
    assert_eq!(tests, [&failed[..], &["part2/consensus-no-failure"]].concat());
    assert_eq!(attribute_values(&page, "details.test[open]", "data-test"), failed);
    let links = attribute_values(&page, "nav a", "href");
    assert_eq!(links, failed.map(|id| format!("#{id}")));
    // The first failure of each test is expanded, and has one command.
    let first = "details.failure[open] > .inside > pre.led";
    assert_eq!(attribute_values(&page, "details.failure[open]", "data-kind"), ["panic", "killed"]);
    assert_eq!(attribute_values(&page, "details.failure[open] .again", "class").len(), 2);
    assert_eq!(attribute_values(&page, first, "tabindex").len(), 1, "one was killed");
}

#[test]
fn html_report_limits_the_number_of_expanded_and_linked_failures() {
    let mut report = flaky_report();
    let suite = &mut report.suites[0];
    let failing = suite.tests[1].clone();
    suite.tests =
        (0..40).map(|i| TestReport { id: format!("part2/{i}"), ..failing.clone() }).collect();
    let same_failure = render(&report);
    assert_eq!(attribute_values(&same_failure, "details.test[open]", "id"), ["part2/0"]);
    for test in &mut report.suites[0].tests {
        test.failures[0].location = Some(test.id.clone());
    }
    let page = render(&report);
    assert_eq!(attribute_values(&page, "details.test", "id").len(), 40);
    assert_eq!(attribute_values(&page, "details.test[open]", "id").len(), 10);
    assert_eq!(attribute_values(&page, "nav li a", "href").len(), 5);
    assert!(visible_text(&page).contains("35 more"));
}

#[test]
fn class_page_text_matches_the_snapshot() {
    let class = classes::sample_class();
    assert_snapshot!(visible_text(&html::class::render(&class, &classes::sample_survey(&class))));
}

#[test]
fn class_page_links_to_the_report_of_each_submission() {
    let mut class = classes::sample_class();
    class.submissions[0].reports = "reports/Ann & \"Bo\" #1".to_owned();
    let page = html::class::render(&class, &classes::sample_survey(&class));
    let links = attribute_values(&page, "#tests a", "href");
    let ann = "reports/Ann%20%26%20%22Bo%22%20%231/report.html#part2/consensus-without-quorum";
    assert!(links.iter().any(|link| link == ann), "{links:?}");
    let links = attribute_values(&page, "#remarkable a", "href");
    assert_eq!(links, ["bob/report.html", "dee%1B%5B31m/report.html"]);
    let everybody = attribute_values(&page, "#points a", "href");
    assert_eq!(everybody.len(), class.submissions.len());
    let everybody = attribute_values(&page, "#submissions a", "href");
    assert_eq!(everybody.len(), class.submissions.len());
}

#[test]
fn class_page_starts_with_grades_and_late_days() {
    let mut class = classes::sample_class();
    let note = "these uploaded files were combined with the course's starter code: lib.rs";
    for (row, remark) in class.submissions.iter_mut().zip(["", "submitted 2 days late; "]) {
        row.handed_in.notes = vec![note.to_owned()];
        row.reason = Some(format!("{remark}{note}"));
        row.hand_ins = vec![ListedHandIn::new("upload lib.rs", "it is the latest")];
    }
    let mut grace = GraceDays::default();
    (grace.used, grace.left) = (1, 4);
    (class.submissions[0].days_late, class.submissions[0].grace) = (Some(2), Some(grace));

    let page = html::class::render(&class, &classes::sample_survey(&class));
    assert_eq!(attribute_values(&page, "main > section", "id")[0], "submissions");
    let text = visible_text(&page);
    assert!(text.contains("points\ndays late\ngrace days used\ngrace days left\n"), "{text}");
    assert!(text.contains("ann (Ann, \"A.\")\n33\n2\n1\n4\n33\n"), "{text}");
    let (overview, uploads) = text.split_once("All uploads").unwrap();
    assert!(overview.contains("bob\nsubmitted 2 days late\n"));
    assert_eq!([overview, uploads].map(|part| part.matches(note).count()), [1, 0]);
}

#[test]
fn student_page_shows_the_graded_version_below_the_points() {
    let heading = Heading {
        id: "ann".to_owned(),
        name: None,
        points: "3 of 4 points".to_owned(),
        status: Status::Graded,
        reasons: Vec::new(),
    };
    let version = "Graded version: upload <b>.zip";
    let graded = student::graded(&heading, Some(version), &flaky_report(), &Timelines::default());
    for page in [&graded, &student::ungraded(&heading, Some(version), "error")] {
        let text = visible_text(page);
        let mut lines = text.lines().skip_while(|line| !line.starts_with("3 of 4 points"));
        assert_eq!(lines.nth(1), Some(version), "{text}");
    }
    assert_eq!(attribute_values(&graded, "header .facts", "class"), [""; 0]);
    assert_eq!(attribute_values(&graded, "main > :last-child .facts", "class").len(), 1);
}

fn render_class_page(folder: &Path, class: &Class) -> String {
    html::class::render_in(folder, class, &classes::sample_survey(class))
}

#[test]
fn review_question_links_only_to_existing_files_that_are_safe_to_open() {
    let folder = tempfile::tempdir().unwrap();
    let top = folder.path().canonicalize().unwrap();
    let mut class = classes::class_with_questions(&top, 2);
    let work = top.join("class/s0");
    for name in ["a.PY", "page.html", "page.txt.xhtml", "page"] {
        fs::write(work.join(name), "<script>alert(1)</script>").unwrap();
    }
    symlink("page.html", work.join("link.txt")).unwrap();
    let names = ["a.PY", "page.html", "page.txt.xhtml", "page", "link.txt", "old/gone.py"];
    let files = names.map(|name| work.join(name).to_str().unwrap().to_owned());
    class.submissions[0].questions[0].files = files.into();
    fs::rename(top.join("grades/s1/report.html"), top.join("grades/s1/report.txt")).unwrap();

    let page = render_class_page(&top.join("grades"), &class);
    let links = attribute_values(&page, ".files a", "href");
    assert_eq!(links[0], "./../class/s0/a.PY");
    assert_eq!(links[1..], ["./../class/s0/"; 4]);
    assert!(visible_text(&page).contains("· old/gone.py"));
    assert_eq!(attribute_values(&page, ".choice a", "href").len(), 2, "one report is gone");
    assert_eq!(attribute_values(&page, "[data-id=q1] a", "href"), ["s1/report.txt"]);

    // If the page's folder is reached through a symlink, a browser resolves `..` to a different
    // folder. Links that leave the folder must then be absolute.
    symlink(top.join("grades"), work.join("grades")).unwrap();
    let page = render_class_page(&work.join("grades"), &class);
    assert_eq!(
        attribute_values(&page, ".files a", "href")[0],
        format!("file://{}/a.PY", work.display()).replace(' ', "%20")
    );
    assert!(
        attribute_values(&page, ".choice a", "href")[1].starts_with("./submissions/it%27s%20%231")
    );
}

#[test]
fn review_form_has_a_student_id_field_only_for_questions_that_need_an_id() {
    let folder = tempfile::tempdir().unwrap();
    let mut class = classes::class_with_questions(folder.path(), 4);
    let which = classes::question("which", Topic::Student, &["other", "accept"]);
    class.submissions[0].questions.push(which);
    class.submissions[3].provisional = Some(Status::NoSubmission);
    let page = render_class_page(folder.path(), &class);
    assert_eq!(attribute_values(&page, ".students", "name"), ["q1-students"]);
    assert_eq!(attribute_values(&page, "#students option", "value"), ["s3", "s0", "s1", "s2"]);
    class.list = None;
    assert_eq!(
        attribute_values(&render_class_page(folder.path(), &class), ".students", "name"),
        [""; 0]
    );
}

#[test]
fn class_statistics_include_submissions_under_review() {
    let plain = classes::sample_class();
    let mut held = plain.clone();
    let question = classes::question("q", Topic::Late, &["accept"]);
    for row in &mut held.submissions {
        *row = row.clone().with_questions(vec![question.clone()]);
    }
    let [before, after] =
        [&plain, &held].map(|class| html::class::render(class, &classes::sample_survey(class)));
    for list in ["points", "tests", "failures", "flaky", "remarkable", "submissions"] {
        let links = |page| attribute_values(page, &format!("#{list} a"), "href");
        assert!(!links(&before).is_empty() && links(&before) == links(&after), "{list}");
    }
    let statuses = "2 graded, 1 does not build, 1 no submission";
    assert!(visible_text(&after).contains(&format!("under review\n{statuses}")));
    assert!(visible_text(&after).contains("bob\nreview, does not build"));
    let options = reports::terminal::Options { width: 80, color: false };
    let closing = format!("under review: {statuses} scores 0/8.25/33");
    let unwrapped = reports::class::to_text(&held, options).replace('\n', " ");
    assert!(unwrapped.contains(&closing), "{unwrapped}");
}

#[test]
fn html_report_shows_each_failure_of_a_flaky_test_once() {
    let words = visible_text(&render(&flaky_report()));
    let many = |text: &str| words.matches(text).count();
    assert_eq!(many("index out of bounds: the len is 5 but the index is 6"), 1);
    assert_eq!(many("50 of 50 runs passed, 1 warning"), 1);
    let note = "1 test produced warnings. A warning fails a test only if warnings are denied.";
    assert_eq!(many(note), 1);
    assert_eq!(many("10 lab threads were still running at the end"), 0);
    assert_eq!(many("0 lab threads were still running at the end (in 10 runs)"), 1);
}

#[test]
fn html_report_of_80_000_runs_is_smaller_than_5_mib() {
    let mut report = {
        let runs = (0..1000).map(|iteration| passed_run(0, iteration));
        fixtures::build_report(vec![part2_suite(1)], 1000, runs, false)
    };
    let suite = &mut report.suites[0];
    let test = suite.tests[0].clone();
    suite.tests = vec![test; 80];
    let bytes = render(&report).len();
    assert!(bytes < 5 << 20, "{bytes} bytes");
}

#[test]
fn html_report_embeds_each_timeline_or_explains_the_read_error() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("run.timeline");
    std::fs::write(&file, Timeline::from_trace(&traces::sample_trace(3)).to_bytes()).unwrap();
    let mut report = flaky_report();
    let tests = report.suites.iter_mut().flat_map(|suite| &mut suite.tests);
    let mut failures = tests.flat_map(|test| &mut test.failures);
    let first = failures.next().unwrap();
    first.timeline = Some(file.to_string_lossy().into_owned());
    first.other_run = Some(ComparedRun { seed: Seed(5), timeline: first.timeline.clone() });
    let gone = folder.path().join("gone").to_string_lossy().into_owned();
    failures.next().unwrap().timeline = Some(gone.clone());
    drop(failures);
    let passed = file.to_string_lossy().into_owned();
    report.suites[0].tests[2].passed_run =
        Some(ComparedRun { seed: Seed(7), timeline: Some(passed) });
    let page = html::render(&report, &Timelines::read(&report));
    assert_eq!(page.matches("data-payload=").count(), 3);
    let notice = format!("The timeline is not shown: the timeline <code>{gone}</code> cannot be");
    assert!(page.replace("&#x2f;", "/").contains(&notice));
}

#[test]
fn html_pages_have_a_strict_content_security_policy() {
    let class = classes::sample_class();
    let class = html::class::render(&class, &classes::sample_survey(&class));
    for page in [render(&flaky_report()), html::audit::render(&audits::large_audit()), class] {
        let parsed = Html::parse_document(&page);
        let meta = selector("meta[http-equiv='Content-Security-Policy']");
        let policy = parsed.select(&meta).next().unwrap().attr("content").unwrap();
        assert!(policy.starts_with("default-src 'none'; style-src 'sha256-"), "{policy}");
        assert!(!policy.contains("unsafe"), "{policy}");
        let ignored = parsed.select(&selector("[style]")).count();
        assert_eq!(ignored, 0, "a style without a hash is ignored");
    }
}

#[test]
fn audit_page_text_matches_the_snapshot() {
    assert_snapshot!(visible_text(&html::audit::render(&audits::large_audit())));
}

#[test]
fn every_internal_link_on_the_audit_page_has_exactly_one_target() {
    let page = Html::parse_document(&html::audit::render(&audits::large_audit()));
    let everything = selector("[id]");
    let ids: Vec<&str> =
        page.select(&everything).filter_map(|element| element.attr("id")).collect();
    let count_id = |id: &str| ids.iter().filter(|candidate| **candidate == id).count();
    let rows = selector("tr[data-item]");
    let rows: Vec<&str> = page.select(&rows).filter_map(|row| row.attr("data-item")).collect();
    assert_eq!(rows.len(), audits::large_audit().bugs.len());
    let links = selector("a[href^='#']");
    let links: Vec<String> = page
        .select(&links)
        .filter_map(|link| Some(link.attr("href")?.strip_prefix('#')?.replace("%2F", "/")))
        .collect();
    for id in rows.into_iter().chain(links.iter().map(String::as_str)) {
        assert_eq!(count_id(id), 1, "{id}");
    }
}

/// Returns an audit with `text` in all of its untrusted fields.
fn audit_with_untrusted_text(text: &str) -> Audit {
    let mut audit = audits::large_audit();
    for bug in &mut audit.bugs {
        let about = &mut bug.about;
        for field in [&mut about.title, &mut about.breaks, &mut about.origin, &mut about.name] {
            text.clone_into(field);
        }
        about.note = Some(text.to_owned());
        bug.reason = Some(text.to_owned());
        if let Some(explored) = &mut bug.explored {
            explored.message = Some(text.to_owned());
        }
        for test in &mut bug.by_test {
            test.message = Some(text.to_owned());
        }
    }
    for variant in &mut audit.variants {
        let about = &mut variant.about;
        for field in [&mut about.title, &mut about.differs, &mut about.name] {
            text.clone_into(field);
        }
        about.note = Some(text.to_owned());
        variant.reason = Some(text.to_owned());
        for skipped in &mut about.skipped {
            text.clone_into(&mut skipped.what);
            text.clone_into(&mut skipped.why);
        }
        for alarm in &mut variant.alarms {
            text.clone_into(&mut alarm.test);
            text.clone_into(&mut alarm.message);
        }
    }
    audit
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(testkit::campaign::sample_or_full(16, 32)))]

    #[test]
    fn untrusted_text_cannot_inject_html_into_the_report(
        text in "[<>&\"'/`{}%#=a-z \\x00-\\x1f]{1,60}|\\PC{1,40}",
    ) {
        let with = |text: &str| {
            let mut report = flaky_report();
            report.submission.name = text.to_owned();
            report.notes.push(crate::fixtures::raw_note(text));
            for test in report.suites.iter_mut().flat_map(|suite| &mut suite.tests) {
                text.clone_into(&mut test.id);
                text.clone_into(&mut test.description);
                for failure in &mut test.failures {
                    text.clone_into(&mut failure.message);
                    text.clone_into(&mut failure.replay);
                    failure.details = vec![text.to_owned()];
                    failure.location = Some(text.to_owned());
                }
            }
            element_structure(&render(&report))
        };
        prop_assert_eq!(with(&text), with("harmless"));
    }

    #[test]
    fn untrusted_text_cannot_inject_html_into_the_timeline_page(
        text in "[<>&\"'/`{}%#=a-z]{1,60}",
    ) {
        let page = |text: &str| {
            let story = &[text.to_owned()];
            let run = Run { title: text, outcome: text, passed: false, replay: text, story };
            element_structure(&html::run(&run, &Timeline::from_trace(&traces::sample_trace(3))))
        };
        prop_assert_eq!(page(&text), page("harmless"));
    }

    #[test]
    fn untrusted_text_cannot_inject_html_into_the_class_page(
        text in "[<>&\"'/`{}%#=a-z \\x00-\\x1f]{1,60}|\\PC{1,40}",
    ) {
        let page = |text: &str| {
            let mut class = classes::sample_class();
            for row in &mut class.submissions {
                for field in [&mut row.id, &mut row.reports] {
                    text.clone_into(field);
                }
                row.name = Some(text.to_owned());
                row.reason = Some(text.to_owned());
                row.questions = vec![classes::question(text, Topic::Upload, &[text])];
                row.questions[0].files = vec![text.to_owned()];
            }
            let mut survey = classes::sample_survey(&class);
            for common in survey.tests.iter_mut().chain(&mut survey.failures) {
                text.clone_into(&mut common.what);
                text.clone_into(&mut common.note);
            }
            element_structure(&html::class::render(&class, &survey))
        };
        prop_assert_eq!(page(&text), page("harmless"));
    }

    #[test]
    #[ignore = "slow"]
    fn untrusted_text_cannot_inject_html_into_the_audit_page(
        text in "[<>&\"'/`{}%#=a-z \\x00-\\x1f]{1,60}|\\PC{1,40}",
    ) {
        let page = |text: &str| {
            element_structure(&html::audit::render(&audit_with_untrusted_text(text)))
        };
        prop_assert_eq!(page(&text), page("harmless"));
    }
}
