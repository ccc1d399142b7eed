//! `grader linearizable`.

use std::io::Read;

use flate2::read::MultiGzDecoder;
use jepsen::{CheckResult, Checked, Limit, Registers, Shown};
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
    let text = read(args).map_err(|why| Stop::usage(format!("{name} {why}")))?;
    let registers =
        Registers { initial: args.initial.as_deref(), mismatch: args.check_failed_cas.as_deref() };
    let steps = args.steps.map_or(STEPS, Count::get);
    let checked = match args.model {
        Model::Kv if registers.initial.or(registers.mismatch).is_some() => {
            return Err(Stop::usage("--initial and --check-failed-cas need --model register"));
        }
        Model::Kv => jepsen::check_kv(&text, steps),
        Model::Register => jepsen::check_register(&text, registers, steps),
    };
    let checked = checked.map_err(|why| Stop::usage(harmless::line(&format!("{name}: {why}"))))?;
    if checked.operations == 0 {
        return Err(Stop::usage(format!("{name} has no operations; name a Jepsen history")));
    }
    let (code, outcome, mut story) = match &checked.verdict {
        CheckResult::Linearizable => (PASSED, "linearizable".to_owned(), Vec::new()),
        CheckResult::Violated(it) => {
            (TESTS_FAILED, format!("not linearizable: {}", it.sentence), it.lines.clone())
        }
        CheckResult::Undetermined(limit) => {
            let why = match limit {
                Limit::Steps => format!("it takes more than {steps} steps; raise --steps"),
                Limit::Overlap => {
                    "more than 128 answered calls on one key overlap; record it with fewer clients"
                        .to_owned()
                }
            };
            (UNDETERMINED, format!("undetermined: {why}"), Vec::new())
        }
    };
    // No other operation has a part in it, so it may be the first value that is different.
    let is_alone =
        matches!(&checked.verdict, CheckResult::Violated(it) if it.operations.len() == 1);
    if is_alone && matches!(args.model, Model::Register) && args.initial.is_none() {
        story.push("registers were taken to start as nil; --initial names another value".into());
    }
    story.push(counts(&checked));
    let lines: Vec<String> = story.iter().map(|line| harmless::line(line)).collect();
    let text = format!("{}\n  {}\n", harmless::line(&outcome), lines.join("\n  "));
    Screen::beside(page.as_ref()).print(&text)?;
    if let Some(page) = page {
        let replay = command_line(args);
        let passed = code == PASSED;
        let run =
            html::Run { title: &name, outcome: &outcome, passed, replay: &replay, story: &story };
        let operations = checked.shown.into_iter().map(span).collect();
        let timeline = Timeline::of_history(operations, (code == TESTS_FAILED).then_some(&outcome));
        exit::unless_closed(page.write(html::run(&run, &timeline).as_bytes()))?;
    }
    Ok(code)
}

/// The text of the history, which may be packed with gzip. An error goes on after the file's name.
fn read(args: &LinearizableArgs) -> Result<String, String> {
    let mut bytes =
        files::bytes(&args.file, HISTORY_CAP, Links::Followed).map_err(|why| why.to_string())?;
    if bytes.starts_with(&[0x1f, 0x8b]) {
        let packed = std::mem::take(&mut bytes);
        let mut unpacked = MultiGzDecoder::new(&*packed).take(HISTORY_CAP + 1);
        unpacked.read_to_end(&mut bytes).map_err(|why| format!("cannot be unpacked: {why}"))?;
        if bytes.len() as u64 > HISTORY_CAP {
            return Err(format!("unpacks to more than {} MiB", HISTORY_CAP >> 20));
        }
    }
    Ok(files::decoded(&bytes).0)
}

/// The command that gives the same result.
fn command_line(args: &LinearizableArgs) -> String {
    let model = match args.model {
        Model::Kv => "kv",
        Model::Register => "register",
    };
    let quoted =
        |text: &str| shlex::try_quote(&harmless::line(text)).unwrap_or_default().into_owned();
    let mut words = vec![quoted(&args.file.to_string_lossy()), format!("--model {model}")];
    words.extend(args.initial.as_deref().map(|it| format!("--initial={}", quoted(it))));
    let mismatch = args.check_failed_cas.as_deref();
    words.extend(mismatch.map(|it| format!("--check-failed-cas={}", quoted(it))));
    words.extend(args.steps.map(|it| format!("--steps {}", it.get())));
    format!("grader linearizable {}", words.join(" "))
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
