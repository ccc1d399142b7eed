//! The report in words, as the templates take it. All figures and sentences are made here;
//! templates only arrange them.

use serde::Serialize;

use protocol::{Clock, FailureKind};

use super::head::{Badge, Count, FailedTest, FailedTests, Head, Remark, Written};
use super::rate::RateView;
use super::strip::{SLOW, Strip};
use super::timelines::Timelines;
use crate::account::words;
use crate::groups::OUTPUT_LINES;
use crate::model::{
    Evidence, FailureGroup, IterationReport, PropertyReport, Reason, Report, SuiteReport,
    TestReport, Warning,
};
use crate::score;
use crate::terminal::iterations::took;
use crate::terminal::text::plain;
use crate::terminal::{NOTHING_TESTED, uncounted, work};
use crate::unbuilt::Unbuilt;
use crate::units::{Scaled, bytes, clocks, count, duration, percent, plural};
use crate::verdict::TestVerdict;

/// Most lines of a failure's details; a report that others wrote may have any number.
pub(super) const MOST_DETAILS: usize = 400;

/// Most tests that are open when the page is. More would bury each other.
const MOST_OPEN: usize = 10;

/// The page of a report.
#[derive(Debug, Serialize)]
pub(super) struct Page<'a> {
    pub(super) head: Head,
    /// The labs that do not build. They come first.
    unbuilt: Vec<UnbuiltLab>,
    /// The other tests that did not pass. They come next.
    failed: Vec<Test<'a>>,
    /// The suites, with their other tests.
    suites: Vec<Suite<'a>>,
    /// Runs that need more of a limit than this are slow.
    slow: String,
    written: Written,
}

#[derive(Debug, Serialize)]
struct UnbuiltLab {
    id: String,
    verdict: Badge,
    message: String,
    consequence: String,
    details: String,
}

#[derive(Debug, Serialize)]
struct Suite<'a> {
    id: String,
    title: String,
    course: String,
    clock: Option<String>,
    has_runs: bool,
    /// How its tests came out, in words.
    summary: String,
    slow: Option<String>,
    tests: Vec<Test<'a>>,
}

#[derive(Debug, Serialize)]
struct Test<'a> {
    id: String,
    /// The test's id, without the suite where it stands under the suite's heading.
    name: String,
    /// Whether the page shows it first, because it did not pass.
    is_first: bool,
    /// Whether it is open when the page is.
    is_open: bool,
    course_name: String,
    description: String,
    points: String,
    verdict: Badge,
    /// `47 of 50 runs passed`.
    outcome: String,
    rate: Option<RateView>,
    servers: u32,
    costs: Vec<Cost>,
    strip: Option<Strip>,
    /// Description of the strip, for people who cannot see it.
    strip_words: String,
    properties: Vec<Property>,
    warnings: Vec<String>,
    failures: Vec<Failure<'a>>,
    unlisted: Option<String>,
    /// A run that passed, which the page can draw beside a failure.
    passed_run: Option<ComparedRun<'a>>,
}

/// A cost of the runs of a test.
#[derive(Debug, Serialize)]
struct Cost {
    name: &'static str,
    min: String,
    median: String,
    max: String,
    limit: Option<String>,
}

#[derive(Debug, Serialize)]
struct Property {
    name: String,
    standing: String,
    words: String,
}

#[derive(Debug, Serialize)]
struct Failure<'a> {
    number: usize,
    title: String,
    often: String,
    message: String,
    step: Option<String>,
    location: Option<String>,
    /// The heading of the details.
    heading: &'static str,
    details: String,
    output: String,
    seeds: Vec<String>,
    log: Option<String>,
    replay: String,
    /// Payload of the timeline that the page draws.
    timeline: Option<&'a str>,
    /// Reason why the page draws no timeline although there was something to draw.
    no_timeline: Option<String>,
    /// Another run that failed in this way, which the page can draw beside it.
    other_run: Option<ComparedRun<'a>>,
}

