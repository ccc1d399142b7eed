//! Tests the page of an audit.

use browser::Appearance;
use browser::tools::BrowserTools;
use reports::html;

use crate::audits;
use crate::open_page::{HOSTILE_TEXT, open_html};

pub(crate) const TESTS: &[browser::trial::Test] = &[
    ("audit::an_audit_in_every_look", an_audit_in_every_look),
    ("audit::an_audit_is_filtered_and_linked", an_audit_is_filtered_and_linked),
    ("audit::nothing_hostile_runs_in_an_audit", nothing_hostile_runs_in_an_audit),
];

fn an_audit_in_every_look(tools: &BrowserTools) {
    let html = html::audit::render(&audits::large_audit());
    for (appearance, name) in [
        (Appearance::LAPTOP, "audit"),
        (Appearance::LAPTOP.dark(), "audit-dark"),
        (Appearance::PHONE, "audit-phone"),
        (Appearance::PHONE.dark(), "audit-phone-dark"),
    ] {
        let page = open_html(tools, &html, appearance);
        let headline = "✗ 2 of 7 bugs caught, 1 of 3 correct variants passed";
        assert_eq!(page.text(".headline"), headline);
        page.assert_no_problems(name);
        page.click("#expand");
        page.eval(
            "document.getElementById('bug-raft/elsewhere').scrollIntoView({behavior: 'instant'})",
        );
        page.assert_no_problems(&format!("{name}-open"));
    }
}

fn an_audit_is_filtered_and_linked(tools: &BrowserTools) {
    let page = open_html(tools, &html::audit::render(&audits::large_audit()), Appearance::LAPTOP);
    let rows = ".matrix tbody tr";
    let entries = "details.entry";
    assert_eq!((page.count(rows), page.count(entries)), (7, 10));
    // Clicking the link in a row of the matrix expands the entry of that bug.
    assert_eq!(page.count(".bug .description"), 0, "too much is not as it should be");
    page.click(".matrix a[href$='seldom']");
    page.until("the bug is open", |page| page.count(".bug .description") == 1);
    assert!(page.text("details.bug[open]").contains("caught too seldom"));
    page.allow_clipboard();
    page.click("details.bug[open] .copy");
    page.until("the command is copied", |page| {
        page.clipboard().starts_with("grader audit --only '^raft/seldom$' --count 50 ")
    });
    // Each cell of the matrix has a text for screen readers.
    let spoken_text =
        page.eval("return document.querySelector('.matrix .cell .sr-only').textContent");
    assert_eq!(
        spoken_text,
        "part2 detected the bug in 50 of 50 iterations, 100 % (this suite should detect the \
         bug)"
    );
    // The filter applies to both the rows of the matrix and the detailed entries.
    page.click("#show option[value='bad']");
    assert_eq!((page.count(rows), page.count(entries)), (4, 6));
    page.type_into("#filter", "ELSEWHERE");
    assert_eq!((page.count(rows), page.count(entries)), (1, 1));
    assert_eq!(page.text("#shown"), "1 of 10 shown");
    assert_eq!(page.count("[data-lab]"), 1, "labs without entries are hidden");
    page.assert_no_problems("audit-filtered");
    page.reload();
    assert_eq!(page.count(entries), 1, "the filter applies after a reload");
    page.eval("location.hash = document.querySelector('.variant').id");
    page.until("the link has removed the filter", |page| page.count(entries) == 10);
    let counts = page.count(".counts button");
    for position in 1..=counts {
        let count = format!(".counts li:nth-child({position}) button");
        page.click(&count);
        let text = page.text(&count);
        assert_eq!(text.split(' ').nth(1), Some(&*page.count(entries).to_string()), "{text}");
    }
}

fn nothing_hostile_runs_in_an_audit(tools: &BrowserTools) {
    let mut audit = audits::large_audit();
    for bug in &mut audit.bugs {
        bug.about.name.push_str(HOSTILE_TEXT);
        let about = &mut bug.about;
        for field in [&mut about.title, &mut about.breaks, &mut about.origin] {
            HOSTILE_TEXT.clone_into(field);
        }
        bug.reason = Some(HOSTILE_TEXT.to_owned());
        for test in &mut bug.by_test {
            test.message = Some(HOSTILE_TEXT.repeat(20_000));
        }
    }
    for alarm in audit.variants.iter_mut().flat_map(|variant| &mut variant.alarms) {
        HOSTILE_TEXT.clone_into(&mut alarm.message);
    }
    let page = open_html(tools, &html::audit::render(&audit), Appearance::PHONE);
    page.click("#expand");
    assert!(page.title().starts_with("raft, bank, weather: "), "{}", page.title());
    assert_eq!(page.count("img"), 0);
    assert_eq!(page.count("a[href^='javascript']"), 0);
    page.assert_no_problems("audit-hostile");
}
