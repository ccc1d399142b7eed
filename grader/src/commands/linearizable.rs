//! `grader linearizable`.

use linearizability::Verdict;
use linearizability::jepsen::{self, Checked, Shown};
use protocol::harmless;
use reports::timeline::OperationSpan;
use reports::units::plural;
use reports::{Timeline, Writer, html};

use crate::cli::values::Count;
use crate::cli::{LinearizableArgs, Model};
use crate::exit::{self, PASSED, Result, Stop, TESTS_FAILED, UNDETERMINED};
use crate::files::{self, Links};
use crate::terminal::Screen;

/// The most bytes of a history.
const HISTORY_CAP: u64 = 64 << 20;
/// Steps of the search, unless the flags say otherwise.
const STEPS: u64 = 100_000_000;

/// Checks a history from elsewhere.
pub(crate) fn linearizable(args: &LinearizableArgs) -> Result<u8> {
    let page = args.html.as_deref().map(Writer::open).transpose().map_err(exit::write_failed)?;
    let name = harmless::line(&args.file.to_string_lossy());
    let bytes = files::bytes(&args.file, HISTORY_CAP, Links::Followed)
        .map_err(|why| Stop::usage(format!("{name} {why}")))?;
    let (text, _) = files::decoded(&bytes);
    drop(bytes);
    let steps = args.steps.map_or(STEPS, Count::get);
    let (model, checked) = match args.model {
        Model::Kv => ("kv", jepsen::check_kv(&text, steps)),
        Model::Register => ("register", jepsen::check_register(&text, steps)),
    };
    let checked = checked.map_err(|why| Stop::usage(harmless::line(&format!("{name}: {why}"))))?;
    if checked.operations == 0 {
        return Err(Stop::usage(format!("{name} has no operations; name a Jepsen history")));
    }
    let (code, outcome, mut story) = match &checked.verdict {
        Verdict::Linearizable => (PASSED, "linearizable".to_owned(), Vec::new()),
        Verdict::Violated(it) => {
            (TESTS_FAILED, format!("not linearizable: {}", it.sentence), it.lines.clone())
        }
        Verdict::Undetermined => {
            let why = format!(
                "undetermined: it takes more than {steps} steps (raise --steps), or more than 128 \
                 calls on one key overlap"
            );
            (UNDETERMINED, why, Vec::new())
        }
    };
    story.push(counts(&checked));
    let lines: Vec<String> = story.iter().map(|line| harmless::line(line)).collect();
    let text = format!("{}\n  {}\n", harmless::line(&outcome), lines.join("\n  "));
    Screen::beside(page.as_ref()).print(&text)?;
    if let Some(page) = page {
        let file = shlex::try_quote(&name).unwrap_or_default();
        let replay = format!("grader linearizable {file} --model {model}");
        let passed = code == PASSED;
        let run =
            html::Run { title: &name, outcome: &outcome, passed, replay: &replay, story: &story };
        let operations = checked.shown.into_iter().map(span).collect();
        let timeline = Timeline::of_history(operations, (code == TESTS_FAILED).then_some(&outcome));
        exit::unless_closed(page.write(html::run(&run, &timeline).as_bytes()))?;
    }
    Ok(code)
}

/// "85 operations, 16 with an unknown outcome; skipped 4 lines of the nemesis or other loggers".
fn counts(Checked { operations, unknown, skipped, .. }: &Checked) -> String {
    let counts =
        format!("{}, {unknown} with an unknown outcome", plural(*operations as u64, "operation"));
    match *skipped as u64 {
        0 => counts,
        lines => {
            format!("{counts}; skipped {} of the nemesis or other loggers", plural(lines, "line"))
        }
    }
}

fn span(Shown { client, from, to, text, is_blamed }: Shown) -> OperationSpan {
    OperationSpan { client, from_us: from, to_us: to, text, is_blamed }
}