#[derive(Debug, Serialize)]
struct ComparedRun<'a> {
    seed: String,
    timeline: &'a str,
}

pub(super) fn all_words(lines: &[String], most: usize) -> Vec<String> {
    lines.iter().take(most).map(|line| words(line)).collect()
}

impl<'a> Page<'a> {
    pub(super) fn of(report: &'a Report, timelines: &'a Timelines) -> Self {
        let over = report.iterations.iter().any(|all| all.over > 0);
        let mut suites: Vec<Suite<'_>> =
            report.suites.iter().map(|suite| self::suite(suite, report, timelines)).collect();
        let tests =
            suites.iter_mut().flat_map(|suite| suite.tests.extract_if(.., |of| of.is_first));
        let mut failed: Vec<Test<'_>> = tests.collect();
        failed.iter_mut().take(MOST_OPEN).for_each(|test| test.is_open = true);
        let unbuilt: Vec<_> = report.unbuilt().iter().map(unbuilt_lab).collect();
        let unbuilt_links = unbuilt.iter().map(|lab| FailedTest {
            id: lab.id.clone(),
            verdict: lab.verdict,
            why: Some("does not build".to_owned()),
        });
        Self {
            head: Head {
                brand: "lab report",
                subject: words(&report.submission.name),
                headline: headline(report),
                verdict: worst(report, over),
                failed: FailedTests::of(unbuilt_links.chain(failed.iter().map(link))),
                counts: report.totals.verdicts().map(counted).collect(),
                facts: facts(report),
                remarks: remarks(report),
            },
            unbuilt,
            failed,
            suites,
            slow: percent(SLOW),
            written: Written::new(&report.tool, &report.schema),
        }
    }
}

fn unbuilt_lab(lab: &Unbuilt<'_>) -> UnbuiltLab {
    UnbuiltLab {
        // The message begins with the lab's folder in backquotes.
        id: words(lab.failure.message.split('`').nth(1).unwrap_or_default()) + "/",
        verdict: verdict(TestVerdict::Fail),
        message: words(&lab.failure.message),
        consequence: lab.consequence(),
        details: all_words(&lab.failure.details, MOST_DETAILS).join("\n"),
    }
}

/// Whether the page shows a test first: there is something to find out about it.
fn is_first(test: &TestReport) -> bool {
    match test.verdict {
        TestVerdict::Fail | TestVerdict::Flaky => !test.is_unbuilt(),
        TestVerdict::Undetermined => !test.is_not_run(),
        TestVerdict::Pass | TestVerdict::NotImplemented => false,
    }
}

fn link(test: &Test<'_>) -> FailedTest {
    FailedTest {
        id: test.id.clone(),
        verdict: test.verdict,
        why: test.failures.first().map(|failure| failure.title.clone()),
    }
}

/// `5 of 7 tests passed, 1 flaky, 1 fail`
fn headline(report: &Report) -> String {
    let totals = &report.totals;
    let tests = plural(totals.tests, "test");
    let rest = totals.verdicts().filter(|(_, verdict, _)| *verdict != TestVerdict::Pass);
    let rest: Vec<String> =
        rest.map(|(tests, _, words)| format!("{} {words}", count(tests))).collect();
    let passed = match totals.pass {
        _ if totals.tests == 0 => NOTHING_TESTED.to_owned(),
        pass if pass == totals.tests && pass > 1 => format!("all {tests} passed"),
        pass => format!("{} of {tests} passed", count(pass)),
    };
    [vec![passed], rest].concat().join(", ")
}

fn worst(report: &Report, over: bool) -> Badge {
    let totals = &report.totals;
    let worst = if totals.fail > 0 || over {
        TestVerdict::Fail
    } else if totals.flaky > 0 {
        TestVerdict::Flaky
    } else if totals.undetermined > 0 || totals.tests == 0 {
        TestVerdict::Undetermined
    } else if totals.pass > 0 {
        TestVerdict::Pass
    } else {
        TestVerdict::NotImplemented
    };
    verdict(worst)
}

