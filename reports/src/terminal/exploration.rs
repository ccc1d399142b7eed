//! An exploration as text for a person: each distinct violation with the shortened history that
//! leads there, then what was watched, then one line that says it all.

use super::findings::LABEL;
use super::properties::style;
use super::text::{TextStyle, plain};
use super::{Options, Page};
use crate::exploration::{Conclusion, Exploration, Undetermined, Violation};
use crate::model::{PropertyReport, Warning};
use crate::units::{count, duration, plural};
use crate::verdict::PropertyVerdict;

/// Most lines of what led to a violation, and of a history, that are shown: the last, for that is
/// where it goes wrong. The JSON report has them all.
const LINES_SHOWN: usize = 30;

/// The exploration as text, ending in a newline.
pub fn render(exploration: &Exploration, options: Options) -> String {
    let mut page = Page::new(options);
    for (place, found) in exploration.violations.iter().enumerate() {
        page.blank();
        violation(&mut page, place + 1, found, exploration);
    }
    properties(&mut page, &exploration.properties);
    warnings(&mut page, &exploration.warnings);
    undetermined(&mut page, &exploration.undetermined);
    closing(&mut page, exploration);
    page.text
}

fn violation(page: &mut Page, number: usize, found: &Violation, exploration: &Exploration) {
    const INDENT: usize = 3;
    let case = found.told();
    let headline = page.painter.paint(TextStyle::Bad, &case.headline());
    let often = match found.runs {
        1 => format!("run {}", count(found.run + 1)),
        runs => format!(
            "{} of {}, the first is run {}",
            count(runs),
            plural(exploration.runs, "run"),
            count(found.run + 1)
        ),
    };
    page.line(&format!("{number}. {headline} ({often})"));
    page.wrapped(INDENT, &case.failure.message);
    if let Some(place) = &case.failure.location {
        page.labelled(INDENT, LABEL, ("at", TextStyle::Dim), place);
    }
    if !case.failure.details.is_empty() {
        page.blank();
        page.wrapped(INDENT, "What led to it:");
        lines(page, INDENT + 2, &case.failure.details);
    }
    page.blank();
    page.wrapped(INDENT, &found.shrinking());
    lines(page, INDENT + 2, &case.history);
    if case.history.is_empty() && case.events == 0 {
        page.wrapped(INDENT + 2, "no fault is needed");
    }
    page.blank();
    page.verbatim(INDENT, "replay", TextStyle::Command, Some(&case.replay));
    page.blank();
    page.wrapped(
        INDENT,
        "To keep it as a test, add this to your package's or course's grader.toml:",
    );
    let id = format!("{}/found-{number}", exploration.suite.as_deref().unwrap_or("regressions"));
    page.line(&format!("{:1$}[tests.{id:?}]", "", INDENT + 2));
    page.line(&format!("{:2$}scenario = {:?}", "", case.scenario, INDENT + 2));
    page.wrapped(INDENT, "Run it with --count 200, since only a few seeds may fail.");
}

fn lines(page: &mut Page, indent: usize, lines: &[String]) {
    let hidden = lines.len().saturating_sub(LINES_SHOWN);
    if hidden > 0 {
        let earlier = plural(hidden as u64, "earlier line");
        page.wrapped(indent, &format!("… {earlier}, which a JSON report has"));
    }
    for line in &lines[hidden..] {
        page.wrapped(indent, line);
    }
}

fn properties(page: &mut Page, properties: &[PropertyReport]) {
    if properties.is_empty() {
        return;
    }
    page.blank();
    page.styled(TextStyle::Bold, "Properties checked throughout:");
    let width = properties.iter().map(|known| known.property.chars().count()).max().unwrap_or(0);
    for known in properties {
        let PropertyReport { property, standing, held, violated, checks, reasons, .. } = known;
        let said = match standing {
            PropertyVerdict::NotObserved => {
                let why = reasons.first().map(|reason| format!(": {}", plain(&reason.reason)));
                format!("cannot tell{}", why.unwrap_or_default())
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
        let word = page.painter.paint(style(*standing), &format!("{word:12}"));
        page.line(&format!("  {:width$}  {word}  {said}", plain(property)));
    }
    if let Some(what) = crate::unobserved::describe(properties.iter()) {
        page.wrapped(0, &format!("note: not checked in every run: {what}"));
    }
}

fn warnings(page: &mut Page, warnings: &[Warning]) {
    if warnings.is_empty() {
        return;
    }
    page.blank();
    page.styled(TextStyle::Doubtful, "Warnings:");
    for Warning { message, runs, replay } in warnings {
        page.wrapped(2, &format!("{message} (in {})", plural(*runs, "run")));
        page.verbatim(2, "replay", TextStyle::Command, replay.as_deref());
    }
}

fn undetermined(page: &mut Page, undetermined: &Undetermined) {
    if undetermined.runs == 0 {
        return;
    }
    page.blank();
    let runs = plural(undetermined.runs, "run");
    page.styled(TextStyle::Doubtful, &format!("{runs} undetermined:"));
    for message in &undetermined.messages {
        page.wrapped(2, message);
    }
    page.verbatim(2, "replay", TextStyle::Command, undetermined.replay.as_deref());
}

fn closing(page: &mut Page, exploration: &Exploration) {
    let Exploration { runs, mixes, virtual_s, wall_s, commits, .. } = exploration;
    // A lab without a log has none.
    let commits =
        if *commits > 0 { format!("; {}", plural(*commits, "commit")) } else { String::new() };
    page.blank();
    page.wrapped(
        0,
        &format!(
            "{} in {} ({:.0} a second), {} of simulated time, {} of faults, workloads and \
             policies{commits}",
            plural(*runs, "run"),
            duration(*wall_s),
            *runs as f64 / wall_s.max(f64::EPSILON),
            duration(*virtual_s),
            plural(*mixes, "distinct combination"),
        ),
    );
    if let Some(sandbox) = &exploration.sandbox {
        super::confinement(page, sandbox);
    }
    let (style, words) = match exploration.outcome {
        Conclusion::Violation => {
            let many = plural(exploration.violations.len() as u64, "distinct violation");
            (TextStyle::Bad, many)
        }
        Conclusion::Undetermined => {
            (TextStyle::Doubtful, "undetermined: nothing was found".to_owned())
        }
        Conclusion::NothingFound => {
            (TextStyle::Good, "nothing found, but that is no proof".to_owned())
        }
    };
    let unseen = exploration.properties.iter();
    let unseen = unseen.filter(|property| property.standing == PropertyVerdict::NotObserved);
    let but = match unseen.count() {
        0 => String::new(),
        1 => "; 1 property was not observed".to_owned(),
        many => format!("; {many} properties were not observed"),
    };
    let interrupted = if exploration.interrupted { " (interrupted)" } else { "" };
    page.styled(style, &format!("{words}{but}{interrupted}, seed {}", exploration.seed));
}
