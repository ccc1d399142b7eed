//! Renders the results of an exploration for the terminal. The output lists each distinct violation
//! with the shrunk history that causes it, then the checked properties, and then a summary.

use super::findings::LABEL_WIDTH;
use super::properties::property_style;
use super::text::{TextStyle, plain};
use super::{Options, Page};
use crate::exploration::{Conclusion, Exploration, Undetermined, Violation};
use crate::hint;
use crate::model::{PropertyReport, Warning};
use crate::units::{count, duration, plural};
use crate::verdict::PropertyVerdict;

/// Maximum number of lines shown from a violation's details or history. The last lines are shown,
/// because the violation occurs at the end. The JSON report contains all lines.
const MAX_LINES_SHOWN: usize = 30;

/// Renders the exploration as text, with a trailing newline.
pub fn render(exploration: &Exploration, options: Options) -> String {
    let mut page = Page::new(options);
    for (index, violation) in exploration.violations.iter().enumerate() {
        page.blank_line();
        print_violation(&mut page, index + 1, violation, exploration);
    }
    print_properties(&mut page, &exploration.properties);
    print_warnings(&mut page, &exploration.warnings);
    print_undetermined(&mut page, &exploration.undetermined);
    print_summary(&mut page, exploration);
    page.text
}

fn print_violation(
    page: &mut Page,
    number: usize,
    violation: &Violation,
    exploration: &Exploration,
) {
    const INDENT: usize = 3;
    let case = violation.smallest_run();
    let headline = page.painter.paint(TextStyle::Bad, &case.headline());
    let frequency = match violation.runs {
        1 => format!("run {}", count(violation.run + 1)),
        runs => format!(
            "in {} of {}, first in run {}",
            count(runs),
            plural(exploration.runs, "run"),
            count(violation.run + 1)
        ),
    };
    page.line(&format!("{number}. {headline} ({frequency})"));
    page.wrapped(INDENT, &case.failure.message);
    page.hint(INDENT, hint::for_failure(&case.failure).as_ref(), usize::MAX);
    if let Some(location) = &case.failure.location {
        page.labelled(INDENT, LABEL_WIDTH, ("at", TextStyle::Dim), location);
    }
    if !case.failure.details.is_empty() {
        page.blank_line();
        page.wrapped(INDENT, "Details of the failure:");
        print_last_lines(page, INDENT + 2, &case.failure.details);
    }
    page.blank_line();
    page.wrapped(INDENT, &violation.describe_shrinking());
    print_last_lines(page, INDENT + 2, &case.history);
    if case.history.is_empty() && case.events == 0 {
        page.wrapped(INDENT + 2, "(the failure occurs without any injected fault)");
    } else if (1..case.events).contains(&case.history.len()) {
        page.wrapped(INDENT + 2, "(the run failed before the remaining events)");
    }
    page.blank_line();
    page.replay_command(INDENT, Some(&case.replay));
    page.blank_line();
    page.wrapped(
        INDENT,
        "To save this scenario as a test, add these lines to the `grader.toml` of your package or \
         course:",
    );
    let id = format!("{}/found-{number}", exploration.suite.as_deref().unwrap_or("regressions"));
    page.line(&format!("{:1$}[tests.{id:?}]", "", INDENT + 2));
    page.line(&format!("{:2$}scenario = {:?}", "", case.scenario, INDENT + 2));
    page.wrapped(
        INDENT,
        "Run the new test with `--count 200`, because it may fail with only a few seeds.",
    );
}

fn print_last_lines(page: &mut Page, indent: usize, lines: &[String]) {
    let omitted = lines.len().saturating_sub(MAX_LINES_SHOWN);
    if omitted > 0 {
        let earlier = plural(omitted as u64, "earlier line");
        page.wrapped(indent, &format!("… {earlier} (see the JSON report, `--json FILE`)"));
    }
    for line in &lines[omitted..] {
        page.wrapped(indent, line);
    }
}