fn verdict(of: TestVerdict) -> Badge {
    match of {
        TestVerdict::Pass => Badge::pass("pass"),
        TestVerdict::Flaky => Badge::flaky("flaky"),
        TestVerdict::Fail => Badge::fail("fail"),
        TestVerdict::NotImplemented => Badge::none("not implemented"),
        TestVerdict::Undetermined => Badge::unknown("undetermined"),
    }
}

fn counted((tests, of, word): (u64, TestVerdict, &'static str)) -> Count {
    let verdict = Badge { word, ..verdict(of) };
    Count { text: format!("{} {}", count(tests), verdict.word), verdict }
}

fn facts(report: &Report) -> Vec<(&'static str, String)> {
    let there = report.suites.iter().filter(|suite| !suite.is_absent());
    let clocks = clocks(there.map(|suite| suite.clock.unwrap_or(report.clock)), report.clock);
    let points = score::story(report).into_iter().next().map(|points| ("score", points));
    let mut facts: Vec<_> = points.into_iter().collect();
    facts.extend([("seed", report.seed.to_string()), ("clock", clocks.to_owned())]);
    facts.extend(report.policy.map(|policy| ("policy", policy.to_string())));
    facts.push(("started", report.started.to_string()));
    facts.push(("work", work(report)));
    facts.extend(report.submission.path.as_ref().map(|path| ("submission", words(path))));
    facts.extend(report.logs.as_ref().map(|logs| ("logs", words(logs))));
    facts
}

fn remarks(report: &Report) -> Vec<Remark> {
    let mut remarks = Vec::new();
    let mut add = |is_bad, text: String| remarks.push(Remark::new(is_bad, &text));
    if report.interrupted {
        add(true, "Stopped early: not all planned runs were made.".to_owned());
    }
    for all in &report.iterations {
        if let Some(text) = iteration(all, report.clock) {
            add(all.over > 0, text);
        }
    }
    if let Some(sandbox) = &report.sandbox {
        add(!sandbox.is_whole(), sandbox.words());
    }
    for why in score::story(report).into_iter().skip(1) {
        add(false, why);
    }
    let warned = report.tests().filter(|test| !test.warnings.is_empty()).count();
    if warned > 0 {
        add(
            false,
            format!(
                "Warnings, which do not change a verdict, from {}",
                plural(warned as u64, "test")
            ),
        );
    }
    report.remarks().for_each(|remark| add(false, remark));
    remarks
}

fn iteration(all: &IterationReport, clock: Clock) -> Option<String> {
    let limit = duration(all.limit_s);
    if all.over == 0 {
        all.iteration_s?;
        return Some(format!("{}: {}; the limit is {limit}", all.name, took(all, clock)));
    }
    let iterations = plural(all.ended.max(all.over), "iteration");
    let (name, over, suites) = (&all.name, count(all.over), all.suites.join(", "));
    Some(format!("{name}: {over} of {iterations} of {suites} took longer than the {limit} allowed"))
}

fn suite<'a>(suite: &'a SuiteReport, report: &'a Report, timelines: &'a Timelines) -> Suite<'a> {
    let clock = suite.clock.map(|clock| format!("on the {} clock", clock.name()));
    let virtual_time = suite.clock.unwrap_or(report.clock) == Clock::Sim;
    let kind = if virtual_time { " of simulated time" } else { "" };
    let slow = suite.iteration_s.filter(|_| suite.slow).map(|takes| {
        let (takes, budget) = (duration(takes), duration(suite.budget_s));
        format!("slow: one run of each test takes {takes}{kind}, more than the {budget} expected")
    });
    let passed = suite.tests.iter().filter(|test| test.verdict == TestVerdict::Pass).count();
    let tests = plural(suite.tests.len() as u64, "test");
    let above = match suite.tests.iter().filter(|test| is_first(test)).count() {
        0 => String::new(),
        1 => ", 1 is above".to_owned(),
        some => format!(", {some} are above"),
    };
    Suite {
        id: words(&suite.id),
        title: words(&suite.title),
        course: words(&suite.course),
        clock,
        has_runs: suite.has_runs(),
        summary: if suite.is_absent() {
            format!("not in this package: {tests}")
        } else {
            format!("{passed} of {tests} passed{above}")
        },
        slow,
        tests: suite.tests.iter().map(|of| test(of, suite, virtual_time, timelines)).collect(),
    }
}

