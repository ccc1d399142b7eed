//! Tests the page of a class.

use std::fs;
use std::process::Command;

use browser::tools::BrowserTools;
use browser::{Appearance, keys};
use reports::html;

use crate::classes;
use crate::open_page::{HOSTILE_TEXT, OpenPage, open_html};

pub(crate) const TESTS: &[browser::trial::Test] = &[
    ("class::a_class_in_every_look", a_class_in_every_look),
    ("class::questions_in_every_look", questions_in_every_look),
    ("class::questions_are_answered_with_keys_alone", questions_are_answered_with_keys_alone),
    ("class::questions_lead_to_their_files_and_back", questions_lead_to_their_files_and_back),
    (
        "class::click_on_a_count_filters_the_table_of_grades",
        click_on_a_count_filters_the_table_of_grades,
    ),
];

fn a_class_in_every_look(tools: &BrowserTools) {
    let mut class = classes::sample_class();
    class.submissions[2].name = Some(HOSTILE_TEXT.to_owned());
    let html = html::class::render(&class, &classes::sample_survey(&class));
    for (appearance, name) in [
        (Appearance::LAPTOP, "class"),
        (Appearance::LAPTOP.dark(), "class-dark"),
        (Appearance::PHONE, "class-phone"),
        (Appearance::PHONE.dark(), "class-phone-dark"),
    ] {
        let page = open_html(tools, &html, appearance);
        assert_eq!(page.count("#tests a"), 0, "closed");
        page.click("#tests summary");
        assert!(page.text("#tests .common[open] a").starts_with("=cmd()"));
        page.eval("document.querySelectorAll('details').forEach(of => { of.open = true })");
        assert_eq!(page.count("img"), 0);
        page.assert_no_problems(name);
    }
}

/// Opens the page of a class that has `count` questions for the instructor. The files that the
/// questions refer to are created next to the page.
fn open_questions(tools: &BrowserTools, count: usize) -> OpenPage {
    let folder = tempfile::tempdir().expect("a folder");
    let (class, grades) =
        (classes::class_with_questions(folder.path(), count), folder.path().join("grades"));
    let file = grades.join("index.html");
    let html = html::class::render_in(&grades, &class, &classes::sample_survey(&class));
    fs::write(&file, html).expect("a page");
    OpenPage::new(tools, folder, &file, Appearance::LAPTOP)
}

/// Runs `command`, which comes from [`classes::question`], in a shell. Returns the values of its
/// `--answer` arguments as the shell parsed them.
fn parse_answers(command: &str) -> Vec<String> {
    let printed = Command::new("sh").args(["-c", command]).output().expect("a shell").stdout;
    let printed = String::from_utf8(printed).expect("a text");
    printed.split_terminator("--answer\n").skip(1).map(|word| word.trim_end().to_owned()).collect()
}

fn questions_in_every_look(tools: &BrowserTools) {
    let page = open_questions(tools, 1);
    assert!(page.text("#open").starts_with("1 of 1 question not answered"));
    assert_eq!((page.count("#review :checked"), page.count(".replay")), (0, 0));
    page.assert_no_problems("question");
    page.reload_without_scripts();
    assert_eq!((page.count("#review .replay"), page.count("#review :is(input, button)")), (2, 0));
    assert_eq!(
        parse_answers(&page.text("#review .replay")),
        [format!("q0={}", classes::SPECIAL_NAME)]
    );
    drop(page);

    let page = open_questions(tools, 20);
    page.click("[data-id=q0] label");
    page.click("[data-id=q3] label");
    assert_eq!(page.text("#open"), "18 of 20 questions not answered");
    page.dress(Appearance::LAPTOP.dark());
    page.assert_no_problems("questions-dark");
    page.dress(Appearance::PHONE);
    page.assert_no_problems("questions-phone");
}

fn questions_are_answered_with_keys_alone(tools: &BrowserTools) {
    let page = open_questions(tools, 3);
    let tab_to = |selector: &str| {
        let tab_reaches_target = |_: &usize| {
            page.press(keys::TAB);
            page.eval(&format!("return document.activeElement.matches('{selector}')")) == true
        };
        assert!((0..20).find(tab_reaches_target).is_some(), "Tab does not lead to {selector}");
    };
    page.allow_clipboard();
    tab_to("[data-id=q0] input");
    page.press(" ");
    tab_to("[data-id=q1] input");
    page.press(keys::DOWN);
    assert_eq!(parse_answers(&page.text("#command code"))[1], "q1=accept");
    tab_to(".students");
    page.press("o'neil $HOME, s2,");
    assert_eq!(page.count("[data-id=q1] :checked"), 0, "the ids replace the choice");
    tab_to("[data-id=q2] input");
    page.press(" ");
    assert_eq!(page.text("#open"), "0 of 3 questions not answered");
    tab_to("[data-id=q2] .clear");
    page.press(keys::ENTER);
    assert_eq!(page.text("#open"), "1 of 3 questions not answered");
    tab_to("#command .copy");
    page.press(keys::ENTER);
    page.until("the command is copied", |page| !page.clipboard().is_empty());
    let odd = format!("q0={}", classes::SPECIAL_NAME);
    assert_eq!(parse_answers(&page.clipboard()), [&odd, "q1=o'neil $HOME,s2"]);
    page.click("[data-id=q1] label");
    assert_eq!(parse_answers(&page.text("#command code")), [&odd, "q1=s0"]);
}

fn questions_lead_to_their_files_and_back(tools: &BrowserTools) {
    let page = open_questions(tools, 2);
    page.click("[data-id=q0] label");
    page.type_into(".students", "s0,s1");
    let command = page.text("#command code");
    for (link, found) in [
        (".links a", "the report on s0"),
        (".links a:last-child", "plot.svg"),
        (".files a", "the student's notes"),
        (".files a:nth-of-type(2)", "plot.svg"),
        (".choice a", "the other report"),
        (".choice a:last-child", "other.py"),
    ] {
        let text = page.visit(&format!("[data-id=q0] {link}"));
        assert!(text.contains(found), "{link}: {text}");
    }
    page.until("the choices are back", |page| page.text("#command code") == command);
}

fn click_on_a_count_filters_the_table_of_grades(tools: &BrowserTools) {
    let class = classes::sample_class();
    let html = html::class::render(&class, &classes::sample_survey(&class));
    let page = open_html(tools, &html, Appearance::LAPTOP);
    page.click(".counts [value='does not build']");
    assert_eq!(page.count("#submissions tbody tr"), 1);
    assert_eq!(page.text("#submissions tbody tr:not([hidden]) a"), "bob");
    page.click("#show option[value='all']");
    page.type_into("#filter", "ann");
    assert_eq!(page.text("#shown"), "1 of 4 shown");
}