fn print_properties(page: &mut Page, properties: &[PropertyReport]) {
    if properties.is_empty() {
        return;
    }
    page.blank_line();
    page.styled(TextStyle::Bold, "Properties (invariants) checked during every run:");
    let width = properties.iter().map(|result| result.property.chars().count()).max().unwrap_or(0);
    for result in properties {
        let PropertyReport { property, standing, held, violated, checks, reasons, .. } = result;
        let details = match standing {
            PropertyVerdict::NotObserved => {
                let first_reason = reasons
                    .first()
                    .map(|reason| format!(": {}", plain(&reason.reason.to_string())));
                format!("not checked{}", first_reason.unwrap_or_default())
            }
            PropertyVerdict::Violated => plural(*violated, "run"),
            PropertyVerdict::Held | PropertyVerdict::HeldInPart => {
                format!("{} in {}", plural(*checks, "check"), plural(*held, "run"))
            }
        };
        let word = match standing {
            PropertyVerdict::Held | PropertyVerdict::HeldInPart => "not violated",
            PropertyVerdict::NotObserved => "not observed",
            PropertyVerdict::Violated => "violated",
        };
        let word = page.painter.paint(property_style(*standing), &format!("{word:12}"));
        page.line(&format!("  {:width$}  {word}  {details}", plain(property)));
    }
    if let Some(description) = crate::unobserved::describe(properties.iter()) {
        page.wrapped(
            0,
            &format!("note: properties not checked in some or all runs: {description}"),
        );
    }
}

fn print_warnings(page: &mut Page, warnings: &[Warning]) {
    if warnings.is_empty() {
        return;
    }
    page.blank_line();
    page.styled(TextStyle::Doubtful, "Warnings:");
    for Warning { message, runs, replay, .. } in warnings {
        page.wrapped(2, &format!("{message} (in {})", plural(*runs, "run")));
        page.replay_command(2, replay.as_deref());
    }
}

fn print_undetermined(page: &mut Page, undetermined: &Undetermined) {
    if undetermined.runs == 0 {
        return;
    }
    page.blank_line();
    let runs = plural(undetermined.runs, "run");
    page.styled(TextStyle::Doubtful, &format!("{runs} undetermined:"));
    for message in &undetermined.messages {
        page.wrapped(2, message);
    }
    page.replay_command(2, undetermined.replay.as_deref());
}

fn print_summary(page: &mut Page, exploration: &Exploration) {
    let Exploration { runs, mixes, virtual_s, wall_s, commits, .. } = exploration;
    // Omit the number of commits if it is zero, because a lab without a replicated log has no
    // commits.
    let commits =
        if *commits > 0 { format!("; {}", plural(*commits, "commit")) } else { String::new() };
    page.blank_line();
    page.wrapped(
        0,
        &format!(
            "{} in {} ({:.0} per second), {} of simulated time, {} of faults, workloads and \
             scheduling policies{commits}",
            plural(*runs, "run"),
            duration(*wall_s),
            *runs as f64 / wall_s.max(f64::EPSILON),
            duration(*virtual_s),
            plural(*mixes, "distinct combination"),
        ),
    );
    if let Some(sandbox) = &exploration.sandbox {
        super::sandbox_section(page, sandbox);
    }
    let (style, conclusion) = match exploration.outcome {
        Conclusion::Violation => {
            let total = plural(exploration.violations.len() as u64, "distinct violation");
            (TextStyle::Bad, total)
        }
        Conclusion::Undetermined => (
            TextStyle::Doubtful,
            "undetermined: no failure was found, but the checks were incomplete".to_owned(),
        ),
        Conclusion::NothingFound => (
            TextStyle::Good,
            "no failure was found, but this does not prove that the code is correct".to_owned(),
        ),
    };
    let unobserved = exploration.properties.iter();
    let unobserved =
        unobserved.filter(|property| property.standing == PropertyVerdict::NotObserved);
    let caveat = match unobserved.count() {
        0 => String::new(),
        1 => "; 1 property was not observed".to_owned(),
        number => format!("; {number} properties were not observed"),
    };
    let interrupted = if exploration.interrupted { " (interrupted)" } else { "" };
    page.styled(style, &format!("{conclusion}{caveat}{interrupted}, seed {}", exploration.seed));
}