fn test<'a>(
    test: &'a TestReport,
    suite: &SuiteReport,
    virtual_time: bool,
    timelines: &'a Timelines,
) -> Test<'a> {
    let strip = Strip::of(test);
    let failures = test.failures.iter().filter(|_| !test.is_unbuilt()).enumerate();
    let is_first = is_first(test);
    Test {
        id: words(&test.id),
        name: words(if is_first { &test.id } else { test.short_id() }),
        is_first,
        is_open: false,
        course_name: words(&test.course_name),
        description: words(&test.description),
        points: test.worth().to_string(),
        verdict: Badge { word: test.words(), ..verdict(test.verdict) },
        outcome: outcome(test, suite.evidence),
        rate: test.measured_rate().map(RateView::from),
        servers: test.servers,
        costs: costs(test, virtual_time),
        strip_words: strip_words(test),
        strip,
        properties: test.properties.iter().map(property).collect(),
        warnings: test.warnings.iter().map(warning).collect(),
        failures: failures.map(|(i, of)| failure(i + 1, of, test, timelines)).collect(),
        unlisted: (test.unlisted_failures > 0).then(|| {
            let runs = plural(test.unlisted_failures, "run");
            format!("{runs} failed in other ways, too many to list")
        }),
        passed_run: compared(test.passed_run.as_ref(), timelines),
    }
}

fn compared<'a>(
    run: Option<&crate::model::ComparedRun>,
    timelines: &'a Timelines,
) -> Option<ComparedRun<'a>> {
    let payload = timelines.of(run?.timeline.as_ref())?.ok()?;
    Some(ComparedRun { seed: run?.seed.to_string(), timeline: payload.as_str() })
}

fn outcome(test: &TestReport, evidence: Evidence) -> String {
    let runs = plural(test.runs, "run");
    let reads = evidence == Evidence::Sources;
    let words = match test.verdict {
        _ if test.is_unbuilt() => "its lab does not build".to_owned(),
        TestVerdict::Pass if reads => "passed".to_owned(),
        TestVerdict::Undetermined if reads => "not checked".to_owned(),
        TestVerdict::Fail if reads => "failed".to_owned(),
        TestVerdict::NotImplemented if test.runs == 0 => "the submission leaves it out".to_owned(),
        TestVerdict::NotImplemented => "not implemented yet".to_owned(),
        _ if test.is_not_run() => "no run finished".to_owned(),
        _ if test.runs == 0 => "no valid run".to_owned(),
        _ => format!("{} of {runs} passed", count(test.passed())),
    };
    let missing = match test.not_made() {
        0 => String::new(),
        some => format!(", {} not made", plural(some, "planned run")),
    };
    let errors = match test.errors {
        0 => String::new(),
        errors => format!(", {}", uncounted(errors, std::iter::once(test))),
    };
    let warnings = match test.warnings.len() {
        0 => String::new(),
        warnings => format!(", {}", plural(warnings as u64, "warning")),
    };
    let clock = test.real_clock_mark().map(|mark| format!(", {mark}")).unwrap_or_default();
    let real = test.second_opinion_words().map(|it| format!(". {it}")).unwrap_or_default();
    format!("{words}{clock}{missing}{errors}{warnings}{real}")
}

fn costs(test: &TestReport, virtual_time: bool) -> Vec<Cost> {
    let time = if virtual_time { "simulated time" } else { "time" };
    let limits = &test.limits;
    let costs = [
        (time, test.virtual_s.map(Scaled::durations), limits.time_s.map(duration)),
        ("RPCs", test.rpcs.map(Scaled::counts), limits.rpcs.map(count)),
        ("bytes", test.bytes.map(Scaled::bytes), limits.bytes.map(bytes)),
        ("commits", test.commits.map(Scaled::counts), None),
        ("wall time", test.wall_s.map(Scaled::durations), None),
        ("CPU time", test.cpu_s.map(Scaled::durations), None),
    ];
    let costs = costs.into_iter();
    costs
        .filter_map(|(name, scaled, limit)| scaled.map(|scaled| cost(name, &scaled, limit)))
        .collect()
}

fn cost(name: &'static str, scaled: &Scaled, limit: Option<String>) -> Cost {
    let with_unit = |number: &String| format!("{number} {}", scaled.unit).trim_end().to_owned();
    Cost {
        name,
        min: with_unit(&scaled.min),
        median: with_unit(&scaled.median),
        max: with_unit(&scaled.max),
        limit,
    }
}

fn strip_words(test: &TestReport) -> String {
    let shown = test.sampled_runs.len() as u64;
    let failed = test.sampled_runs.iter().filter(|run| !run.passed).count() as u64;
    let sample = if shown < test.runs {
        format!(" (a fair sample of {})", count(test.runs))
    } else {
        String::new()
    };
    format!("{} in order{sample}, {} of them failed", plural(shown, "run"), count(failed))
}

fn property(of: &PropertyReport) -> Property {
    let runs = of.held + of.not_observed + of.violated;
    let mut parts = Vec::new();
    for (some, what) in
        [(of.violated, "violated"), (of.held, "held"), (of.not_observed, "not observed")]
    {
        if some > 0 {
            parts.push(format!("{what} in {} of {}", count(some), plural(runs, "run")));
        }
    }
    parts.push(plural(of.checks, "check"));
    parts.extend(of.reasons.iter().map(|Reason { reason, .. }| reason.clone()));
    Property {
        name: words(&of.property),
        standing: of.standing.to_string(),
        words: words(&parts.join("; ")),
    }
}

fn warning(Warning { message, runs, replay }: &Warning) -> String {
    let replay = replay.as_ref().map(|it| format!("; replay: {it}")).unwrap_or_default();
    format!("{} (in {}){replay}", words(message), plural(*runs, "run"))
}

fn failure<'a>(
    number: usize,
    of: &'a FailureGroup,
    test: &TestReport,
    timelines: &'a Timelines,
) -> Failure<'a> {
    let all = if of.kind.says_nothing() { test.errors } else { test.runs };
    let (timeline, no_timeline) = match timelines.of(of.timeline.as_ref()) {
        Some(Ok(payload)) => (Some(payload.as_str()), None),
        Some(Err(why)) => (None, Some(words(&why.to_string()))),
        None => (None, None),
    };
    let hidden = of.details.len().saturating_sub(MOST_DETAILS);
    let mut details = all_words(&of.details, MOST_DETAILS);
    if hidden > 0 {
        details.push(format!("… {}", plural(hidden as u64, "more line")));
    }
    Failure {
        number,
        title: words(&of.title()),
        often: format!("in {} of {}", count(of.runs), plural(all, "run")),
        message: words(&of.message),
        step: of.step.as_deref().map(words),
        location: of.location.as_deref().map(words),
        heading: if of.kind == FailureKind::Style { "Findings" } else { "What led there" },
        details: details.join("\n"),
        output: all_words(&of.output, OUTPUT_LINES).join("\n"),
        seeds: of.seeds.iter().map(ToString::to_string).collect(),
        log: of.log.as_deref().map(words),
        replay: plain(&of.replay),
        timeline,
        no_timeline,
        other_run: compared(of.other_run.as_ref(), timelines),
    }
}
